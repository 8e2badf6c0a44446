package launch

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/worker/installation"
)

var (
	// ErrBadHome is returned for a Spark home that cannot be used.
	ErrBadHome = errors.New("Spark home cannot be used") //nolint:staticcheck // a name
	// ErrNoHome is returned if no Spark home of this worker fits an application.
	ErrNoHome = errors.New("no compatible Spark home on this worker")
)

// SparkHomes are the Spark installations of a worker. It runs executors of several Spark releases:
// the application's release selects the home.
type SparkHomes struct {
	list    []releases.Home   // at the start; an unusable home has only Dir
	watched *installation.Set // nil before Watch
}

// NewSparkHomes inspects the directories. Without any, the worker runs native programs only. The error
// has one line for each that cannot be used. The result is valid even then, and lists such a home once Watch
// has seen its repair.
func NewSparkHomes(dirs []string) (*SparkHomes, error) {
	var h SparkHomes
	var errs []error
	for _, dir := range dirs {
		home, err := inspect(dir)
		if err != nil {
			errs = append(errs, err)
			home.Dir, _ = filepath.Abs(dir) // inspect has reported the error
		}
		if !slices.ContainsFunc(h.list, func(o releases.Home) bool { return o.Dir == home.Dir }) {
			h.list = append(h.list, home)
		}
	}
	return &h, errors.Join(errs...)
}

// inspect returns a home with an absolute path, because executors run in other directories.
func inspect(dir string) (releases.Home, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return releases.Home{}, fmt.Errorf("%w: %s: %w", ErrBadHome, dir, err)
	}
	if _, err := os.ReadDir(filepath.Join(abs, "jars")); errors.Is(err, fs.ErrPermission) {
		return releases.Home{}, fmt.Errorf("%w: the user of this worker may not read it: %w", ErrBadHome, err)
	}
	if !isDir(filepath.Join(abs, "jars")) {
		return releases.Home{}, fmt.Errorf("%w: %s has no jars directory; give the directory that holds bin and "+
			"jars (for pyspark its package directory)", ErrBadHome, abs)
	}
	home, err := releases.InspectHome(abs)
	if err != nil {
		return releases.Home{}, fmt.Errorf("%w: %w", ErrBadHome, err)
	}
	return home, nil
}

// List returns all homes in the given order.
func (h *SparkHomes) List() []releases.Home {
	all := slices.Clone(h.list)
	if h.watched != nil {
		for i, in := range h.watched.List() {
			all[i] = in.Home
		}
	}
	return slices.DeleteFunc(all, func(home releases.Home) bool { return home.Version == "" })
}

// CheckJava returns an error if the processes of a home would find no Java. env is the environment of
// homes without a setup.
func (h *SparkHomes) CheckJava(env config.Env, setups map[string]config.HomeSetup) error {
	for _, home := range h.list {
		if _, err := FindJava(CommandConfig{Env: env, Homes: setups}.forHome(home.Dir).Env); err != nil {
			return fmt.Errorf("%w (for the Spark home %s)", err, home.Dir)
		}
	}
	return nil
}

// Pick returns the home for an application. Its error lists the available homes, because it is
// shown to the application's owner.
func (h *SparkHomes) Pick(app releases.App) (releases.Home, error) {
	if home, ok := releases.Match(app, h.List()); ok {
		return home, nil
	}
	return releases.Home{}, h.noMatch(app)
}

func (h *SparkHomes) noMatch(app releases.App) error {
	var have []string
	for _, home := range h.List() {
		have = append(have, fmt.Sprintf("%s (Scala %s) in %s", home.Version, home.Scala, home.Dir))
	}
	want := app.Describe()
	if len(have) == 0 {
		have = []string{"no Spark installation"}
	}
	return fmt.Errorf("%w: the application needs %s, and this worker has %s; add that version to "+
		"--spark-home",
		ErrNoHome, want, strings.Join(have, ", "))
}

// ForShuffleService returns the configured home, or else the newest one, whose shuffle service also
// serves older executors.
func (h *SparkHomes) ForShuffleService(chosen string) (string, error) {
	if chosen != "" {
		home, err := inspect(chosen)
		return home.Dir, err
	}
	if len(h.list) == 0 {
		return "", fmt.Errorf("%w: none is configured; use --spark-home or set SPARK_HOME", ErrBadHome)
	}
	byVersion := func(a, b releases.Home) int { return releases.CompareVersions(a.Version, b.Version) }
	return slices.MaxFunc(h.list, byVersion).Dir, nil
}
