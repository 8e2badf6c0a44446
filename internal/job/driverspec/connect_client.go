package driverspec

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

// A worker serves HTTP for each run, behind a serverrelay.Relay. Requests have the run's token.
const (
	// ClientPortParameter has the port in the run's URL. An adopted run from before 0.7.0 has none, and configures
	// its sessions itself.
	ClientPortParameter = "workerport"
	// ClientRestartsParameter has, in the URL of a supervised script, how often it has been restarted in its run.
	ClientRestartsParameter = "restarts"
	// ClientFilesPath has a tar archive of the submission's files, under their names as Spark Connect artifacts.
	ClientFilesPath = "/files"
	// ClientWarningsPath accepts a JSON list of warnings for the run's stderr log.
	ClientWarningsPath = "/warnings"
)

// ServerName matches the names of Spark Connect servers.
var ServerName = regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`)

// CheckConnectClient returns why a resource cannot run as a client of a server.
func CheckConnectClient(resource, server string) error {
	if !ServerName.MatchString(server) {
		return fmt.Errorf("invalid server name %.70q: use 1 to 64 letters, digits, '.', '_' or '-'", server)
	}
	if !strings.HasSuffix(resource, ".py") {
		return errors.New("only a Python script can run as a Spark Connect client; submit a jar or an R script " +
			"as a classic application")
	}
	return nil
}

// ScriptArguments returns the arguments of the driver's script. ok is false unless the command runs its resource
// with SparkSubmit, and has no options but properties.
func (c *Command) ScriptArguments() (args []string, ok bool) {
	if !c.RunsSparkSubmit() {
		return nil, false
	}
	options, rest := c.submitOptions()
	if len(rest) == 0 || rest[0] != userJar ||
		slices.ContainsFunc(options, func(option []string) bool { return option[0] != "--conf" }) {
		return nil, false
	}
	return rest[1:], true
}

// SessionSettings returns those properties of a submission that are meant for the run's sessions. The gateway
// applies them to the session or to a new server, or else warns of them.
func SessionSettings(properties map[string]string) map[string]string {
	settings := maps.Clone(properties)
	maps.DeleteFunc(settings, func(key, _ string) bool {
		isOfDirectory := key == appconf.JobDirKey || key == appconf.PathBaseKey
		return slices.Contains(FileLists, key) || isOfDirectory || appconf.IsOfConnectClient(key)
	})
	return settings
}

// IgnoredSettings returns the names in the arguments of SparkSubmit that it ignores, because they are not Spark's.
func (c *Command) IgnoredSettings() (keys []string) {
	(&Command{Arguments: c.Arguments}).scan(func(key, _ string) {
		if !strings.HasPrefix(key, "spark.") {
			keys = append(keys, key)
		}
	})
	return keys
}
