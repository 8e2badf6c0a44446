package classdata

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/cachedir"
	"github.com/firesteel/firesteel/lib/delay"
)

const (
	// A failed build is repeated after firstRetry, and after twice as long each time, up to lastRetry.
	firstRetry = 10 * time.Minute
	lastRetry  = 24 * time.Hour
	// maxRequests bounds the starts that Run has not seen yet. Further requests are dropped, and made again
	// by the next start.
	maxRequests = 64
)

// Runner runs a command of a build as the cache's own account, at low priority. It returns when the command
// has exited or the context has ended, and leaves none of its descendants running.
type Runner func(context.Context, *exec.Cmd) error

// Config configures a Cache.
type Config struct {
	Enabled  bool
	Dir      string // absolute
	MaxBytes int64
	// Delay is the time between the first start that needs an archive and its build, which would slow
	// that start down.
	Delay time.Duration
	Homes []Home
	Run   Runner
	Log   *slog.Logger
}

// Cache has the archives of a worker or of a user. A nil Cache has none.
type Cache struct {
	cfg      Config
	store    *store
	requests chan target // archives to build

	mu     sync.Mutex
	builds map[buildKey]*buildState
}

// buildKey identifies an archive regardless of the state of its files.
type buildKey struct {
	slot      string
	largeHeap bool
}

// buildState is what this worker knows of an archive that a start has needed.
type buildState struct {
	target  target
	pending bool
	err     error // of the last build
	failed  time.Time
	wait    time.Duration // after failed
}

// New returns a cache, which builds nothing until Run is called.
func New(cfg Config) *Cache {
	return &Cache{
		cfg: cfg, requests: make(chan target, maxRequests), builds: map[buildKey]*buildState{},
		store: &store{dir: cfg.Dir, maxBytes: cfg.MaxBytes, verified: map[string]verification{}},
	}
}

// JVM is an executor or driver that is about to start.
type JVM struct {
	Home, Java string
	Cores      int
	// Front are the class path entries before Spark's jars, and Jars the entries for those.
	Front, Jars []string
	Options     []string // with the heap size
	Env         map[string]string
	// Restarts is set if the command line is used again later, so that the JVM must verify the archive.
	Restarts bool
	// KeepsThresholds leaves out compilerOptions, which slow down short queries, because those run in code that is
	// only ever warm.
	KeepsThresholds bool
}

// Options returns the JVM options for a fast start, or the reason why no archive can be used now. With them,
// the class path must have Front after Jars. If the archive is missing, a build is requested. A disabled
// cache returns neither options nor a reason.
//
// It may be called with the file permissions of the JVM's account.
func (c *Cache) Options(j JVM) ([]string, error) {
	if c == nil || !c.cfg.Enabled {
		return nil, nil
	}
	options, err := c.options(j)
	if err != nil {
		c.cfg.Log.Debug("starting without a class data archive", "spark_home", j.Home, "reason", err)
	}
	return options, err
}

// NeedsBuild reports whether an error of Options means that a build would help.
func NeedsBuild(err error) bool { return errors.Is(err, errMissing) || errors.Is(err, errCorrupt) }

// Build builds the archive for a home's own Java, unless it exists. It is for a process that does not call Run.
func (c *Cache) Build(ctx context.Context, home Home, largeHeap bool) error {
	t, err := newTarget(&home, home.Java, largeHeap)
	if err != nil {
		return err
	}
	return c.build(ctx, t)
}

func (c *Cache) options(j JVM) ([]string, error) {
	i := slices.IndexFunc(c.cfg.Homes, func(h Home) bool { return h.Dir == j.Home })
	if i < 0 || !slices.Equal(c.cfg.Homes[i].Jars, j.Jars) {
		return nil, errors.New("the class path does not have the jars that the worker started with")
	}
	home, given := &c.cfg.Homes[i], j.EffectiveOptions()
	if err := checkOptions(given); err != nil {
		return nil, err
	}
	java := j.Java
	if java != home.Java {
		var err error
		if java, err = systemJava(java); err != nil {
			return nil, err
		}
	}
	t, err := newTarget(home, java, hasLargeHeap(given))
	if err != nil {
		return nil, err
	}
	e, err := c.store.open(t)
	c.needed(t, NeedsBuild(err))
	if err != nil {
		return nil, err
	}
	if err := e.checkMovable(j.Front, j.Jars); err != nil {
		return nil, err
	}
	var touch sync.WaitGroup
	touch.Go(func() { cachedir.Touch(e.dir) }) // on another thread, which has the worker's permissions
	touch.Wait()
	options := archiveOptions(filepath.Join(e.dir, archiveFile), t.jdk, given, j.Restarts)
	if j.KeepsThresholds {
		return options, nil
	}
	return append(options, compilerOptions(j.Cores, given)...), nil
}

func (e entry) checkMovable(classPath, jars []string) error {
	index, err := os.ReadFile(filepath.Join(e.dir, namesFile))
	if err != nil {
		return err
	}
	return nameIndex(index).checkMovable(classPath, jars)
}

// needed records that a start has needed an archive, and requests its build if asked to.
func (c *Cache) needed(t target, build bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := buildKey{t.slot, t.largeHeap}
	s := c.builds[key]
	if s == nil || s.target.state != t.state && !s.pending {
		s = &buildState{target: t}
		c.builds[key] = s
	}
	if build && !s.pending && time.Since(s.failed) >= s.wait {
		select {
		case c.requests <- t:
			s.pending = true
		default:
		}
	}
}

// Run builds the requested archives, one at a time, and deletes old ones, until the context ends.
func (c *Cache) Run(ctx context.Context) {
	if !c.cfg.Enabled {
		return
	}
	c.prune(ctx)
	daily := time.NewTicker(24 * time.Hour)
	defer daily.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-daily.C:
			c.prune(ctx)
		case t := <-c.requests:
			if delay.For(ctx, c.cfg.Delay) {
				c.runBuild(ctx, t)
			}
		}
	}
}

// prune applies the size limit, which may have been lowered, and removes what a killed build has left.
func (c *Cache) prune(ctx context.Context) {
	if _, err := os.Stat(filepath.Join(c.store.dir, "lock")); err != nil {
		return
	}
	unlock, err := c.store.lock(ctx)
	if err == nil {
		err = errors.Join(os.RemoveAll(filepath.Join(c.store.dir, buildDir)), c.store.makeRoom(0))
		unlock()
	}
	if err != nil && ctx.Err() == nil {
		c.cfg.Log.Warn("old class data archives not removed", "dir", c.store.dir, "error", err)
	}
}

func (c *Cache) runBuild(ctx context.Context, t target) {
	log := c.cfg.Log.With("spark_home", t.home.Dir, "java", t.jdk.Version, "large_heap", t.largeHeap)
	log.Info("building class data archive")
	began := time.Now()
	err := c.build(ctx, t)
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.builds[buildKey{t.slot, t.largeHeap}]
	s.pending, s.err = false, err
	if err == nil {
		log.Info("class data archive ready", "took", time.Since(began).Round(time.Second))
		return
	}
	s.failed, s.wait = time.Now(), delay.Backoff{First: firstRetry, Max: lastRetry}.After(s.wait)
	if ctx.Err() == nil {
		log.Warn("class data archive not built", "error", err, "retry_after", s.wait)
	}
}
