package launch

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/jars"
	"github.com/firesteel/firesteel/spark/messages"
)

const (
	driverWrapperClass = "org.apache.spark.deploy.worker.DriverWrapper"
	sparkSubmitClass   = "org.apache.spark.deploy.SparkSubmit"
	// mainArgument is the index of the application's main class among the arguments of DriverWrapper.
	mainArgument = 2
)

// withDependencies prepares a driver's Python requirements and Maven packages in its directory,
// and returns the spec that uses them. It is called with the file permissions of the driver's account.
func (r *driverRun) withDependencies(spec DriverSpec, dir string) (DriverSpec, error) {
	properties := sparkProperties(spec.Command.JavaOpts)
	spec, err := r.withRequirements(spec, dir)
	if err != nil || strings.TrimSpace(properties["spark.jars.packages"]) == "" {
		return spec, err
	}
	return spec.withPackagesForExecutors(dir)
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
