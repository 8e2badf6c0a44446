package launch

import (
	_ "embed"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// relativePathsFile is beside siteCustomize, which imports it.
const relativePathsFile = "firesteel_relative_paths.py"

//go:embed relative_paths.py
var relativePathsModule []byte

// twoBasesFile is beside it if Spark keeps resolving the client's relative paths in its server's directory.
const twoBasesFile = "two-bases"

// watchRelativePaths makes a Connect client and its child processes fail if a relative path means different files to
// Spark and to Python.
func watchRelativePaths(p *preparation) error {
	if p.jobDir == "" { // otherwise workIn has done it
		if err := p.customizePython(); err != nil {
			return err
		}
	}
	python := filepath.Join(p.dir, storagePythonDir)
	isPinned := p.command.Get(appconf.PathBaseKey) == driverspec.ServerBase
	if isPinned || !p.driver.spec.HasJobBase {
		if err := os.WriteFile(filepath.Join(python, twoBasesFile), nil, 0o600); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(python, relativePathsFile), relativePathsModule, 0o600)
}
