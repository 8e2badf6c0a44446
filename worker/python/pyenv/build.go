package pyenv

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/cachedir"
	"github.com/firesteel/firesteel/lib/units"
	"golang.org/x/sys/unix"
)

//go:embed create.py
var createScript string

//go:embed run_pip.py
var pipScript string

// These files appear in the installer's errors. Their line numbers are not those of the user's files.
const (
	requirementsFile = "merged-requirements.txt"
	constraintsFile  = "merged-constraints.txt"
)

// searchStops end uv's search for configuration at its working directory. Other accounts may be able to
// create files in a parent of it, such as /tmp. uv first looks for a workspace, then for uv.toml from the
// workspace's root upwards. --no-config would also drop /etc/uv/uv.toml.
var searchStops = map[string]string{
	"uv.toml":        "",
	"pyproject.toml": "[project]\nname = \"firesteel-build\"\nversion = \"0\"\n[tool.uv.workspace]\n",
}

// build builds an entry. The caller holds its lock, and removes it after an error.
func (c *Cache) build(ctx context.Context, e entry, r *Request) error {
	began := time.Now()
	if err := e.create(r); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, c.cfg.Timeout, fmt.Errorf(
		"timed out after %s (spark.firesteel.worker.python.installTimeout)", c.cfg.Timeout))
	defer cancel()
	run := &runner{entry: e, request: r, env: c.installerEnv(e, r.Env), hide: hider(r.Values)}
	var err error
	if r.download != "" {
		err = run.download(ctx)
	} else {
		err = c.install(ctx, run)
	}
	if err != nil {
		return err
	}
	size := cachedir.Size(e.path("env"))
	if size > c.cfg.MaxBytes {
		return fmt.Errorf("%w: the environment has %s, and spark.firesteel.worker.python.maxSize is %s", ErrInstall,
			units.Bytes(size), units.Bytes(c.cfg.MaxBytes))
	}
	c.cfg.Log.Info("Python environment built", "dir", e.path("env"), "owner", r.Owner, "bytes", size,
		"took", time.Since(began).Round(time.Millisecond))
	if err := e.complete(size); err != nil || !r.resolved {
		return err
	}
	return atomicfile.Write(e.path("lines"), []byte(strings.Join(r.fingerprints(), "\n")), 0o600)
}

// install creates a virtual environment, and installs the requirements in it.
func (c *Cache) install(ctx context.Context, run *runner) error {
	e, r := run.entry, run.request
	installer, install, err := c.installCommand(e, r.Env)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrInstall, err)
	}
	if r.resolved {
		install = append(install, "--no-deps")
	}
	fmt.Fprintf(r.Output, "Installing Python requirements with %s into %s\n", installer, e.path("env"))
	run.reportWithheld()
	seed, requirements, unlock := c.lockSeed(r)
	err = run.run(ctx, r.Python, "-I", "-c", createScript, e.path("env"), installer, seed)
	unlock()
	if err != nil {
		return fmt.Errorf("%w: create a virtual environment with %s: %w", ErrInstall, r.Python, err)
	}
	if requirements == "" {
		return nil
	}
	if seed != "" { // uv would check every module of the seed again
		install = slices.DeleteFunc(install, func(arg string) bool { return arg == "--compile-bytecode" })
	}
	runInstaller := func(requirements, netrc string, options ...string) error {
		run := *run
		run.env = maps.Clone(run.env) // the requirements add to it
		skipped, err := run.writeRequirements(ctx, requirements, netrc)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrInstall, err)
		}
		if err := run.run(ctx, slices.Concat(install, options)...); err != nil {
			return fmt.Errorf("%w: %s: %w%s", ErrInstall, installer, err, indexHint(err))
		}
		return e.recordSkipped(r, skipped)
	}
	if r.isLocked() {
		return run.installLocked(ctx, requirements, runInstaller)
	}
	return runInstaller(requirements, "")
}

// create makes the entry's empty directories.
func (e entry) create(r *Request) error {
	if err := e.clear(); err != nil {
		return err
	}
	if err := errors.Join(os.Mkdir(string(e), 0o711), os.Mkdir(e.path("uses"), 0o700),
		os.Mkdir(e.path("env"), 0o700), os.Mkdir(e.path("tmp"), 0o700)); err != nil {
		return err
	}
	if err := errors.Join(r.Account.Give(e.path("env")), r.Account.Give(e.path("tmp"))); err != nil {
		return err
	}
	return e.writeFiles(r, searchStops)
}

// writeFiles writes files into the installer's working directory, as its account.
func (e entry) writeFiles(r *Request, files map[string]string) error {
	return r.Account.Do(func() (err error) {
		for name, text := range files {
			err = errors.Join(err, os.WriteFile(e.path("tmp", name), []byte(text), 0o600))
		}
		return err
	})
}

// indexHint returns advice for an error that the user's own installation would not have had.
func indexHint(err error) string {
	if strings.Contains(err.Error(), "Unauthorized") {
		return "\nThe logins in your .netrc and keyrings are not sent. Use ${NAME} in the URLs of requirements.txt, " +
			"or UV_INDEX_NAME_USERNAME and UV_INDEX_NAME_PASSWORD for an index of pyproject.toml."
	}
	if !strings.Contains(err.Error(), "--index-strategy") {
		return ""
	}
	return "\nUnlike pip, uv takes a package only from the first index that has it. Use a direct URL for the " +
		"package, or set UV_INDEX_STRATEGY=unsafe-best-match on the workers."
}

// installCommand returns the installer's name and command. Its own cache is off, because the size limit
// would not cover it. pip is told to ignore the packages that the environment inherits from the
// worker, as uv does: they can change after the build.
func (c *Cache) installCommand(e entry, env config.Env) (installer string, args []string, err error) {
	if c.cfg.Installer != "pip" {
		uv, err := machine.LookPath(env, "uv")
		if err == nil {
			return "uv", []string{uv, "pip", "install", "--python", e.python(), "--no-cache", "--compile-bytecode",
				"-r", requirementsFile}, nil
		}
		if c.cfg.Installer == "uv" {
			return "", nil, fmt.Errorf("spark.firesteel.worker.python.installer is uv: %w", err)
		}
	}
	return "pip", []string{e.python(), "-c", pipScript, "install", "--no-cache-dir", "--no-input",
		"--ignore-installed", "--disable-pip-version-check", "--no-warn-script-location", "--no-warn-conflicts",
		"--log", pipLogFile, "-r", requirementsFile}, nil
}

// complete marks the entry as built once its files are durable.
func (e entry) complete(size int64) error {
	if err := os.RemoveAll(e.path("tmp")); err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(string(e)))
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := unix.Syncfs(int(dir.Fd())); err != nil {
		return fmt.Errorf("sync %s: %w", e, err)
	}
	return os.WriteFile(e.path("complete"), []byte(strconv.FormatInt(size, 10)), 0o600)
}
