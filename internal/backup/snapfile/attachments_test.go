package snapfile

import (
	"bytes"
	"errors"
	"maps"
	"testing"
)

func withAttachments(t testing.TB, files map[string]string) ([]byte, error) {
	var b bytes.Buffer
	err := WriteWith(&b, Meta{ClusterID: "c", Index: 7, Term: 3}, state(t, 1), func(add Visit) error {
		for name, text := range files {
			if err := add(name, []byte(text)); err != nil {
				return err
			}
		}
		return nil
	})
	return b.Bytes(), err
}

func TestAttachments(t *testing.T) {
	t.Parallel()
	want := map[string]string{"a": "first", "jobs/ü/empty": "", "large": string(make([]byte, 3*maxPiece))}
	file, err := withAttachments(t, want)
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	f, err := ReadWith(bytes.NewReader(file), func(name string, data []byte) error {
		got[name] = string(data)
		return nil
	})
	if err != nil || !maps.Equal(got, want) || len(f.Attached) != len(want) || f.State.AppCount() != 1 {
		t.Fatalf("read %d attachments, %v", len(got), err)
	}

	full := errors.New("disk full")
	_, err = ReadWith(bytes.NewReader(file), func(string, []byte) error { return full })
	if !errors.Is(err, full) || errors.Is(err, ErrDamaged) {
		t.Errorf("an error of the caller is reported as %v", err)
	}
	file[len(file)-60] ^= 1
	if _, err := Read(bytes.NewReader(file)); !errors.Is(err, ErrDamaged) {
		t.Errorf("a changed attachment: %v", err)
	}
	if _, err := withAttachments(t, map[string]string{"../outside": ""}); err == nil {
		t.Error("a name outside the directory was accepted")
	}
}
