package gateway

import (
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/master/connect/connectpb"
	"github.com/firesteel/firesteel/master/connect/servers"
	"google.golang.org/protobuf/proto"
)

// editWarnings returns an encoded ConfigResponse with other warnings. Its other fields stay as they are.
func editWarnings(encoded []byte, edit func([]string) []string) []byte {
	var response connectpb.ConfigResponse
	if proto.Unmarshal(encoded, &response) != nil {
		return encoded
	}
	response.Warnings = edit(response.GetWarnings())
	for i, text := range response.GetWarnings() {
		response.Warnings[i] = strings.ToValidUTF8(text, "?")
	}
	edited, _ := proto.Marshal(&response) // its strings are valid
	return edited
}

// reviseWarnings returns accurate warnings for a request that sets properties. Spark warns of every property that it
// knows to be fixed, even if the server was started with that value, and accepts the others although they may have
// no effect.
func reviseWarnings(ofSpark []string, r request, started map[string]string, server servers.Server) []string {
	out, rejected := withoutRejections(ofSpark, r.settings)
	var fixed []string
	for _, key := range slices.Sorted(maps.Keys(r.settings)) {
		scope := appconf.ScopeOf(key)
		isFixedBySpark := scope == appconf.Application && rejected[key]
		isFixed := scope.Fixed() || isFixedBySpark
		if isFixed && !hasSetting(started, key, r.settings[key]) {
			fixed = append(fixed, key)
		}
	}
	out = append(out, droppedWarnings(r.settings)...)
	if len(fixed) > 0 {
		out = append(out, notApplied(fixed, server))
	}
	return out
}

// notApplied describes settings that an open session cannot change. firesteel.session() recognizes the text.
func notApplied(keys []string, server servers.Server) string {
	return "Settings not applied: " + strings.Join(keys, ", ") + ". Spark Connect server " + server.ID +
		" is already running with other values. Call spark.stop(), and open a new session with these settings."
}

// hasSetting reports whether a server was started with a setting, or leaves it to each session.
func hasSetting(started map[string]string, key, value string) bool {
	if appconf.ScopeOf(key) == appconf.Python {
		return true
	}
	return servers.Effective(started, appconf.ServerKey(key)) == value
}

// withoutRejections removes Spark's warnings of rejected settings, and returns their names. Those of session
// properties stay, since they explain an invalid value.
func withoutRejections(warnings []string, settings map[string]string) (out []string, rejected map[string]bool) {
	rejected = map[string]bool{}
	for _, warning := range warnings {
		if rest, ok := strings.CutPrefix(warning, "Failed to set "); ok {
			key, _, _ := strings.Cut(rest, " ")
			ofSession := appconf.ScopeOf(key) == appconf.Session || strings.HasPrefix(key, driverspec.PythonPrefix)
			if _, set := settings[key]; set && !ofSession {
				rejected[key] = true
				continue
			}
		}
		out = append(out, warning)
	}
	return out, rejected
}

// dropReasons has the scopes whose settings never reach a server.
var dropReasons = map[appconf.Scope]string{
	appconf.Client:  "They describe the client's host or cluster manager, but the server runs on a worker.",
	appconf.Cluster: "The cluster chooses them for all servers.",
}

// droppedWarnings returns the warnings of settings that never reach a server.
func droppedWarnings(settings map[string]string) (warnings []string) {
	for _, scope := range slices.Sorted(maps.Keys(dropReasons)) {
		keys := slices.DeleteFunc(slices.Sorted(maps.Keys(settings)), func(key string) bool {
			return appconf.ScopeOf(key) != scope
		})
		if len(keys) > 0 {
			warnings = append(warnings, "Settings not applied: "+strings.Join(keys, ", ")+". "+dropReasons[scope])
		}
	}
	return warnings
}
