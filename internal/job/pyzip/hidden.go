package pyzip

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/firesteel/firesteel/lib/toolfiles"
)

// hiddenInString matches a hidden name as a whole string of Python, or as an element of a path in one.
var hiddenInString = regexp.MustCompile(`["'/](\.[^"'/\s]+)["'/]`)

// hiddenFiles finds the hidden files that are left out although the code needs them.
type hiddenFiles struct {
	skipped   map[string]string // paths by their last elements
	mentioned map[string]bool
}

func newHiddenFiles() hiddenFiles {
	return hiddenFiles{skipped: map[string]string{}, mentioned: map[string]bool{}}
}

func (h hiddenFiles) skip(path string) {
	if !toolfiles.IsOfTool(path) && !toolfiles.IsDotenv(path) {
		h.skipped[filepath.Base(path)] = path
	}
}

func (h hiddenFiles) scan(source []byte) {
	for _, match := range hiddenInString.FindAllSubmatch(source, -1) {
		h.mentioned[string(match[1])] = true
	}
}

// check returns an error if a module names a file that was skipped.
func (h hiddenFiles) check() error {
	for _, name := range slices.Sorted(maps.Keys(h.skipped)) {
		if h.mentioned[name] {
			return fmt.Errorf("hidden file not sent: the code uses %s; rename it, or pass a zip file that has it",
				h.skipped[name])
		}
	}
	return nil
}
