package launch

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/releases"
)

// keepsThresholds reports whether the short queries of a server count for more than its start. They do not on a Spark
// Connect server for whose start a user is waiting.
func keepsThresholds(spec DriverSpec) bool {
	if spec.Workload() != fsm.WorkloadServer {
		return false
	}
	command := driverspec.CommandOf(&spec.Command)
	return spec.Server.Kind != string(fsm.ConnectServer) || command.Get(serverjar.SpareProperty) == "true"
}

// DriverCommandLine returns the command line and environment of a driver, as Spark's DriverRunner
// builds them. userJar replaces {{USER_JAR}}: the fetched file, or the driver's directory if there
// is none.
func DriverCommandLine(spec DriverSpec, userJar string, cfg CommandConfig) (CommandLine, error) {
	c := JVM{
		Command: spec.Command, SparkHome: spec.SparkHome, MemoryMiB: spec.MemoryMiB,
		archived: true, restarts: spec.Supervise, keepsThresholds: keepsThresholds(spec), cores: spec.Cores,
		placeholders: map[string]string{"{{WORKER_URL}}": cfg.Identity.WorkerURL, "{{USER_JAR}}": userJar},
		Env: map[string]string{
			"SPARK_DRIVER_LOG_URL_STDOUT": cfg.Identity.DriverLogURL(spec.RunID, "stdout"),
			"SPARK_DRIVER_LOG_URL_STDERR": cfg.Identity.DriverLogURL(spec.RunID, "stderr"),
		},
		first: []string{releases.DriverRunOption(spec.RunID)},
	}
	maps.Copy(c.Env, cfg.Account) // the command has the whole environment of its submitter
	if len(cfg.LocalDirs) > 0 {
		c.Env["SPARK_LOCAL_DIRS"] = strings.Join(cfg.LocalDirs, ",")
	}
	if cfg.AuthSecret != "" {
		// A driver demands the setting, and takes the secret from its environment all the same
		// (docs/internals/spark-authentication.md, "Where the secret is").
		c.first = append(c.first, auth.SecretPlaceholder)
		// One that was submitted with a token need not know that programs authenticate here. What its
		// submitter says comes later, and counts.
		c.first = append(c.first, "-Dspark.authenticate=true")
		c.first = append(c.first, cfg.EncryptionOptions...)
	}
	if cfg.Migrate {
		c.first = append(c.first, driverMigrationOptions...)
	}
	if cfg.ResourcesFile != "" {
		c.first = append(c.first, "-Dspark.driver.resourcesFile="+cfg.ResourcesFile)
	}
	c.first = append(c.first, moduleOptions(spec.ModuleOptions, spec.Command.JavaOpts)...)
	return c.CommandLine(cfg)
}

// DriverLogURL returns the address of a driver's log page; logType is stdout or stderr.
func (id Identity) DriverLogURL(driver, logType string) string {
	return fmt.Sprintf("%s/logPage/?driverId=%s&logType=%s", id.pages(), url.QueryEscape(driver), logType)
}

// moduleOptions returns those JVM options of the driver's release (JavaModuleOptions) that the
// submitter has not given. Spark itself gives none to a 3.5 driver, which then fails on JDK 17. One
// of them, -XX:+IgnoreUnrecognizedVMOptions, makes Java 8 ignore the others.
func moduleOptions(ofRelease, given []string) []string {
	return slices.DeleteFunc(slices.Clone(ofRelease), func(o string) bool { return slices.Contains(given, o) })
}
