package snapfile

import (
	"errors"
	"strings"
	"testing"
)

func TestFileOfNewerRelease(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]error{"2": ErrNewer, "10": ErrNewer, "0": ErrDamaged, "x": ErrDamaged} {
		_, err := Read(strings.NewReader("FIRESTEEL-SNAPSHOT-" + version + "\nanother layout"))
		if !errors.Is(err, want) || errors.Is(err, ErrNewer) && errors.Is(err, ErrDamaged) {
			t.Errorf("version %s: got %v, want %v", version, err, want)
		}
	}
}
