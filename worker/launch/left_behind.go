package launch

import (
	"embed"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// leftBehindPackage is the Python package that fails a job for a file that was not sent with its project, and
// a module that it shares with relative_paths.py.
//
//go:embed firesteel_left_behind/*.py firesteel_os_functions.py
var leftBehindPackage embed.FS

// writeLeftBehindPackage writes that package into the directory of siteCustomize, which imports it.
func writeLeftBehindPackage(dir string) error {
	return fs.WalkDir(leftBehindPackage, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if e.IsDir() {
			return os.MkdirAll(filepath.Join(dir, name), 0o700)
		}
		source, err := leftBehindPackage.ReadFile(name)
		return errors.Join(err, os.WriteFile(filepath.Join(dir, name), source, 0o600))
	})
}
