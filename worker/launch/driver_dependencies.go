package launch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/internal/jars"
	"github.com/firesteel/firesteel/internal/util/redact"
	"github.com/firesteel/firesteel/internal/util/unpack"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/fetch"
)

const (
	driverWrapperClass = "org.apache.spark.deploy.worker.DriverWrapper"
	sparkSubmitClass   = "org.apache.spark.deploy.SparkSubmit"
	// mainArgument is the index of the application's main class among the arguments of DriverWrapper.
	mainArgument = 2
)

// archiveLimits bound what one archive of a driver can expand to.
var archiveLimits = unpack.Limits{Bytes: 64 << 30, Files: 2_000_000}

// withDependencies prepares a driver's archives, Python requirements and Maven packages in its directory,
// and returns the spec that uses them. It is called with the file permissions of the driver's account.
func (r *driverRun) withDependencies(spec DriverSpec, dir string) (DriverSpec, error) {
	ctx := fetch.WithHome(auth.ForUser(r.ctx, spec.Owner), func() (fetch.Home, error) { return r.fetchHome(r.prep.runAs) })
	properties := sparkProperties(spec.Command.JavaOpts)
	for _, archive := range config.SplitList(properties["spark.archives"]) {
		if err := r.unpackArchive(ctx, archive, dir, properties); err != nil {
			return spec, fmt.Errorf("failed to unpack archive %s: %w", redact.URL(archive), err)
		}
	}
	spec, err := r.withRequirements(spec, dir)
	if err != nil || strings.TrimSpace(properties["spark.jars.packages"]) == "" {
		return spec, err
	}
	return spec.withPackagesForExecutors(dir)
}

// unpackArchive unpacks URL#NAME to dir/NAME, as YARN does before it starts a driver. Spark unpacks it only
// when the SparkContext starts, and into another directory.
func (r *driverRun) unpackArchive(ctx context.Context, archive, dir string, properties map[string]string) error {
	resource, alias, _ := strings.Cut(archive, "#")
	path, local := resource, true
	if u, err := url.Parse(resource); err == nil && u.Scheme != "" {
		path, local = u.Path, u.Scheme == "file" || u.Scheme == "local"
	}
	if alias == "" && strings.ContainsAny(path, "*?[{") {
		return nil // a glob, which only Spark expands
	}
	if unescaped, err := url.PathUnescape(alias); err == nil {
		alias = unescaped
	}
	name := filepath.Clean(cmp.Or(alias, filepath.Base(path)))
	if !filepath.IsLocal(name) || name == "." || name == "stdout" || name == "stderr" {
		return fmt.Errorf("invalid directory name %q; choose another after the #", name)
	}
	dest := filepath.Join(dir, name)
	if info, err := os.Lstat(dest); err == nil {
		if info.IsDir() || alias == "" {
			return nil // unpacked before the worker's agent restarted, or the archive is the application's jar
		}
		return fmt.Errorf("the driver's directory already has a file %q; choose another name after the #", name)
	}
	staging := filepath.Join(dir, ".firesteel-archive")
	if err := errors.Join(os.RemoveAll(staging), os.MkdirAll(filepath.Join(staging, "fetched"), 0o700)); err != nil {
		return err
	}
	defer os.RemoveAll(staging) // otherwise it is deleted with the driver's directory
	var err error
	if !local {
		path, err = r.cfg.Fetch(ctx, resource, filepath.Join(staging, "fetched"), properties)
	} else if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	if err != nil {
		return err
	}
	unpacked := filepath.Join(staging, "unpacked")
	if err := unpack.File(ctx, path, unpacked, archiveLimits); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(dest), 0o755); err != nil {
		return err
	}
	return os.Rename(unpacked, dest)
}

// withPackagesForExecutors returns the spec of a Java or Scala driver that sends the jars of
// spark.jars.packages to its executors. SparkSubmit does that by itself.
func (s DriverSpec) withPackagesForExecutors(dir string) (DriverSpec, error) {
	c := &s.Command
	if c.MainClass != driverWrapperClass || len(c.Arguments) <= mainArgument || runsSparkSubmit(c) {
		return s, nil
	}
	jar := filepath.Join(dir, ".firesteel-packages.jar")
	if err := os.WriteFile(jar, jars.Packages.Bytes(), 0o600); err != nil {
		return s, fmt.Errorf("write the launcher for spark.jars.packages: %w", err)
	}
	c.ClassPath = append(slices.Clone(c.ClassPath), jar)
	c.Arguments = slices.Insert(slices.Clone(c.Arguments), mainArgument, jars.Packages.Class,
		c.Arguments[mainArgument-1])
	return s, nil
}

// runsSparkSubmit reports whether a driver is a spark-submit in client mode, as for Python and R.
func runsSparkSubmit(c *messages.Command) bool {
	return len(c.Arguments) > mainArgument && c.Arguments[mainArgument] == sparkSubmitClass
}

// setProperty sets a Spark property of a driver, also among the arguments of its spark-submit.
func setProperty(c *messages.Command, key, value string) {
	setting := key + "=" + value
	c.JavaOpts = append(slices.DeleteFunc(slices.Clone(c.JavaOpts), func(option string) bool {
		return strings.HasPrefix(option, "-D"+key+"=")
	}), "-D"+setting)
	if !runsSparkSubmit(c) {
		return
	}
	c.Arguments = slices.Clone(c.Arguments)
	i := mainArgument + 1
	for ; i+1 < len(c.Arguments) && c.Arguments[i] == "--conf"; i += 2 {
		if strings.HasPrefix(c.Arguments[i+1], key+"=") {
			c.Arguments[i+1] = setting
			return
		}
	}
	c.Arguments = slices.Insert(c.Arguments, i, "--conf", setting)
}
