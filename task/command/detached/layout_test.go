package detached

import (
	"bytes"
	"io"
	"reflect"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/task/command/job"
	"github.com/firesteel/firesteel/test/testutil/layouttest"
	"github.com/fxamacker/cbor/v2"
)

// Requests and journals have Go field names as their keys, so renaming a field loses data. The file
// has the three kinds of values with all fields set, as the first release with detached jobs wrote them.
func TestValueLayout(t *testing.T) {
	released := layouttest.Read(t, "testdata/released-values")
	var written bytes.Buffer
	in := strings.NewReader(released)
	copyValue[job.Spec](t, &written, in)
	copyValue[section](t, &written, in)
	copyValue[entry](t, &written, in)

	mode, err := cbor.DecOptions{DefaultMapType: reflect.TypeFor[map[string]any]()}.DecMode()
	if err != nil {
		t.Fatal(err)
	}
	next := func(r io.Reader) (v any) {
		data, err := readValue[[]byte](r)
		if err == nil {
			err = mode.Unmarshal(data, &v)
		}
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	for in.Reset(released); in.Len() > 0; {
		if err := layouttest.Contains(next(&written), next(in)); err != nil {
			t.Errorf("the layout has changed: %v", err)
		}
	}
}

func copyValue[T any](t *testing.T, w io.Writer, r io.Reader) {
	t.Helper()
	v, err := readValue[T](r)
	if err == nil {
		err = writeValue(w, v)
	}
	if err != nil {
		t.Fatalf("%T: %v", v, err)
	}
}
