package submission

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
)

// secretSettings are settings whose value is the secret of Spark's RPC, an earlier one, or the token of
// the user who submits.
var secretSettings = []string{appconf.AuthenticateSecretKey, appconf.AuthenticatePreviousSecretKey,
	"spark.executorEnv." + auth.SecretVariable, access.TokenProperty}

// agentWithToken matches the JVM option by which spark-submit sends a token.
var agentWithToken = regexp.MustCompile(`http\.agent=["']?fs-`)

// hideSecret takes the secret of Spark's RPC, and the passwords of its TLS, out of a command, which is
// stored and shown. The worker that starts the driver gives it its own.
func hideSecret(c *messages.Command) {
	delete(c.Environment, auth.SecretVariable)
	delete(c.Environment, token.Variable) // spark-submit sends its whole environment
	// A driver that submits another one would send the values of its own secrets.
	for name := range strings.SplitSeq(c.Environment[secretref.NamesVariable], ",") {
		delete(c.Environment, name)
	}
	delete(c.Environment, secretref.NamesVariable)
	maps.DeleteFunc(c.Environment, func(name, value string) bool {
		return strings.HasPrefix(name, "_SPARK_SSL_RPC_") || agentWithToken.MatchString(value) ||
			token.InConnectVariable(name, value)
	})
	driverspec.CommandOf(c).Rewrite(func(key, value string) (string, bool) {
		return hideInProperty(key, value), !setByWorker(key) && !isUIFilter(key, value) &&
			!isCatalogPlugin(key, value)
	})
}

// HideCredentials applies hideSecret to the properties and variables of a request that is stored.
func HideCredentials(properties, environment map[string]string) {
	hideSecret(&messages.Command{Environment: environment})
	maps.DeleteFunc(properties, func(key, _ string) bool { return setByWorker(key) })
	for key, value := range properties {
		properties[key] = hideInProperty(key, value)
	}
}

// setByWorker reports whether a property is one that only the driver's worker may set: a TLS password,
// or the id of the driver's run. A driver that submits another one with its own settings sends that id.
func setByWorker(key string) bool {
	return auth.IsTLSPassword(driverspec.Option(key, "")) || key == "spark.executorEnv."+releases.DriverRun
}

// isUIFilter reports whether a property selects Firesteel's own filter, as clusterctl env does for client
// mode. Only a worker knows whether the driver has that class.
func isUIFilter(key, value string) bool {
	return key == appconf.UIFiltersKey && jars.UIFilter.HasClass(value)
}

// isCatalogPlugin is isUIFilter for the plugin that selects a team catalog.
func isCatalogPlugin(key, value string) bool {
	return key == appconf.PluginsDefaultListKey && jars.Catalog.HasClass(value)
}

// hideInProperty returns the value of a property without the secret. It may be a line of JVM options.
func hideInProperty(key, value string) string {
	switch {
	case slices.Contains(secretSettings, key), key == "http.agent" && agentWithToken.MatchString(key+"="+value):
		return auth.SecretElsewhere
	case strings.HasSuffix(key, "JavaOptions"):
		options := driverspec.SplitCommand(value)
		hidden := driverspec.Command{JavaOpts: options}
		hidden.Rewrite(func(key, value string) (string, bool) { return hideInProperty(key, value), true })
		if !slices.Equal(hidden.JavaOpts, options) {
			return joinCommand(hidden.JavaOpts)
		}
	}
	return value
}

// joinCommand is the inverse of driverspec.SplitCommand.
func joinCommand(words []string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(w) + `"`
	}
	return strings.Join(quoted, " ")
}

// private matches names of variables that may hold a secret, besides spark.redaction.regex.
var private = regexp.MustCompile(`(?i)secret|pass|token|key|credential|auth`)

// variable looks up a variable of this process for a request that names it as {{NAME}}. All who may
// submit a driver can read the value, so it returns nothing that looks like a secret.
func (s *Server) variable(name string) (value string, ok bool) {
	value, ok = os.LookupEnv(name)
	hidden := s.deps.Settings.Redaction
	if private.MatchString(name) || hidden != nil && (hidden.MatchString(name) || hidden.MatchString(value)) {
		return "", false
	}
	return value, ok
}
