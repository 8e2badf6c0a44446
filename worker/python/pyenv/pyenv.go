// Package pyenv builds and caches Python virtual environments for the requirements of applications.
//
// An environment belongs to one user, account, interpreter and list of requirements. Its installer runs as
// that account, because installing a package runs the package's code. Several workers can share the directory:
//
//	salt            random bytes for the keys of requests that may contain secrets
//	KEY.lock        locked (flock) while the entry is built, taken into use or deleted
//	KEY/env/        the environment, which only its account can enter
//	KEY/tmp/        the installer's temporary files, during the build
//	KEY/complete    exists once the build has succeeded; contains the size in bytes
//	KEY/skipped     the requirements that were left out, if any
//	KEY/lines       the fingerprints of resolved requirements, see lockSeed
//	KEY/uses/NAME   the application or driver with the directory NAME has used the environment; NAME@SCOPE
//	                if the workers have several work directories
//
// KEY includes the version of this layout, so no other version uses an entry.
package pyenv

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/cachedir"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/worker/process/helper"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

const (
	layoutVersion = 2
	// maxUnused is how long an unused environment is retained.
	maxUnused = 7 * 24 * time.Hour
	// pruneInterval is the time between checks of the limits. They are also checked after each build.
	pruneInterval = 10 * time.Minute
	// firstPrune is when an agent first checks, and so deletes a build that the end of its predecessor has interrupted.
	firstPrune = time.Minute
	// useLease is how long a use in another scope counts. Its worker renews it whenever it checks the limits.
	useLease = 6 * pruneInterval
)

// ErrInstall is returned if requirements cannot be installed for a reason that concerns only their
// application.
var ErrInstall = errors.New("failed to install Python requirements")

// Config configures a Cache.
type Config struct {
	config.PythonEnvironments
	Dir string // absolute
	// Running returns a predicate that reports whether the application or driver with a directory of the
	// given name is still running on a worker that shares Dir and Scope.
	Running func() func(name string) bool
	// Scope identifies the work directory, if workers with other work directories may share Dir.
	Scope string
	Log   *slog.Logger
}

// Cache has the environments of a worker.
type Cache struct{ cfg Config }

// New returns a cache. Its directory is created on first use.
func New(cfg Config) *Cache { return &Cache{cfg} }

// Request describes an environment.
type Request struct {
	Requirements string            // the text of a requirements file
	Values       map[string]string // for ${NAME} in the requirements; secret
	SparkHome    string            // of the process, for messages
	Python       string            // absolute path of the base interpreter
	Owner        string
	Account      *account.Account
	Use          string       // name of the directory of the application or driver
	Env          config.Env   // the worker's, of which the installer gets a part
	Start        helper.Start // starts a process as Account
	Output       io.Writer    // receives the installer's output

	// Select sets these.
	resolved bool     // see appconf.PythonResolvedKey
	pins     versions // constrain the installer
	download string   // the minor version of an interpreter, which is then all that the entry has
}

// key returns the name of the entry. It changes if the interpreter is replaced. All accounts
// can list the names, so the salt keeps them from testing guesses of a secret in the request.
func (r *Request) key(salt []byte) (string, error) {
	text := fmt.Appendf(nil, "%d %q %q %q", layoutVersion, salt, r.Owner, r.Account.String())
	if r.download != "" {
		return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Append(text, " python ", r.download))), nil
	}
	info, err := os.Stat(r.Python)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrInstall, err)
	}
	text = fmt.Appendf(text, " %q %d %d %q %q", r.Python, info.Size(), info.ModTime().UnixNano(), r.Requirements,
		r.Values)
	if r.resolved || len(r.pins) > 0 { // other entries keep the names that earlier releases gave them
		text = fmt.Appendf(text, " %t %q", r.resolved, r.pins)
	}
	return fmt.Sprintf("%.16x", sha256.Sum256(text)), nil
}

func (c *Cache) entryOf(ctx context.Context, r *Request) (entry, error) {
	if err := cachedir.Make(c.cfg.Dir); err != nil {
		return "", err
	}
	salt, err := c.salt(ctx, r)
	if err != nil {
		return "", err
	}
	key, err := r.key(salt)
	return entry(filepath.Join(c.cfg.Dir, key)), err
}

// Ensure returns the directory of an environment, and builds it if necessary. It is retained while r.Use is
// running.
func (c *Cache) Ensure(ctx context.Context, r *Request) (string, error) {
	e, err := c.entryOf(ctx, r)
	if err != nil {
		return "", err
	}
	unlock, err := cachedir.Lock(ctx, e.lock())
	if err != nil {
		return "", err
	}
	defer unlock()
	if !e.usable() {
		if err := c.build(ctx, e, r); err != nil {
			return "", errors.Join(err, e.remove())
		}
		c.prune()
	}
	cachedir.Touch(string(e))
	e.reportSkipped(r)
	return e.path("env"), os.WriteFile(e.path("uses", strings.TrimSuffix(r.Use+"@"+c.cfg.Scope, "@")), nil, 0o600)
}

// Run deletes old environments until the context ends.
func (c *Cache) Run(ctx context.Context) {
	for pause := firstPrune; delay.For(ctx, pause); pause = pruneInterval {
		c.prune()
	}
}

// prune deletes environments that are incomplete or expired, and the least recently used while all
// together exceed the size limit. It deletes none that is in use.
func (c *Cache) prune() {
	entries, total := cachedir.List(c.cfg.Dir), int64(0)
	for _, e := range entries {
		size, _ := entry(e.Dir).size()
		total += size
	}
	for _, listed := range entries {
		e := entry(listed.Dir)
		unlock, err := cachedir.TryLock(e.lock())
		if err != nil {
			continue
		}
		size, complete := e.size()
		switch {
		case e.inUse(c.cfg.Running, c.cfg.Scope):
			cachedir.Touch(listed.Dir)
		case !complete || total > c.cfg.MaxBytes || time.Since(listed.Used) > maxUnused:
			total -= size
			if err := e.remove(); err != nil {
				c.cfg.Log.Warn("Python environment not removed", "dir", listed.Dir, "error", err)
			}
		}
		unlock()
	}
}

// entry is the directory of a cache entry. Methods that change it require its lock.
type entry string

func (e entry) lock() string { return string(e) + ".lock" }

func (e entry) path(names ...string) string {
	return filepath.Join(append([]string{string(e)}, names...)...)
}

func (e entry) python() string { return e.path("env", "bin", "python3") }

func (e entry) size() (bytes int64, complete bool) {
	text, _ := os.ReadFile(e.path("complete")) // missing if incomplete
	bytes, err := strconv.ParseInt(string(text), 10, 64)
	return bytes, err == nil
}

// usable reports whether the build has succeeded, and its interpreter is still installed.
func (e entry) usable() bool {
	_, complete := e.size()
	_, err := os.Stat(e.python())
	return complete && err == nil
}

// inUse reports whether a running application or driver has used the entry, and forgets all others.
func (e entry) inUse(running func() func(name string) bool, scope string) (used bool) {
	uses, _ := os.ReadDir(e.path("uses")) // missing if incomplete
	if len(uses) == 0 {
		return false
	}
	isRunning := running()
	for _, use := range uses {
		path := e.path("uses", use.Name())
		name, own := use.Name(), true
		if scope != "" {
			name, own = strings.CutSuffix(name, "@"+scope)
		}
		switch info, err := use.Info(); {
		case own && isRunning(name):
			used = true
			cachedir.Touch(path)
		case !own && err == nil && time.Since(info.ModTime()) < useLease:
			used = true
		default:
			_ = os.Remove(path) // tried again next time
		}
	}
	return used
}

// clear deletes the entry's files, so that an interrupted deletion leaves it incomplete.
func (e entry) clear() error {
	if err := os.RemoveAll(e.path("complete")); err != nil {
		return err
	}
	return os.RemoveAll(string(e))
}

// remove also deletes the lock file, so it must be the last thing done with the lock.
func (e entry) remove() error {
	if err := e.clear(); err != nil {
		return err
	}
	return os.Remove(e.lock())
}
