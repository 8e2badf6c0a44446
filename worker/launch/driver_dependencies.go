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

// withDependencies prepares a driver's Maven packages in its directory,
// and returns the spec that uses them. It is called with the file permissions of the driver's account.
func (r *driverRun) withDependencies(spec DriverSpec, dir string) (DriverSpec, error) {
	if strings.TrimSpace(sparkProperties(spec.Command.JavaOpts)["spark.jars.packages"]) == "" {
		return spec, nil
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
