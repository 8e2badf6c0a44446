package fetch

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

// Home is the Spark home of a driver: how to run a JVM with its Hadoop libraries. Nothing in it may
// come from the submitter.
type Home struct {
	Dir string
	// Java is the java executable with its options, without a class path.
	Java []string
	// ClassPath has the home's conf directory and jars, HADOOP_CONF_DIR and so on. Entries may end in *.
	ClassPath []string
	Env       config.Env // of the JVM
	// WorkDir is a directory that the driver's account can read and only the worker can write.
	WorkDir string
	// Start starts the JVM under the driver's account. If private is set, the JVM will hold secrets of
	// the worker, and other processes of that account must not be able to inspect it. stop kills the
	// JVM if it is running, waits for it, and describes how it exited.
	Start func(cmd *exec.Cmd, private bool) (stop func() (exit string), err error)
}

type homeKey struct{}

// WithHome returns a context in which Fetch uses the Hadoop libraries of a Spark home. home is called
// only for URLs that need them, with the worker's own file permissions.
func WithHome(ctx context.Context, home func() (Home, error)) context.Context {
	return context.WithValue(ctx, homeKey{}, home)
}

// home returns the Spark home of a fetch. Without WithHome it has no jars, only the configuration
// directories of the worker's environment.
func (r *request) home(ctx context.Context) (home Home, err error) {
	if find, ok := ctx.Value(homeKey{}).(func() (Home, error)); ok {
		err = account.AsWorker(func() (err error) { home, err = find(); return err })
	} else {
		home = Home{Env: r.cfg.Env, ClassPath: confDirs(r.cfg.Env)}
	}
	if dir := home.Env.Get("HADOOP_HOME"); dir != "" {
		home.ClassPath = append(slices.Clip(home.ClassPath), filepath.Join(dir, "etc/hadoop"))
	}
	return home, err
}

func confDirs(env config.Env) []string {
	dirs := []string{env.Get("SPARK_CONF_DIR"), env.Get("HADOOP_CONF_DIR"), env.Get("YARN_CONF_DIR")}
	if home := env.Get("SPARK_HOME"); dirs[0] == "" && home != "" {
		dirs[0] = filepath.Join(home, "conf")
	}
	dirs = append(dirs, filepath.SplitList(env.Get("SPARK_DIST_CLASSPATH"))...)
	return slices.DeleteFunc(dirs, func(dir string) bool { return dir == "" })
}

var hadoopJar = regexp.MustCompile(`hadoop-(client-api|common)[^/]*\.jar$`)

// hasHadoop reports whether Hadoop's core library is on the class path.
func (h Home) hasHadoop() bool {
	return h.Start != nil && slices.ContainsFunc(h.ClassPath, func(entry string) bool {
		if filepath.Base(entry) != "*" {
			return hadoopJar.MatchString(entry)
		}
		files, _ := os.ReadDir(filepath.Dir(entry)) // Java also skips what it cannot list
		return slices.ContainsFunc(files, func(f fs.DirEntry) bool { return hadoopJar.MatchString(f.Name()) })
	})
}

// siteFile returns the first file of this name on the class path, or "". It is an error if the
// driver's account cannot read the file: Hadoop might skip it and use default servers.
func (h Home) siteFile(name string) (string, error) {
	for _, dir := range h.ClassPath {
		path := filepath.Join(dir, name)
		file, err := os.Open(path)
		if err == nil {
			return path, file.Close()
		}
		exists := func() error { _, err := os.Stat(path); return err }
		if errors.Is(err, fs.ErrPermission) && account.AsWorker(exists) == nil {
			return "", fmt.Errorf("%w: %s is not readable by the driver's account; change its permissions",
				ErrSettings, path)
		}
	}
	return "", nil
}
