package launch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/worker/process/supervisor"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/google/uuid"
)

// scratch manages the local directories: a private root in each configured directory
// (spark-<uuid>), and below each root one directory per application (executor-<uuid>), all with
// mode 700. The names are Spark's, so that existing clean-up scripts work.
type scratch struct {
	log *slog.Logger
	// shared: a shuffle service with the worker's own account reads the directories.
	shared bool
	// supervisor stores the directories for later agents; nil for none.
	supervisor *supervisor.Client

	mu    sync.Mutex
	roots []string
	apps  map[string]*appDirs
}

// scratchPrefix is the beginning of a root's name.
const scratchPrefix = "spark"

// appDirs are the directories of one application. They are valid once made is closed.
type appDirs struct {
	made chan struct{}
	dirs []string
	err  error
	of   *account.Account
}

// Keys of the roots, and of an application's savedDirs, in the supervisor.
const (
	scratchRootsKey = "scratch/roots"
	scratchAppsKey  = "scratch/app/"
)

// savedDirs are an application's directories for later agents.
type savedDirs struct {
	Dirs    []string
	Account *account.Account
}

// openScratch returns the directories of an earlier agent, or else new ones.
func openScratch(dirs []string, c *supervisor.Client, log *slog.Logger) (*scratch, error) {
	s := &scratch{log: log, supervisor: c, apps: make(map[string]*appDirs)}
	if !c.Load(scratchRootsKey, &s.roots) {
		s, err := newScratch(dirs, log)
		if err == nil {
			s.supervisor = c
			c.Save(scratchRootsKey, s.roots)
		}
		return s, err
	}
	for _, key := range c.Keys(scratchAppsKey) {
		var saved savedDirs
		if c.Load(key, &saved) {
			app := &appDirs{made: make(chan struct{}), dirs: saved.Dirs, of: saved.Account}
			close(app.made)
			s.apps[strings.TrimPrefix(key, scratchAppsKey)] = app
		}
	}
	return s, nil
}

// newScratch makes the roots. An unusable directory is skipped with a warning; it is an error if
// none is left.
func newScratch(dirs []string, log *slog.Logger) (*scratch, error) {
	s := &scratch{log: log, apps: make(map[string]*appDirs)}
	var errs []error
	for _, dir := range dirs {
		root, err := makePrivate(dir, scratchPrefix)
		if err != nil {
			log.Warn("local directory not usable", "dir", dir, "error", err)
			errs = append(errs, err)
			continue
		}
		if err := trusted.CheckStable(root); err != nil {
			log.Warn("other accounts can tamper with a local directory", "error", err)
		}
		s.roots = append(s.roots, root)
	}
	if len(s.roots) == 0 {
		return nil, fmt.Errorf("no local directory can be used, set SPARK_LOCAL_DIRS to writable ones (%s): %w",
			strings.Join(dirs, ","), errors.Join(errs...))
	}
	return s, nil
}

func makePrivate(parent, prefix string) (string, error) {
	abs, err := filepath.Abs(parent)
	if err != nil {
		return "", err
	}
	if err := trusted.MkdirAll(abs, 0o755); err != nil {
		return "", err
	}
	dir := filepath.Join(abs, prefix+"-"+uuid.NewString())
	if err := os.Mkdir(dir, 0o700); err != nil {
		return "", err
	}
	return dir, nil
}

// makeDriverScratch makes directories of its own for a driver that runs as another account: it cannot
// write to those of the worker, which Spark's drivers use directly. See also usesWorkerScratch.
func makeDriverScratch(p *preparation) error {
	if p.runAs == nil && !p.usesWorkerScratch() {
		return nil
	}
	cfg := p.driver.cfg
	var errs []error
	for _, parent := range withSpace(cfg.LocalDirs, cfg.DiskFull) {
		dir, err := makePrivate(parent, scratchPrefix)
		if err == nil && cfg.WorkRecords != nil { // so that it is removed if this worker is killed
			err = cfg.WorkRecords.AddScratch(dir)
		}
		if err == nil {
			err = p.runAs.Give(dir)
		}
		if err != nil {
			p.log.Warn("local directory not usable", "dir", parent, "error", err)
			errs = append(errs, err)
			continue
		}
		p.localDirs = append(p.localDirs, dir)
	}
	if len(p.localDirs) == 0 {
		return fmt.Errorf("no local directory can be used, set SPARK_LOCAL_DIRS to writable ones (%s): %w",
			strings.Join(cfg.LocalDirs, ","), errors.Join(errs...))
	}
	return nil
}

func removeDriverScratch(p *preparation) (err error) {
	for _, dir := range p.localDirs {
		err = errors.Join(err, diskspace.RemoveTree(dir))
	}
	return err
}

// shareAppScratch gives an executor the directories of its application, which outlive it.
func shareAppScratch(p *preparation) (err error) {
	p.localDirs, err = p.executor.scratch.forApp(p.executor.spec.AppID, p.runAs)
	p.localDirs = inRootsWithSpace(p.localDirs, p.cfg.DiskFull)
	return err
}

// forApp returns the application's directories and makes them on first use. A disk that hangs
// blocks only the executors of this application. Above all it must not block the session, which
// calls owners.
func (s *scratch) forApp(appID string, runAs *account.Account) ([]string, error) {
	s.mu.Lock()
	app, ok := s.apps[appID]
	if !ok {
		app = &appDirs{made: make(chan struct{}), of: runAs}
		s.apps[appID] = app
	}
	s.mu.Unlock()
	if ok {
		<-app.made
		return app.dirs, app.err
	}
	app.dirs, app.err = s.makeDirs(appID, runAs)
	if app.err != nil {
		s.mu.Lock()
		if s.apps[appID] == app {
			delete(s.apps, appID) // the next executor tries again
		}
		s.mu.Unlock()
	} else {
		s.supervisor.Save(scratchAppsKey+appID, savedDirs{Dirs: app.dirs, Account: runAs})
	}
	close(app.made)
	return app.dirs, app.err
}

func (s *scratch) makeDirs(appID string, runAs *account.Account) ([]string, error) {
	var dirs []string
	var errs []error
	for _, root := range s.roots {
		dir, err := makePrivate(root, "executor")
		if err == nil {
			err = s.give(dir, runAs)
		}
		if err != nil {
			s.log.Warn("local directory not usable", "dir", root, "app", appID, "error", err)
			errs = append(errs, err)
			continue
		}
		dirs = append(dirs, dir)
	}
	if len(dirs) == 0 {
		return nil, fmt.Errorf("cannot create a subdirectory in %s: %w", strings.Join(s.roots, ","),
			errors.Join(errs...))
	}
	return dirs, nil
}

// give makes an account the owner of an application's directory. Other accounts must be able to pass
// through the root; only the worker can list it.
func (s *scratch) give(dir string, runAs *account.Account) error {
	if runAs == nil {
		return nil
	}
	const pass = 0o711
	if err := os.Chmod(filepath.Dir(dir), pass); err != nil {
		return err
	}
	if s.shared {
		return runAs.GiveShared(dir, os.Getegid())
	}
	return runAs.Give(dir)
}

// owners returns, sorted, the applications that have directories.
func (s *scratch) owners() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.apps))
}

// of returns the application's directories and their owner, or none while they are being made.
func (s *scratch) of(appID string) ([]string, *account.Account) {
	s.mu.Lock()
	app := s.apps[appID]
	s.mu.Unlock()
	if app == nil {
		return nil, nil
	}
	select {
	case <-app.made:
		return app.dirs, app.of
	default:
		return nil, nil
	}
}

// take returns the application's directories for removal and forgets them. It never waits for the
// disk.
func (s *scratch) take(appID string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	app := s.apps[appID]
	if app == nil {
		return nil
	}
	select {
	case <-app.made:
		delete(s.apps, appID)
		return app.dirs
	default: // an executor is starting; take is called again after its end
		return nil
	}
}

// remove deletes directories returned by take.
func (s *scratch) remove(appID string, dirs []string) {
	for _, dir := range dirs {
		if err := diskspace.RemoveTree(dir); err != nil {
			s.log.Warn("local directory not removed", "dir", dir, "app", appID, "error", err)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(dirs) > 0 && s.apps[appID] == nil { // only now, so that the next agent finishes an interrupted removal
		s.supervisor.Delete(scratchAppsKey + appID)
	}
}

// close deletes all roots.
func (s *scratch) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, root := range s.roots {
		if err := diskspace.RemoveTree(root); err != nil {
			s.log.Warn("local directory not removed", "dir", root, "error", err)
		}
	}
	clear(s.apps)
}

// RemoveScratch deletes the roots of another worker process. It reports whether all of them are
// gone.
func RemoveScratch(ctx context.Context, dirs []string, warn func(string, ...any)) bool {
	all := true
	for _, dir := range dirs {
		if !strings.HasPrefix(filepath.Base(dir), scratchPrefix+"-") { // not made by newScratch
			continue
		}
		if ctx.Err() != nil {
			return false
		}
		if err := diskspace.RemoveTree(dir); err != nil {
			warn("local directory of a killed worker not removed", "dir", dir, "error", err)
			all = false
		}
	}
	return all
}
