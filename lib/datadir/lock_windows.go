package datadir

import (
	"errors"
	"os"
)

// TryLock fails: data directories exist only on Linux.
func TryLock(*os.File) error { return errors.ErrUnsupported }
