package pools

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// instanceName matches POOL-CLUSTER-RANDOM. Clusters may share an account of a provider, so the name shows whose
// an instance is.
var instanceName = regexp.MustCompile(`^(.+)-([0-9a-f]{6})-[a-z2-7]{8}$`)

// NewName returns the name for a new instance of a pool.
func NewName(s *fsm.State, p *fsm.Pool) string {
	return p.Spec.Name + "-" + clusterTag(s) + "-" + strings.ToLower(rand.Text()[:8])
}

func clusterTag(s *fsm.State) string {
	sum := sha256.Sum256([]byte(s.ClusterID()))
	return fmt.Sprintf("%x", sum[:3])
}

// belongsTo reports whether an instance without a record is one of a pool. After a restore it has the tag of the
// previous cluster, and counts only once its worker has registered here.
func belongsTo(s *fsm.State, p *fsm.Pool, name string) bool {
	parts := instanceName.FindStringSubmatch(name)
	if parts == nil || parts[1] != p.Spec.Name {
		return false
	}
	w, ok := s.Worker(name)
	return StartedHere(s, name) || ok && w.State != fsm.WorkerDead
}

// StartedHere reports whether a name is that of an instance which this cluster has started.
func StartedHere(s *fsm.State, name string) bool {
	parts := instanceName.FindStringSubmatch(name)
	return parts != nil && parts[2] == clusterTag(s)
}

// stopGrace is how long a worker has to exit after its provider's stop, and to copy its logs to the masters.
const stopGrace = 2 * time.Minute

// GivenUp reports whether a worker ID, or the name in a certificate, is that of an instance which its pool has
// stopped. Masters reject it, and the worker then exits. Names are never reused, so no list of revocations grows.
// The result is final only for a state that is up to date.
func GivenUp(s *fsm.State, name string) bool {
	if in := s.Instance(name); in != nil {
		return in.State == fsm.InstanceStopping && age(in) >= stopGrace
	}
	return StartedHere(s, name)
}

// RejectionOf returns the error for a worker that is given up. Workers of every version exit at its words
// "was revoked".
func RejectionOf(name string) error {
	return fmt.Errorf("the membership of worker %s was revoked, because its pool has stopped it", name)
}
