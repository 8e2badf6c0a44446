package faststart

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/jvm/classdata"
	"github.com/firesteel/firesteel/spark/releases"
)

const submitClass = "org.apache.spark.deploy.SparkSubmit"

// Main runs a subcommand and returns its exit code. "launch PID" reads the command line that the process
// PID is about to execute, and writes the one to execute instead. Each word ends with a NUL.
func Main(ctx context.Context, args []string) int {
	var err error
	switch {
	case len(args) == 2 && args[0] == "launch":
		err = launch(args[1])
	case len(args) == 2 && args[0] == "build":
		err = runBuild(ctx, args[1])
	default:
		err = errors.New("unknown arguments; run clusterctl env again")
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "clusterctl: starting without a class data archive: %v\n", err)
		return 1
	}
	return 0
}

func launch(pid string) error {
	if text := os.Getenv(config.ClassDataVariable); text != "" {
		if enabled, err := strconv.ParseBool(text); err != nil {
			return fmt.Errorf("%s is %q, and must be true or false", config.ClassDataVariable, text)
		} else if !enabled {
			return nil
		}
	}
	input, err := io.ReadAll(os.Stdin)
	if err != nil {
		return err
	}
	d, err := parseDriver(strings.Split(strings.TrimSuffix(string(input), "\x00"), "\x00"))
	if d == nil {
		return err
	}
	dir, err := cacheDir()
	if err != nil {
		return err
	}
	archive, err := newCache(dir, d.home, nil).Options(d.jvm)
	if classdata.NeedsBuild(err) && !d.startsApplication() {
		return nil
	} else if classdata.NeedsBuild(err) {
		b := build{Dir: dir, Home: d.home, LargeHeap: d.jvm.LargeHeap()}
		b.Driver, _ = strconv.Atoi(pid) // without it, the build starts at once
		return fmt.Errorf("%w; %s; %s=false turns archives off", err, b.request(), config.ClassDataVariable)
	}
	if err != nil {
		return err
	}
	_, err = io.WriteString(os.Stdout, strings.Join(d.with(archive), "\x00")+"\x00")
	return err
}

func newCache(dir string, home classdata.Home, run classdata.Runner) *classdata.Cache {
	return classdata.New(classdata.Config{Enabled: true, Dir: dir, MaxBytes: maxBytes, Homes: []classdata.Home{home},
		Run: run, Log: slog.New(slog.DiscardHandler)})
}

// driver is a command line of Spark's launcher that starts SparkSubmit.
type driver struct {
	words           []string
	java, classPath int      // indexes in words
	rest            []string // the class path entries after Spark's jars
	home            classdata.Home
	jvm             classdata.JVM
}

// startsApplication reports whether the command may run a driver on this host. It does not tell Spark's
// options from the application's: a mistake only defers a build.
func (d *driver) startsApplication() bool {
	line := " " + strings.Join(d.words, " ") + " "
	return !slices.ContainsFunc([]string{" --version ", " --help ", " --status ", " --kill ",
		" --deploy-mode cluster "},
		func(option string) bool { return strings.Contains(line, option) })
}

// parseDriver parses "[env NAME=VALUE...] JAVA OPTION... -cp PATH OPTION... CLASS ARGUMENT...". It returns
// nil without an error for a command line that starts another program.
func parseDriver(words []string) (*driver, error) {
	d, env := &driver{words: words}, config.EnvOf(os.Environ())
	if words[0] == "env" {
		for d.java = 1; d.java < len(words) && strings.Contains(words[d.java], "="); d.java++ {
			name, value, _ := strings.Cut(words[d.java], "=")
			env[name] = value
		}
	}
	main := slices.Index(words, submitClass)
	if main < d.java || filepath.Base(words[d.java]) != "java" {
		return nil, nil
	}
	if d.classPath = slices.Index(words[:main], "-cp") + 1; d.classPath <= d.java+1 || d.classPath == main {
		return nil, errors.New("the driver's command line has no class path")
	}
	java, err := exec.LookPath(words[d.java])
	if err == nil {
		java, err = filepath.Abs(java)
	}
	if err != nil {
		return nil, err
	}
	entries := strings.Split(words[d.classPath], ":")
	dir, begin, end, err := findJars(entries, env.Get("SPARK_HOME"))
	if err != nil {
		return nil, err
	}
	d.rest = entries[end:]
	d.home = classdata.Home{Dir: dir, Java: java, Jars: entries[begin:end]}
	d.jvm = classdata.JVM{Home: dir, Java: java, Cores: runtime.NumCPU(), Front: entries[:begin], Jars: d.home.Jars,
		Options: slices.Concat(words[d.java+1:d.classPath-1], words[d.classPath+1:main]), Env: env}
	return d, nil
}

// findJars returns the range of class path entries that has the jars of a Spark home, and the home's path as
// the launcher has spelled it.
func findJars(entries []string, home string) (dir string, begin, end int, err error) {
	want, err := os.Stat(filepath.Join(home, "jars"))
	if err != nil {
		return "", 0, 0, err
	}
	begin = slices.IndexFunc(entries, func(entry string) bool {
		jars, ok := strings.CutSuffix(entry, "/jars/*")
		if !ok || !filepath.IsAbs(entry) {
			return false
		}
		info, err := os.Stat(jars + "/jars")
		return err == nil && os.SameFile(info, want)
	})
	if begin < 0 {
		return "", 0, 0, fmt.Errorf("the class path does not have %s/jars/*", home)
	}
	dir, end = strings.TrimSuffix(entries[begin], "/jars/*"), begin+1
	jars, err := releases.FindJars(dir + "/jars")
	if err != nil || strings.HasPrefix(jars.Version, "3.") {
		return dir, begin, end, err
	}
	// Later launchers put the slf4j API first. An archive without it would replace the usual one.
	if begin == 0 || !strings.HasPrefix(entries[begin-1], dir+"/jars/slf4j-api-") {
		return "", 0, 0, errors.New("the application's class path reorders Spark's jars")
	}
	return dir, begin - 1, end, nil
}

// with returns the command line with the options of an archive, and the class path that it requires.
func (d *driver) with(archive []string) []string {
	words := slices.Clone(d.words)
	words[d.classPath] = strings.Join(slices.Concat(d.jvm.Jars, d.jvm.Front, d.rest), ":")
	return slices.Insert(words, d.java+1, archive...)
}
