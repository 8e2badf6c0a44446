package launch

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/spec/storage"
	"github.com/firesteel/firesteel/internal/util/textfile"
	"github.com/firesteel/firesteel/worker/account"
	"github.com/firesteel/firesteel/worker/internal/mountcall"
)

const (
	// sharedProjectFile has the sharedProject of a driver, in its work directory.
	sharedProjectFile = ".firesteel-shared-project"
	// projectCopyTimeout bounds the copying of a project to the shared storage.
	projectCopyTimeout = 10 * time.Minute
)

// sharedProject is the copy of a project in which a driver works.
type sharedProject struct {
	// Modified has the modification time of each entry when the driver started, in nanoseconds, by absolute path.
	Modified map[string]int64 `json:"modified"`
}

// shareProject makes a copy of a project in the shared storage the base of its driver's relative paths. Spark's
// readers and writers run on other hosts, which do not have the driver's work directory.
func shareProject(p *preparation) error {
	project, spec := p.command.Environment[projectVariable], p.driver.spec
	hasStorage := p.cfg.StorageDir != "" && spec.UserDir != ""
	if project == "" || !hasStorage || p.builder().systemProperty("user.dir") != "" {
		return nil
	}
	if err := account.AsWorker(func() error { _, err := p.storageRoot(); return err }); err != nil {
		return err
	}
	userDir := filepath.Join(p.cfg.StorageDir, spec.UserDir)
	dir := filepath.Join(userDir, storage.Runs, spec.RunID)
	shared, err := mountcall.GetAsCaller(p.ctx, p.cfg.StorageDir, projectCopyTimeout, func() (sharedProject, error) {
		if err := makeOwnDir(userDir); err != nil {
			return sharedProject{}, err
		}
		return copyProject(project, p.dir, dir)
	})
	if err != nil {
		return fmt.Errorf("project not copied to the shared storage: %w", err)
	}
	p.command.SetOption("user.dir", dir)
	record, err := json.Marshal(shared)
	return errors.Join(err, os.WriteFile(filepath.Join(p.dir, sharedProjectFile), record, 0o600),
		p.customizePython(), os.WriteFile(filepath.Join(p.dir, storagePythonDir, "directory"), []byte(dir), 0o600),
		p.tell("Relative paths are in "+dir+". The files that this driver writes there are retained."))
}

// makeOwnDir creates a user's directory. Every account can create names beside it, so it must not be another's.
func makeOwnDir(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	probe, err := os.CreateTemp(dir, ".owner") // a file server may map the account to another one
	if err != nil {
		return err
	}
	var own, found syscall.Stat_t
	err = errors.Join(syscall.Fstat(int(probe.Fd()), &own), syscall.Lstat(dir, &found), probe.Close(),
		os.Remove(probe.Name()))
	if err == nil && found.Uid != own.Uid {
		return fmt.Errorf("%s belongs to another account", dir)
	}
	return err
}

// copyProject copies a project to dir, and adds links to the files and archives in the driver's work directory.
func copyProject(project, workDir, dir string) (shared sharedProject, err error) {
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(dir))
		}
	}()
	// Only an interrupted preparation of this run can have created the directory.
	if err := errors.Join(os.RemoveAll(dir), os.CopyFS(dir, os.DirFS(project))); err != nil {
		return shared, err
	}
	others, err := os.ReadDir(workDir)
	if err != nil {
		return shared, err
	}
	for _, e := range others {
		target := filepath.Join(workDir, e.Name())
		if strings.HasPrefix(e.Name(), ".") || isLogName(e.Name()) || target == project {
			continue
		}
		if err := os.Symlink(target, filepath.Join(dir, e.Name())); err != nil && !errors.Is(err, fs.ErrExist) {
			return shared, err
		}
	}
	shared = sharedProject{Modified: map[string]int64{}}
	return shared, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			shared.Modified[path] = info.ModTime().UnixNano()
		}
		return err
	})
}

// removeSharedProject removes what shareProject has copied, and retains every file that the driver has written.
// A removal that takes longer than storageTimeout continues in the background.
func removeSharedProject(p *preparation) error {
	record := filepath.Join(p.dir, sharedProjectFile)
	if _, err := os.Lstat(record); err != nil {
		return nil
	}
	return mountcall.Do(context.WithoutCancel(p.ctx), p.cfg.StorageDir, storageTimeout, func() error {
		return p.runAs.DoAsTask(func() error { // the driver can have changed the record
			var shared sharedProject
			text, err := textfile.ReadRaw(record)
			if err := cmp.Or(err, json.Unmarshal(text, &shared)); err != nil {
				return err
			}
			shared.removeUnchanged()
			return nil
		})
	})
}

func (s sharedProject) removeUnchanged() {
	for _, path := range slices.Backward(slices.Sorted(maps.Keys(s.Modified))) { // entries before their directory
		info, err := os.Lstat(path)
		if err != nil {
			continue
		}
		if info.IsDir() || info.ModTime().UnixNano() == s.Modified[path] {
			_ = os.Remove(path) // it fails for a directory with output
		}
	}
}
