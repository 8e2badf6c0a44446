package connect

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/master/internal/services"
)

// staticSQL has the prefixes of the spark.sql settings that are fixed when a server starts.
var staticSQL = []string{
	"spark.sql.broadcastExchange.maxThreadThreshold", "spark.sql.cache.serializer", "spark.sql.catalogImplementation",
	"spark.sql.codegen.cache.maxEntries", "spark.sql.event.truncate.length", "spark.sql.extensions",
	"spark.sql.globalTempDatabase", "spark.sql.hive.metastore.", "spark.sql.metadataCacheTTLSeconds",
	"spark.sql.queryExecutionListeners", "spark.sql.streaming.streamingQueryListeners", "spark.sql.streaming.ui.",
	"spark.sql.ui.retainedExecutions", "spark.sql.warehouse.dir",
}

// clientOnly has the settings that describe the client, which a server must not take over.
var clientOnly = []string{"spark.api.mode", "spark.app.name", "spark.master", "spark.remote", "spark.submit.deployMode"}

// serverSettings returns those of a session's settings with which a server is started. The others stay in
// the session, so they neither reach later sessions nor rule out a warm server.
func serverSettings(settings map[string]string) map[string]string {
	out := maps.Clone(settings)
	maps.DeleteFunc(out, func(key, _ string) bool {
		if strings.HasPrefix(key, "spark.sql.") {
			return !slices.ContainsFunc(staticSQL, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
		}
		return !strings.HasPrefix(key, "spark.") || slices.Contains(clientOnly, key)
	})
	return out
}

// warningsField is the field number of ConfigResponse.warnings.
const warningsField = 3

// reviseWarnings returns the response to a builder's settings with accurate warnings. Spark warns of every
// setting that a session cannot change, even if the server was started with that value.
func reviseWarnings(response []byte, settings, started map[string]string, server services.Server) []byte {
	settings = serverSettings(settings)
	fixed := map[string]bool{}
	var out []byte
	for f := range fields(response) {
		if rest, ok := strings.CutPrefix(string(f.value), "Failed to set "); ok && f.number == warningsField {
			key, _, _ := strings.Cut(rest, " ")
			if _, ours := settings[key]; ours {
				fixed[key] = true
				continue
			}
		}
		out = append(out, f.raw...)
	}
	var ignored []string
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		if (fixed[key] || strings.HasPrefix(key, "spark.firesteel.")) && started[key] != settings[key] {
			ignored = append(ignored, key)
		}
	}
	if len(ignored) == 0 {
		return out
	}
	return appendString(out, warningsField, strings.ToValidUTF8(fmt.Sprintf(
		"Settings not applied: %s. Spark Connect server %s is already running with other values; %s.",
		strings.Join(ignored, ", "), server.ID, otherServer(server)), "?"))
}

// otherServer returns the advice for a user whose running server does not suit the session.
func otherServer(server services.Server) string {
	return "add ;server=NAME to the URL to start another server, or stop this one with clusterctl connect stop " +
		server.ID
}
