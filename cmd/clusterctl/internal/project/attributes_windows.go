package project

import (
	"os"
	"time"

	"github.com/firesteel/firesteel/internal/job/fileattrs"
)

// statAttributes also returns when the file was last changed; 0 if it is dated in the future.
func statAttributes(path string) (_ fileattrs.Attributes, changed int64, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return fileattrs.Attributes{}, 0, err
	}
	attributes := fileattrs.Attributes{Modified: info.ModTime().UnixNano()}
	if info.ModTime().After(time.Now()) {
		return attributes, 0, nil
	}
	return attributes, attributes.Modified, nil
}
