package backup

import (
	"errors"
	"io/fs"
)

func chownLike(string, fs.FileInfo) error { return errors.ErrUnsupported }
