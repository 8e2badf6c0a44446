package launch

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/internal/spec/driverspec"
	"github.com/firesteel/firesteel/internal/spec/eventlog"
	"github.com/firesteel/firesteel/internal/spec/fileattrs"
	"github.com/firesteel/firesteel/worker/internal/jobdir"
	"github.com/firesteel/firesteel/worker/internal/mountcall"
)

// A project is one of an application's archives. These variables carry its properties to the executors.
const (
	// projectVariable has the absolute path of the project in each of the application's processes.
	projectVariable     = "FIRESTEEL_PROJECT"
	projectNameVariable = "FIRESTEEL_PROJECT_ARCHIVE"
	projectPathVariable = "FIRESTEEL_PROJECT_PATH"
	// projectMarkerVariable has the result of jobdir.Dir.Marker.
	projectMarkerVariable = "FIRESTEEL_PROJECT_MARKER"
	// strayListVariable has the result of jobdir.Dir.StrayList, for sitecustomize.py.
	strayListVariable = "FIRESTEEL_PROJECT_STRAY_LIST"
)

// outsideScriptDir has a script from outside of the project, if the project has a file of its name.
const outsideScriptDir = "firesteel-script"

// maxAttributesBytes bounds a fileattrs.Record.
const maxAttributesBytes = 64 << 20

// enterJobDir installs a driver's project or its uploads in its job directory, and makes the driver run there.
func enterJobDir(p *preparation) error {
	c := &p.command
	project := c.Get(driverspec.ProjectKey)
	requested := cmp.Or(c.Get(driverspec.JobDirKey), driverspec.FreshJobDir)
	if project == "" && !p.driver.spec.HasJobDir && requested == driverspec.FreshJobDir {
		return nil
	}
	isValid := filepath.IsLocal(project) && filepath.Clean(project) != "."
	if project != "" && !isValid {
		return fmt.Errorf("invalid %s %q: submit the project again with --project", driverspec.ProjectKey, project)
	}
	dir, err := p.chooseJobDir()
	if err != nil {
		return fmt.Errorf("job directory not available: %w", err)
	}
	source, script, err := p.sourceFor(dir, project)
	if err != nil {
		return err
	}
	entered, err := p.install(dir, source)
	if err != nil {
		return fmt.Errorf("files not installed in %s: %w", dir.Path, err)
	}
	p.jobDir = dir.Path
	if dir.HasHome {
		p.moveHome(dir.Path)
	}
	if err := errors.Join(p.workIn(dir.Dir, source), p.watchHome(dir)); err != nil {
		return err
	}
	if dir.IsOfServer() {
		return p.shareWithOtherJobs(source, script, entered)
	}
	if script != "" {
		p.userJar = filepath.Join(dir.Path, script)
	}
	if project == "" {
		return p.announceJobDir(driverspec.NoProject, dir.Dir, source)
	}
	path := c.Get(driverspec.ProjectPathKey)
	p.importFrom(dir.Path, path)
	c.Set(forExecutors+projectNameVariable, project)
	c.Set(forExecutors+projectPathVariable, path)
	return errors.Join(p.announceJobDir(project, dir.Dir, source), discard(filepath.Join(p.dir, project)))
}

// joinProject makes an executor import from its driver's job directory. If this host does not have
// that, it imports from the archive, which Spark unpacks when the executor starts.
func joinProject(p *preparation) error {
	env := p.command.Environment
	if env[projectNameVariable] == "" && env[projectMarkerVariable] == "" {
		return nil
	}
	root := filepath.Join(p.dir, env[projectNameVariable])
	if marker := env[projectMarkerVariable]; marker != "" {
		_, err := mountcall.GetAsCaller(p.ctx, cmp.Or(p.cfg.StorageDir, marker), storageTimeout,
			func() (fs.FileInfo, error) { return os.Stat(marker) })
		switch {
		case err == nil:
			root = jobdir.OfMarker(marker)
			p.joinHome(root)
		case p.cfg.StorageDir != "" && isBelow(marker, p.cfg.StorageDir):
			return fmt.Errorf("job directory not found in this worker's shared storage; run clusterctl doctor: %w", err)
		default:
			p.notice += "Job directory not shared with this host. Cleanup deletes what tasks write in " + root + ".\n\n"
		}
	}
	if env[projectNameVariable] != "" {
		p.importFrom(root, env[projectPathVariable])
	}
	return p.customizePython()
}

func isBelow(path, dir string) bool { return strings.HasPrefix(path, filepath.Clean(dir)+"/") }

// importFrom puts a project's directories, which are separated by colons, on the PYTHONPATH.
func (p *preparation) importFrom(root, path string) {
	var dirs []string
	for _, dir := range filepath.SplitList(path) {
		dirs = append(dirs, filepath.Join(root, dir))
	}
	dirs = append(dirs, filepath.SplitList(p.builder().getenv("PYTHONPATH"))...)
	p.command.SetEnv(projectVariable, root)
	p.command.SetEnv("PYTHONPATH", strings.Join(dirs, ":"))
}

// sourceFor returns a driver's project, which may be "", with its script, --files and --archives. script is the path of
// the script in it, or "" for a jar. A schedule may have a newer script than its project has.
func (p *preparation) sourceFor(dir jobDir, project string) (source jobdir.Source, script string, err error) {
	unpacked := filepath.Join(p.dir, project)
	if project == "" {
		source = jobdir.NewSource()
	} else if source, err = jobdir.ReadSource(unpacked); err != nil {
		return source, "", fmt.Errorf("project not found in spark.archives; submit it again with --project: %w", err)
	}
	if err := p.describeProject(&source, project); err != nil {
		return source, "", err
	}
	others, err := os.ReadDir(p.dir)
	if err != nil {
		return source, "", err
	}
	var added []string
	for _, e := range others {
		path := filepath.Join(p.dir, e.Name())
		target, _ := os.Readlink(path)
		ofWorker := strings.HasPrefix(e.Name(), ".firesteel") || e.Name() == uploadsDir || isLogName(e.Name()) ||
			strings.HasPrefix(e.Name(), argumentsPrefix) || e.Name() == eventlog.WorkerDir || path == p.resourcesFile
		hiddenDir := strings.HasPrefix(e.Name(), ".") && e.IsDir() // the work directory can be the account's home
		ofProject := path == unpacked || path == p.userJar || path == dir.Path || isBelow(target, dir.Path)
		if ofWorker || hiddenDir || ofProject {
			continue
		}
		// Only the driver runs a packed environment, whose copy would delay each start.
		if !dir.Lasting && e.IsDir() && isEnvironment(path) {
			source.AddLink(e.Name(), path)
			continue
		}
		if err := source.Add(e.Name(), path); err != nil {
			return source, "", err
		}
		added = append(added, e.Name())
	}
	if err := p.addToHome(source, added); err != nil {
		return source, "", err
	}
	if !driverspec.IsScript(p.userJar) {
		return source, "", nil
	}
	script = filepath.Base(p.userJar)
	if dir := p.command.Get(driverspec.ProjectScriptDirKey); filepath.IsLocal(dir) {
		script = filepath.Join(dir, script)
	} else if source.Has(script) {
		script = filepath.Join(outsideScriptDir, script)
	}
	err = source.AddScript(script, p.userJar)
	return source, script, err
}

func isEnvironment(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, "bin", "python"))
	return err == nil
}

// describeProject gives a project's files the attributes that its client has sent. If an older client has updated
// a schedule, the attributes of the earlier project remain among its archives.
func (p *preparation) describeProject(source *jobdir.Source, name string) error {
	paths, _ := fs.Glob(os.DirFS(p.dir), fileattrs.DirPrefix+"*/"+fileattrs.FileName) // the pattern is valid
	for _, path := range paths {
		f, _, err := openRegular(filepath.Join(p.dir, path), os.O_RDONLY)
		if err != nil {
			return err
		}
		var record fileattrs.Record
		err = json.NewDecoder(io.LimitReader(f, maxAttributesBytes)).Decode(&record)
		if err := cmp.Or(err, f.Close()); err != nil {
			return fmt.Errorf("invalid file times in spark.archives; submit the project again with --project: %w", err)
		}
		if record.Project == name {
			source.Describe(record)
		}
	}
	return nil
}

// workIn makes a job directory the base of relative paths for Spark and Python. The process itself starts
// in its work directory, so links there let the JVM's options refer to the project's files. See also startIn.
func (p *preparation) workIn(dir jobdir.Dir, source jobdir.Source) error {
	for name := range source.Names() {
		if strings.Contains(name, "/") || isLogName(name) {
			continue
		}
		err := os.Symlink(filepath.Join(dir.Path, name), filepath.Join(p.dir, name))
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	if p.builder().systemProperty("user.dir") == "" {
		p.command.SetOption("user.dir", dir.Path)
	}
	python := filepath.Join(p.dir, storagePythonDir)
	err := errors.Join(p.customizePython(), os.WriteFile(filepath.Join(python, "directory"), []byte(dir.Path), 0o600))
	if err != nil || !dir.Lasting {
		return err
	}
	return os.WriteFile(filepath.Join(python, "marker"), []byte(dir.Marker(source)), 0o600)
}

// startIn makes a driver that is not a Python script run in its job directory, since java.io and R ignore user.dir.
// The new process changes the directory itself, so that a hung mount blocks no other start.
func (p *preparation) startIn(line CommandLine) CommandLine {
	if p.jobDir != "" && !strings.HasSuffix(p.userJar, ".py") {
		line.limits = append([]string{"/usr/bin/env", "--chdir=" + p.jobDir}, line.limits...)
	}
	return line
}

// announceJobDir tells the executors where the job directory is. Those of a Spark Connect server get a
// file beside the project's archive, which session_python.sh reads.
func (p *preparation) announceJobDir(project string, dir jobdir.Dir, source jobdir.Source) error {
	marker, strayList := dir.Marker(source), dir.StrayList(p.driver.spec.RunID)
	if p.kind != connectClient {
		p.command.Set(forExecutors+projectMarkerVariable, marker)
		p.command.Set(forExecutors+strayListVariable, strayList)
		return nil
	}
	p.markerFile = filepath.Join(p.dir, storagePythonDir, project+".marker")
	return os.WriteFile(p.markerFile, []byte(marker+"\n"+strayList+"\n"), 0o600)
}

// discard removes an unpacked archive. It renames it first, because a repeated preparation would take a
// partly removed directory for the whole archive.
func discard(unpacked string) error {
	trash := filepath.Join(filepath.Dir(unpacked), ".firesteel-discarded")
	return errors.Join(os.RemoveAll(trash), os.Rename(unpacked, trash), os.RemoveAll(trash))
}

func isLogName(name string) bool {
	return strings.HasPrefix(name, "stdout") || strings.HasPrefix(name, "stderr")
}
