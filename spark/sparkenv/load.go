package sparkenv

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Result is the effect of a spark-env.sh.
type Result struct {
	Env Env
	// Limits are the bash commands that set the umask and the resource limits that the script has
	// changed; "" if there are none.
	Limits string
}

// loadProgram sources the file $1. It writes to descriptor 3 the commands that set the limits from
// before and after that, and then the environment, all separated by NUL. $2 is the program env.
const loadProgram = `_firesteel_env=$2
_firesteel_limits() {
	printf 'umask '; umask
	for _firesteel_l in c d e f i l m n q r s t u v x; do
		printf '\0ulimit -%s ' $_firesteel_l; ulimit -H -$_firesteel_l
		printf 'ulimit -S -%s ' $_firesteel_l; ulimit -S -$_firesteel_l
	done
	printf '\0\0'
} >&3
_firesteel_limits; set -a; . "$1" 3>&-; set +aex; _firesteel_limits; exec "$_firesteel_env" -0 >&3`

// Load runs the spark-env.sh of SPARK_CONF_DIR, else that of SPARK_HOME, else that of home, in a child
// process. Without such a file, or if SPARK_ENV_LOADED is set, the result has env itself. What the
// script prints goes to stderr.
func Load(ctx context.Context, env Env, home string) (Result, error) {
	s, err := find(env, home)
	if s == nil {
		return Result{Env: env}, err
	}
	r, err := s.run(ctx)
	if err != nil {
		return Result{}, s.failed(err)
	}
	tidy(r.Env, s.env, env)
	return r, nil
}

// OfHome returns the environment and limits for the processes of a Spark home other than the one that
// the daemon was configured from. before and daemon are the daemon's environments before and after its
// own spark-env.sh.
//
// The script in SPARK_CONF_DIR, if that was set, and then the home's own script run with SPARK_HOME set
// to home. Variables that they leave alone keep the daemon's values, except for the first home's class
// path. A script that exits is skipped with a warning, unless it may contain security settings.
func OfHome(ctx context.Context, before, daemon Env, home string) (Result, error) {
	if before[loadedVariable] != "" {
		return Result{Env: daemon}, nil
	}
	dirs := []string{filepath.Join(absolute(home), "conf")}
	if shared := before[confVariable]; shared != "" && absolute(shared) != dirs[0] {
		dirs = []string{shared, dirs[0]}
	}
	own, found := Result{Env: before}, false
	for _, dir := range dirs {
		env := maps.Clone(own.Env)
		env[homeVariable], env[confVariable] = home, dir
		delete(env, loadedVariable)
		s, err := find(env, "")
		if err != nil {
			return Result{}, err
		}
		if s == nil {
			continue
		}
		r, err := s.run(ctx)
		if err != nil && ctx.Err() == nil && securitySetting(s.text, s.text) == "" {
			WarnOnce("spark-env.sh failed and does not apply to this Spark home", "file", s.path, "home", home,
				"error", err.Error())
			continue
		}
		if err != nil {
			return Result{}, s.failed(err)
		}
		tidy(r.Env, s.env, own.Env)
		own, found = Result{Env: r.Env, Limits: own.Limits + r.Limits}, true
	}
	if !found {
		return Result{Env: daemon}, nil
	}
	for name, value := range daemon {
		if name != "SPARK_DIST_CLASSPATH" && name != confVariable && same(name, own.Env, before) {
			own.Env[name] = value
		}
	}
	return own, nil
}

// same reports whether a variable is unset in both environments, or has the same value.
func same(name string, a, b Env) bool {
	inA, setA := a[name]
	inB, setB := b[name]
	return setA == setB && inA == inB
}

func (s *script) run(ctx context.Context) (Result, error) {
	printer, err := exec.LookPath("env")
	if err != nil {
		return Result{}, err
	}
	// Not a pipe, which a background process of the script could keep open.
	out, err := memoryFile(nil)
	if err != nil {
		return Result{}, err
	}
	defer out.Close()
	path, files := s.path, []*os.File{out}
	if s.converted != nil {
		text, err := memoryFile(s.converted)
		if err != nil {
			return Result{}, err
		}
		defer text.Close()
		path, files = "/proc/self/fd/4", append(files, text)
	}
	cmd := exec.CommandContext(ctx, "bash", "-c", loadProgram, "bash", path, printer)
	cmd.Env, cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = List(s.env), os.Stderr, os.Stderr, files
	if err := cmd.Run(); err != nil {
		return Result{}, err
	}
	text, err := io.ReadAll(io.NewSectionReader(out, 0, math.MaxInt64))
	if err != nil {
		return Result{}, fmt.Errorf("read its environment: %w", err)
	}
	parts := strings.SplitN(string(text), "\x00\x00", 3)
	if len(parts) < 3 {
		return Result{}, errors.New("the script has called exit")
	}
	r := Result{Env: Parse(strings.Split(parts[2], "\x00"))}
	for command := range strings.SplitSeq(parts[1], "\x00") {
		if !strings.Contains(parts[0], command) {
			r.Limits += command
		}
	}
	return r, nil
}
