package pyenv

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/internal/util/units"
	"github.com/firesteel/firesteel/worker/internal/cachedir"
	"github.com/firesteel/firesteel/worker/internal/helper"
	"golang.org/x/sys/unix"
)

//go:embed create.py
var createScript string

// requirementsFile appears in the installer's errors. Its line numbers are not those of the user's file.
const requirementsFile = "merged-requirements.txt"

// build builds an entry. The caller holds its lock, and removes it after an error.
func (c *Cache) build(ctx context.Context, e entry, r *Request) error {
	began := time.Now()
	if err := e.create(r); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, c.cfg.Timeout, fmt.Errorf(
		"timed out after %s (spark.firesteel.worker.python.installTimeout)", c.cfg.Timeout))
	defer cancel()
	installer, install, err := c.installCommand(e, r.Env)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrInstall, err)
	}
	fmt.Fprintf(r.Output, "Installing Python requirements with %s into %s\n", installer, e.path("env"))
	if err := e.run(ctx, r, r.Python, "-I", "-c", createScript, e.path("env"), installer); err != nil {
		return fmt.Errorf("%w: create a virtual environment with %s: %w", ErrInstall, r.Python, err)
	}
	if err := e.run(ctx, r, install...); err != nil {
		return fmt.Errorf("%w: %s: %w", ErrInstall, installer, err)
	}
	size := cachedir.Size(e.path("env"))
	if size > c.cfg.MaxBytes {
		return fmt.Errorf("%w: the environment has %s, and spark.firesteel.worker.python.maxSize is %s", ErrInstall,
			units.Bytes(size), units.Bytes(c.cfg.MaxBytes))
	}
	c.cfg.Log.Info("Python environment built", "dir", e.path("env"), "owner", r.Owner, "bytes", size,
		"took", time.Since(began).Round(time.Millisecond))
	return e.complete(size)
}

// create makes the entry's empty directories, and writes the requirements file.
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
	return r.Account.Do(func() error {
		return os.WriteFile(e.path("tmp", requirementsFile), []byte(r.Requirements+"\n"), 0o600)
	})
}

// installCommand returns the installer's name and command. Its own cache is off, because the size limit
// would not cover it.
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
	return "pip", []string{e.python(), "-m", "pip", "install", "--no-cache-dir", "--no-input",
		"--disable-pip-version-check", "--no-warn-script-location", "-r", requirementsFile}, nil
}

func (e entry) run(ctx context.Context, r *Request, args ...string) error {
	env := maps.Clone(r.Env)
	env["TMPDIR"], env["PYTHONUNBUFFERED"] = e.path("tmp"), "1"
	delete(env, "PYTHONPATH") // pip would not install what it finds there
	return helper.Run(ctx, r.Start, &exec.Cmd{Path: args[0], Args: args, Env: env.List(), Dir: e.path("tmp")}, r.Output)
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
