package detached

import (
	"bytes"
	"errors"
	"io"
	"reflect"
	"testing"

	"github.com/firesteel/firesteel/task/command/job"
)

func TestRequestIsReadAsItWasWritten(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		spec   job.Spec
		format job.Format
		word   string
	}{
		{spec: job.Spec{Args: []string{"echo {} | cat"}, Shell: true, Collect: []string{"{}.[a-z]*"}}, word: "a b"},
		{spec: job.Spec{Args: []string{`echo "{}"`}, Shell: true}, word: "1..3"},
		{spec: job.Spec{Args: []string{"echo"}}, format: job.Format{Null: true}, word: "a"},
		{spec: job.Spec{Args: []string{`echo "{}"`}, Shell: true}, word: "a b"},
		{spec: job.Spec{Args: []string{"echo"}}, format: job.Format{Separator: ","}, word: "a,b"},
		{spec: job.Spec{Args: []string{"echo", "{1}"}}, format: job.Format{Grid: true}, word: "a"},
		{spec: job.Spec{Args: []string{"true"}, KillAfter: 1}, word: "a"},
		{spec: job.Spec{Args: []string{"true"}, Collect: []string{"[!a]"}}, word: "a"},
	} {
		var file bytes.Buffer
		source, err := job.NewSource(&c.spec, job.SourceConfig{Words: []string{c.word}, Format: c.format})
		if err := errors.Join(err, writeRequest(&file, &c.spec, source)); err != nil {
			t.Fatal(err)
		}
		r, err := openRequest(io.NewSectionReader(bytes.NewReader(file.Bytes()), 0, int64(file.Len())))
		if err != nil || !reflect.DeepEqual(r.spec, c.spec) {
			t.Fatalf("%+v was read as %+v, %v", c.spec, r, err)
		}
	}
}

func TestStoredRequestWithItsJobInActual(t *testing.T) {
	t.Parallel()
	want := job.Spec{Args: []string{"true"}, KillAfter: 1}
	var file bytes.Buffer
	stored := storedSpec{Version: 1, Actual: &want, Spec: job.Spec{Args: []string{"false"}}}
	if err := writeValue(&file, stored); err != nil {
		t.Fatal(err)
	}
	if got, err := readSpec(&file); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("spec = %+v, %v; want %+v", got, err, want)
	}
}

func TestRequestOfALaterVersion(t *testing.T) {
	t.Parallel()
	var file bytes.Buffer
	if err := writeValue(&file, storedSpec{Version: specVersion + 1}); err != nil {
		t.Fatal(err)
	}
	_, err := openRequest(io.NewSectionReader(bytes.NewReader(file.Bytes()), 0, int64(file.Len())))
	if !errors.Is(err, errNewer) || !permanent(err) {
		t.Errorf("got %v", err)
	}
}
