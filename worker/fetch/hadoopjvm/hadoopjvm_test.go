package hadoopjvm

import (
	"bytes"
	"errors"
	"io"
	"os"
	"testing"

	"github.com/firesteel/firesteel/internal/jvm/jars"
)

func TestInstall(t *testing.T) {
	t.Parallel()
	path, errInstall := Install(t.TempDir())
	installed, errRead := os.ReadFile(path)
	if err := errors.Join(errInstall, errRead); err != nil || !bytes.Equal(installed, jars.HadoopFetch.Bytes()) {
		t.Errorf("installed %d bytes: %v", len(installed), err)
	}
}

// FuzzResponse checks that no response causes a panic, or is accepted without its end.
func FuzzResponse(f *testing.F) {
	const end = "Z\x00\x00\x00\x00"
	for _, seed := range []string{
		"S\x00\x00\x00\x012D\x00\x00\x00\x02ok" + end, "S\x00\x00\x00\x012D\x00\x00\x00\x02ok", "S\xff\xff\xff\xff",
		"K\x00\x00\x00\x03a\nbU\x00\x00\x00\x00", "E\x00\x00\x00\x00", "E\x00\x00\x00\x07a.B\nc\x00D", "",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := ReadResponse(bytes.NewReader(data))
		if err == nil {
			_, err = io.ReadAll(r)
		}
		if err != nil {
			_ = err.Error()
		} else if !bytes.ContainsRune(data, frameEnd) {
			t.Errorf("%q was accepted", data)
		}
	})
}
