package launch

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/internal/spec/driverspec"
)

// A project is one of an application's archives. These variables carry its properties to the executors.
const (
	// projectVariable has the absolute path of the project in each of the application's processes.
	projectVariable     = "FIRESTEEL_PROJECT"
	projectNameVariable = "FIRESTEEL_PROJECT_ARCHIVE"
	projectPathVariable = "FIRESTEEL_PROJECT_PATH"
)

// enterProject puts the modules of a process's project on its PYTHONPATH.
func enterProject(p *preparation) error {
	c := &p.command
	name, path := c.Environment[projectNameVariable], c.Environment[projectPathVariable]
	if p.driver != nil {
		name, path = c.Get(driverspec.ProjectKey), c.Get(driverspec.ProjectPathKey)
	}
	if name == "" {
		return nil
	}
	root := filepath.Join(p.dir, name) // an executor unpacks it there when it starts
	var dirs []string
	for _, dir := range filepath.SplitList(path) {
		dirs = append(dirs, filepath.Join(root, dir))
	}
	c.SetEnv(projectVariable, root)
	c.SetEnv("PYTHONPATH", strings.Join(append(dirs, filepath.SplitList(p.builder().getenv("PYTHONPATH"))...), ":"))
	if p.driver == nil {
		return nil
	}
	c.Set(forExecutors+projectNameVariable, name)
	c.Set(forExecutors+projectPathVariable, path)
	return p.runInProject(root)
}

// runInProject lets a script find the project's files as it does on a laptop: from its own path, and from the working
// directory.
func (p *preparation) runInProject(root string) error {
	entries, err := os.ReadDir(root)
	if err != nil {
		return fmt.Errorf("project not found in spark.archives; submit it again with --project: %w", err)
	}
	for _, e := range entries {
		if isLogName(e.Name()) {
			continue
		}
		err := os.Symlink(filepath.Join(root, e.Name()), filepath.Join(p.dir, e.Name()))
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	dir := p.command.Get(driverspec.ProjectScriptDirKey)
	if !filepath.IsLocal(dir) { // the script is outside of the project
		return nil
	}
	script := filepath.Join(root, dir, filepath.Base(p.userJar))
	if err := errors.Join(os.MkdirAll(filepath.Dir(script), 0o700), os.RemoveAll(script)); err != nil {
		return err
	}
	if err := os.Link(p.userJar, script); err != nil { // a schedule may have got a newer script than its project has
		return err
	}
	p.userJar = script
	return nil
}

func isLogName(name string) bool {
	return strings.HasPrefix(name, "stdout") || strings.HasPrefix(name, "stderr")
}
