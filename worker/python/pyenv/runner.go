package pyenv

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/lib/subprocess"
	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/worker/process/helper"
)

//go:embed read.py
var readScript string

// installerVariable matches the worker's variables that an installer gets: those that configure it,
// the network and compilers. PYTHONPATH is not among them, because pip would use the packages there.
var installerVariable = regexp.MustCompile(`^(PATH|HOME|USER|LOGNAME|LANG|TZ|NETRC|SSH_AUTH_SOCK|PYTHONHOME|` +
	`(?i:(https?|all|no)_proxy)|(REQUESTS|CURL)_CA_BUNDLE|XDG_CONFIG_(HOME|DIRS)|(JAVA|CUDA|CARGO|RUSTUP)_HOME|` +
	`CC|CXX|FC|(C|CPP|CXX|F|LD|MAKE)FLAGS|CPATH|(LD_LIBRARY|LIBRARY|PKG_CONFIG|C_INCLUDE|CPLUS_INCLUDE)_PATH|` +
	`GIT_(SSH|ASKPASS|EXEC_PATH|TERMINAL_PROMPT|CONFIG_(GLOBAL|SYSTEM|NOSYSTEM|COUNT|(KEY|VALUE)_\d+))|` +
	`PYTHON_KEYRING_BACKEND|(CONDA|MAMBA)(RC|_CHANNEL_ALIAS|_SSL_VERIFY)|` +
	`(LC|PIP|UV|SSL|CMAKE|PYENV|GIT_SSH|GIT_SSL|GIT_PROXY)_\w+)$`)

// installerEnv returns the environment of the processes that build an entry.
func (c *Cache) installerEnv(e entry, worker config.Env) config.Env {
	additional := config.SplitList(c.cfg.InstallerEnv)
	env := config.Env{}
	maps.Copy(env, worker)
	maps.DeleteFunc(env, func(name, _ string) bool {
		return !installerVariable.MatchString(name) && !slices.Contains(additional, name)
	})
	if home, err := os.Stat(env["HOME"]); err == nil && trusted.WorldWritable(home) {
		c.cfg.Log.Warn("installer configuration in a world-writable home directory is ignored", "dir", env["HOME"])
		env["HOME"] = e.path("tmp")
	}
	// A secret that is wrapped across lines would not be recognized in the output.
	maps.Copy(env, config.Env{"TMPDIR": e.path("tmp"), "PYTHONUNBUFFERED": "1", "UV_NO_WRAP": "1", "COLUMNS": "10000"})
	return env
}

// runner runs the processes that build an entry, as the request's account.
type runner struct {
	entry   entry
	request *Request
	env     config.Env
	hide    func(string) string // removes secrets from their output
}

// reportWithheld names the worker's variables that the installer does not get. The application inherits
// them, so the names are no secret to its owner.
func (r *runner) reportWithheld() {
	withheld := slices.DeleteFunc(slices.Sorted(maps.Keys(r.request.Env)), func(name string) bool {
		_, passed := r.env[name]
		return passed
	})
	if len(withheld) > 0 {
		fmt.Fprintf(r.request.Output, "Worker variables not passed to the installer: %s. If it needs any, list them "+
			"in spark.firesteel.worker.python.installerEnv on the workers.\n", strings.Join(withheld, ", "))
	}
}

// run runs a command, and copies its output to the request's.
func (r *runner) run(ctx context.Context, args ...string) error {
	out := &hidingWriter{to: r.request.Output, hide: r.hide}
	defer out.flush()
	return r.runTo(ctx, out, args...)
}

func (r *runner) runTo(ctx context.Context, out io.Writer, args ...string) error {
	cmd := &exec.Cmd{Path: args[0], Args: args, Env: r.env.List(), Dir: r.entry.path("tmp")}
	err := helper.Run(ctx, r.request.Start, cmd, out)
	if exit, ok := errors.AsType[*helper.ExitError](err); ok {
		r.addSkippedIndex(exit)
		exit.Tail = r.hide(exit.Tail)
	}
	return classify(err)
}

// writeRequirements writes the installer's input files, and returns the requirements that they omit.
func (r *runner) writeRequirements(ctx context.Context, requirements, netrc string) (skipped []string, err error) {
	resolved, err := driverspec.ResolveRequirements(requirements, r.request.Values,
		func(place string) ([]byte, error) { return r.read(ctx, place) })
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	lines, skipped := withoutPySpark(resolved.Requirements, r.entry.path("tmp"), files)
	lines, credentials := withoutCredentials(lines)
	if index := driverspec.IndexURL(lines); index != "" {
		r.env["UV_DEFAULT_INDEX"] = index
		delete(r.env, "UV_INDEX_URL")
	}
	r.configureGit(ctx, credentials.git)
	if netrc = credentials.netrc + netrc; netrc != "" {
		own, _ := r.read(ctx, cmp.Or(r.env["NETRC"], filepath.Join(r.env["HOME"], ".netrc"))) // usually missing
		files["netrc"], r.env["NETRC"] = string(own)+"\n"+netrc, r.entry.path("tmp", "netrc")
	}
	files[requirementsFile] = strings.Join(lines, "\n") + "\n"
	if !strings.Contains(files[requirementsFile], "--hash") { // hashes pin the versions, and pip would want more
		resolved.Constraints = append(resolved.Constraints, r.request.pins.constraints()...)
	}
	if len(resolved.Constraints) > 0 {
		files[constraintsFile] = strings.Join(resolved.Constraints, "\n") + "\n"
		files[requirementsFile] += "-c " + constraintsFile + "\n"
	}
	for i := range skipped {
		skipped[i] = r.hide(skipped[i])
	}
	return skipped, r.entry.writeFiles(r.request, files)
}

// configureGit passes the credentials of repositories to the installer's git. A user name without a password
// is sent as a token, unless the repository can be read only if it is not: it is then an account, of which
// the worker may have the password, or the repository is public.
func (r *runner) configureGit(ctx context.Context, logins []gitLogin) {
	var settings []string
	for _, login := range logins {
		chosen := login.asHeader()
		if login.password == "" && !r.canRead(ctx, login.repository, chosen) &&
			r.canRead(ctx, login.repository, login.asAccount()) {
			chosen = login.asAccount()
		}
		settings = append(settings, chosen...)
	}
	if len(settings) > 0 {
		r.env[gitVariable] = gitParameters(settings)
	}
}

// canRead reports whether git can read a repository with the given settings.
func (r *runner) canRead(ctx context.Context, repository string, settings []string) bool {
	probe := *r
	probe.env = maps.Clone(r.env)
	probe.env[gitVariable] = gitParameters(settings)
	git, err := machine.LookPath(r.env, "git")
	return err == nil && probe.runTo(ctx, nil, git, "ls-remote", repository, "HEAD") == nil
}

// trustedHost matches the option of a requirements file that turns off certificate checks for a host.
var trustedHost = regexp.MustCompile(`(?m)^(?:-[^#\n]*\s)?\s*--trusted-host[= \t]+(\S+)`)

// read returns an included file. A process of the account reads it, so that a requirement reaches only
// the files and hosts that its application can.
func (r *runner) read(ctx context.Context, place string) ([]byte, error) {
	const placeFile = "included-place"
	for _, option := range trustedHost.FindAllStringSubmatch(r.request.Requirements, -1) {
		place += "\n" + option[1]
	}
	if err := r.entry.writeFiles(r.request, map[string]string{placeFile: place}); err != nil {
		return nil, err
	}
	out := &subprocess.Output{Limit: 3 * driverspec.MaxIncludedRequirements, Head: true}
	if err := r.runTo(ctx, out, r.request.Python, "-I", "-c", readScript, placeFile,
		strconv.Itoa(driverspec.MaxIncludedRequirements)); err != nil {
		return nil, err
	}
	_, content, ok := strings.Cut(out.String(), "\ncontent:")
	if !ok {
		return nil, errors.New("no output from " + r.request.Python)
	}
	content, _, _ = strings.Cut(content, "\n")
	return hex.DecodeString(content)
}
