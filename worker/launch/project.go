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
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/job/fileattrs"
	"github.com/firesteel/firesteel/lib/toolfiles"
	"github.com/firesteel/firesteel/worker/python/jobdir"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
)

// A project is one of an application's archives. These variables carry its properties to the executors.
const (
	// projectVariable has the absolute path of the project in each of the application's processes.
	projectVariable     = "FIRESTEEL_PROJECT"
	projectNameVariable = "FIRESTEEL_PROJECT_ARCHIVE"
	projectPathVariable = "FIRESTEEL_PROJECT_PATH"
	// projectMarkerVariable has the result of jobdir.Dir.Marker.
	projectMarkerVariable = "FIRESTEEL_PROJECT_MARKER"
)

// maxAttributesBytes bounds a fileattrs.Record.
const maxAttributesBytes = 64 << 20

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
		if record.Project != name {
			continue
		}
		if err := p.checkLeftBehind(record); err != nil {
			return err
		}
		source.Describe(record)
	}
	return nil
}

// checkLeftBehind rejects a job whose client has left data files behind without asking its user, because it relies on a
// check while the job runs. A schedule that has succeeded, or a supervised driver that has run, needs none of them.
func (p *preparation) checkLeftBehind(record fileattrs.Record) error {
	spec := p.driver.spec
	isRelaunch := spec.Supervise && len(spec.EarlierRuns) > 0
	if spec.HasSucceeded || isRelaunch {
		return nil
	}
	var undecided []string
	for _, group := range record.LeftBehind {
		for name := range group.Files {
			_, notUploaded := os.Lstat(filepath.Join(p.dir, name))
			if toolfiles.IsData(name) && notUploaded != nil {
				undecided = append(undecided, name)
			}
		}
	}
	if len(undecided) == 0 {
		return nil
	}
	slices.Sort(undecided)
	return fmt.Errorf("%w: undecided data files: the project was sent without %s; upgrade clusterctl, which can "+
		"include or exclude them, and send it again", errRejected, firstNames(undecided))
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
