package detached

import (
	"errors"
	"fmt"
	"io"

	"github.com/firesteel/firesteel/task/command/job"
)

// specVersion is the highest storedSpec.Version that this program runs correctly. Raise it with each
// field of job.Spec that an earlier driver must not ignore, and store it only for jobs that use the field.
const specVersion = 1

// storedSpec is the beginning of a request. In a request of 0.9.0 or earlier, the job may be in Actual.
type storedSpec struct {
	job.Spec
	Version int       `cbor:",omitempty"`
	Actual  *job.Spec `cbor:",omitempty"`
}

var errNewer = errors.New("the job was submitted by a newer version of clusterctl")

func readSpec(r io.Reader) (job.Spec, error) {
	stored, err := readValue[storedSpec](r)
	switch {
	case stored.Version > specVersion:
		return job.Spec{}, fmt.Errorf("%w (request version %d, supported: %d); upgrade clusterctl and the workers",
			errNewer, stored.Version, specVersion)
	case stored.Actual != nil:
		return *stored.Actual, err
	}
	return stored.Spec, err
}
