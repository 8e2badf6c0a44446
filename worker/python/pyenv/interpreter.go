package pyenv

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/lib/subprocess"
	"github.com/firesteel/firesteel/worker/process/helper"
)

//go:embed probe_interpreter.py
var probeScript string

const probeTimeout = time.Minute

var (
	sparkRequirements = strings.Join(driverspec.SparkPackages, "\n")

	minorVersion = regexp.MustCompile(`^3\.\d{1,3}$`)
	probeResult  = regexp.MustCompile(`(?m)^probe: (\S+) ?(.*)$`)
)

// interpreter is the base of an environment.
type interpreter struct {
	path    string // "" if the process keeps one that the worker cannot examine
	version string // minor
	// missing has the requirements that add the packages of Spark; "" if it has them all.
	missing string
	// matched is set if it was chosen for its version, in place of the process's own.
	matched bool
}

// interpreterFor returns the user's choice, else the process's own interpreter if its version suits, else another
// installed one, else a downloaded one.
func (c *Cache) interpreterFor(ctx context.Context, r Request, need Need) (interpreter, error) {
	if need.Version != "" && !minorVersion.MatchString(need.Version) {
		return interpreter{}, fmt.Errorf("%w: invalid %s %.20q: use a minor version, such as 3.13", ErrInstall,
			appconf.PythonVersionKey, need.Version)
	}
	name := cmp.Or(need.Interpreter, need.Default)
	if strings.Contains(name, "/") && !filepath.IsAbs(name) { // in an archive
		if need.Requirements == "" {
			return interpreter{}, nil
		}
		return interpreter{}, fmt.Errorf("%w: requirements cannot be combined with the relative interpreter path %s; "+
			"set PYSPARK_PYTHON to an interpreter that is installed on the workers", ErrInstall, name)
	}
	path, err := r.lookPath(name, need.Path)
	own := interpreter{path: path}
	anyVersion := need.Interpreter != "" || need.Version == ""
	if err != nil && anyVersion {
		return own, fmt.Errorf("%w: Python not found on the worker: %w", ErrInstall, err)
	}
	needsProbe := need.ForConnect || !anyVersion
	if err == nil && needsProbe {
		if own, err = r.probe(ctx, path); err != nil { // nothing shows that it is unsuitable
			fmt.Fprintf(r.Output, "Version of %s not checked: %v\n", path, err)
			return own, ctx.Err()
		}
	}
	if anyVersion || own.version == need.Version {
		return own, nil
	}
	return c.matchVersion(ctx, r, need)
}

func (c *Cache) matchVersion(ctx context.Context, r Request, need Need) (found interpreter, err error) {
	hasPythonPath := r.Env.Get("PYTHONPATH") != ""
	r.Env = maps.Clone(r.Env)
	delete(r.Env, "PYTHONPATH") // its packages are those of another version
	if path, err := r.lookPath("python"+need.Version, need.Path); err == nil {
		found, _ = r.probe(ctx, path) // it fails for a shim of pyenv whose version is not selected
	}
	installed := found.version == need.Version
	needsDownload := !installed || found.missing != ""
	if needsDownload && !c.cfg.Downloads && !need.VersionRequested {
		return found, fmt.Errorf("%w: the client has Python %s, which the worker lacks, or has without the packages "+
			"of PySpark. To download what is missing, set %s=%[2]s in the session, or "+
			"spark.firesteel.worker.python.downloads=true on the workers; or select an interpreter with %[4]s",
			ErrInstall, need.Version, appconf.PythonVersionKey, appconf.PysparkPythonKey)
	}
	if !installed {
		r.download = need.Version
		dir, err := c.Ensure(ctx, &r)
		if err != nil {
			return found, err
		}
		found = interpreter{version: need.Version}
		if found.path, err = filepath.EvalSymlinks(filepath.Join(dir, "bin", "python3")); err != nil {
			return found, fmt.Errorf("%w: %w", ErrInstall, err)
		}
	}
	if !installed || hasPythonPath { // only the packages of an environment can precede that path
		found.missing = sparkRequirements
	}
	found.matched = true
	return found, nil
}

// lookPath returns the absolute path of a program that the request's account can find.
func (r *Request) lookPath(name, dirs string) (path string, err error) {
	err = r.Account.Do(func() error {
		path, err = machine.LookPath(config.Env{"PATH": dirs}, name)
		return err
	})
	return path, err
}

// probe runs an interpreter. The result has its path even after an error.
func (r *Request) probe(ctx context.Context, path string) (interpreter, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	out := &subprocess.Output{Limit: 16 << 10}
	err := helper.Run(ctx, r.Start, &exec.Cmd{Path: path, Env: r.Env.List(), Dir: "/",
		Args: append([]string{path, "-c", probeScript}, driverspec.SparkPackages...)}, out)
	m := probeResult.FindStringSubmatch(out.String())
	if err != nil || m == nil {
		return interpreter{path: path}, cmp.Or(err, errors.New("unexpected output"))
	}
	return interpreter{path: path, version: m[1], missing: strings.ReplaceAll(m[2], " ", "\n")}, nil
}

// download installs an interpreter below the entry's env, and links env/bin to its programs. It prefers micromamba,
// whose channels a site can mirror like a package index.
func (r *runner) download(ctx context.Context) error {
	version, e := r.request.download, r.entry
	var command []string
	if micromamba, err := machine.LookPath(r.env, "micromamba"); err == nil {
		r.env["MAMBA_ROOT_PREFIX"], r.env["CONDA_PKGS_DIRS"] = e.path("tmp", "mamba"), e.path("tmp", "packages")
		r.env["XDG_CACHE_HOME"] = e.path("tmp")
		r.replaceReadOnlyHome()
		// With --quiet, it would not print its errors either.
		command = []string{micromamba, "create", "--yes", "--prefix", e.path("env", "python"),
			"--override-channels", "--channel", "conda-forge", "python=" + version}
	} else if uv, err := machine.LookPath(r.env, "uv"); err == nil {
		command = []string{uv, "python", "install", "--no-cache", "--no-bin", "--install-dir", e.path("env"), version}
	} else {
		return fmt.Errorf("%w: Python %s not found on the worker: install python%[2]s, uv or micromamba there, or "+
			"select an interpreter with %s", ErrInstall, version, appconf.PysparkPythonKey)
	}
	tool := filepath.Base(command[0])
	fmt.Fprintf(r.request.Output, "Downloading Python %s with %s\n", version, tool)
	if err := r.run(ctx, command...); err != nil {
		return fmt.Errorf("%w: python%s is not on the worker's PATH, and %s cannot download it: %w", ErrInstall,
			version, tool, err)
	}
	return r.request.Account.Do(func() error {
		found, _ := fs.Glob(os.DirFS(e.path("env")), "*/bin/python3") // the pattern is valid
		if len(found) == 0 {
			return fmt.Errorf("%w: %s has installed no python3", ErrInstall, tool)
		}
		return os.Symlink(filepath.Dir(found[0]), e.path("env", "bin"))
	})
}

// replaceReadOnlyHome gives micromamba a home directory in which it can record its environments.
func (r *runner) replaceReadOnlyHome() {
	home := cmp.Or(r.env["HOME"], os.DevNull)
	if r.request.Account.Do(func() error { return os.MkdirAll(filepath.Join(home, ".conda"), 0o700) }) == nil {
		return
	}
	r.env["HOME"] = r.entry.path("tmp")
	settings := filepath.Join(home, ".condarc")
	if _, err := os.Stat(settings); err == nil && r.env["CONDARC"] == "" {
		r.env["CONDARC"] = settings
	}
}
