package job

import (
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
)

func TestOversizedInputsAreRejectedBeforeTheyAreRead(t *testing.T) {
	t.Parallel()
	const limit = 2 * sizeStep
	tooLarge := errors.New("too large")
	check := func(bytes int64) error {
		if bytes > limit {
			return tooLarge
		}
		return nil
	}
	file, err := os.Create(filepath.Join(t.TempDir(), "sparse"))
	if err := errors.Join(err, file.Truncate(limit+1)); err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for name, c := range map[string]struct {
		spec  Spec
		stdin io.Reader
	}{
		"a shared file":     {spec: Spec{Uploads: []string{filepath.Dir(file.Name())}}},
		"a file of a task":  {spec: Spec{Uploads: []string{"{}"}}},
		"a redirected file": {spec: Spec{Stdin: true}, stdin: file},
		"an endless pipe":   {spec: Spec{Stdin: true}, stdin: rand.NewChaCha8([32]byte{})},
	} {
		c.spec.Args = []string{"true"}
		_, err := NewSource(&c.spec, SourceConfig{Words: []string{file.Name()}, Stdin: c.stdin, CheckSize: check})
		if !errors.Is(err, tooLarge) {
			t.Errorf("%s: error = %v, want %v", name, err, tooLarge)
		}
	}
	if offset, _ := file.Seek(0, io.SeekCurrent); offset != 0 {
		t.Errorf("%d bytes of the redirected file were read, want none", offset)
	}
}
