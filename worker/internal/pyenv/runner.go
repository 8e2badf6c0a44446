package pyenv

import (
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"encoding/hex"
	"errors"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/internal/driverspec"
	"github.com/firesteel/firesteel/internal/util/trusted"
	"github.com/firesteel/firesteel/worker/internal/helper"
)

//go:embed read.py
var readScript string

// installerVariable matches the worker's variables that an installer gets: those that configure it,
// the network and compilers. PYTHONPATH is not among them, because pip would use the packages there.
var installerVariable = regexp.MustCompile(`^(PATH|HOME|USER|LOGNAME|LANG|TZ|NETRC|SSH_AUTH_SOCK|PYTHONHOME|` +
	`(?i:(https?|all|no)_proxy)|(REQUESTS|CURL)_CA_BUNDLE|XDG_CONFIG_(HOME|DIRS)|(JAVA|CUDA|CARGO|RUSTUP)_HOME|` +
	`CC|CXX|FC|(C|CPP|CXX|F|LD|MAKE)FLAGS|CPATH|(LD_LIBRARY|LIBRARY|PKG_CONFIG|C_INCLUDE|CPLUS_INCLUDE)_PATH|` +
	`GIT_(SSH|SSH_COMMAND|ASKPASS|SSL_CAINFO|CONFIG_GLOBAL|CONFIG_SYSTEM)|(LC|PIP|UV|SSL|CMAKE|PYENV)_\w+)$`)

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
		exit.Tail = r.hide(exit.Tail)
	}
	return err
}

// writeRequirements writes the installer's input files, and returns the requirements that they omit.
func (r *runner) writeRequirements(ctx context.Context) (skipped []string, err error) {
	resolved, err := driverspec.ResolveRequirements(r.request.Requirements, r.request.Values,
		func(place string) ([]byte, error) { return r.read(ctx, place) })
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	lines, skipped := withoutPySpark(resolved.Requirements, r.entry.path("tmp"), files)
	lines, credentials := withoutCredentials(lines)
	if len(credentials.git) > 0 {
		r.env["GIT_CONFIG_PARAMETERS"] = credentials.gitParameters()
	}
	if credentials.netrc != "" {
		own, _ := r.read(ctx, cmp.Or(r.env["NETRC"], filepath.Join(r.env["HOME"], ".netrc"))) // usually missing
		files["netrc"], r.env["NETRC"] = string(own)+"\n"+credentials.netrc, r.entry.path("tmp", "netrc")
	}
	files[requirementsFile] = strings.Join(lines, "\n") + "\n"
	if len(resolved.Constraints) > 0 {
		files[constraintsFile] = strings.Join(resolved.Constraints, "\n") + "\n"
		files[requirementsFile] += "-c " + constraintsFile + "\n"
	}
	for i := range skipped {
		skipped[i] = r.hide(skipped[i])
	}
	return skipped, r.entry.writeFiles(r.request, files)
}

// read returns an included file. A process of the account reads it, so that a requirement reaches only
// the files and hosts that its application can.
func (r *runner) read(ctx context.Context, place string) ([]byte, error) {
	const placeFile = "included-place"
	if err := r.entry.writeFiles(r.request, map[string]string{placeFile: place}); err != nil {
		return nil, err
	}
	out := &boundedBuffer{max: 3 * driverspec.MaxIncludedRequirements}
	if err := r.runTo(ctx, out, r.request.Python, "-I", "-c", readScript, placeFile,
		strconv.Itoa(driverspec.MaxIncludedRequirements)); err != nil {
		return nil, err
	}
	_, content, ok := bytes.Cut(out.data, []byte("\ncontent:"))
	if !ok {
		return nil, errors.New("no output from " + r.request.Python)
	}
	content, _, _ = bytes.Cut(content, []byte("\n"))
	return hex.AppendDecode(nil, content)
}

// boundedBuffer retains the beginning of what is written to it.
type boundedBuffer struct {
	data []byte
	max  int
}

func (b *boundedBuffer) Write(p []byte) (int, error) {
	b.data = append(b.data, p[:min(len(p), b.max-len(b.data))]...)
	return len(p), nil
}
