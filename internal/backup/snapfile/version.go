package snapfile

import (
	"errors"
	"fmt"
	"regexp"
)

// ErrNewer means that a file has the layout of a newer release.
var ErrNewer = errors.New("the snapshot file was written by a newer release: use the clusterctl of that release")

// newerMagic matches the first len(magic) bytes of a file whose version is higher than 1.
var newerMagic = regexp.MustCompile(`^FIRESTEEL-SNAPSHOT-([2-9]\n|[1-9][0-9])$`)

// checkMagic checks the first len(magic) bytes of a file.
func checkMagic(head []byte) error {
	switch {
	case string(head) == magic:
		return nil
	case newerMagic.Match(head):
		return ErrNewer
	}
	return fmt.Errorf("%w: unknown file signature", ErrDamaged)
}
