package submit

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// Warnings returns a message for each property that has no effect, such as one that works only on YARN.
func Warnings(properties map[string]string) (warnings []string) {
	if properties["spark.executor.instances"] != "" && properties[appconf.ConnectClientKey] == "" &&
		!strings.EqualFold(properties[appconf.DynamicAllocationEnabledKey], "true") {
		warnings = append(warnings, "--num-executors (spark.executor.instances) has no effect unless dynamic "+
			"allocation is enabled; set --total-executor-cores and --executor-cores instead")
	}
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		if !strings.HasPrefix(key, "spark.firesteel.worker.") {
			continue
		}
		warning := key + " has no effect on an application, because it configures the daemons"
		if key == appconf.WorkerReplaceAfterKey {
			warning += "; use spark.firesteel.replaceAfter instead"
		}
		warnings = append(warnings, warning)
	}
	options := driverspec.SplitCommand(properties["spark.executor.extraJavaOptions"])
	for _, file := range config.SplitList(properties[appconf.FilesKey]) {
		file, alias, _ := strings.Cut(file, "#")
		name := cmp.Or(alias, path.Base(file))
		for _, option := range options {
			if path.Clean(startupFile(option)) == name {
				warnings = append(warnings, fmt.Sprintf("executors get %s of --files only after their JVM has "+
					"started; in spark.executor.extraJavaOptions, use a path that exists on every worker", name))
			}
		}
	}
	return warnings
}

// startupFile returns the file that a JVM option reads before Spark runs, or "".
func startupFile(option string) string {
	key, value, _ := strings.Cut(option, "=")
	if agent, ok := strings.CutPrefix(key, "-javaagent:"); ok {
		return agent
	}
	if strings.HasPrefix(key, "-Dlog4j") {
		return strings.TrimPrefix(value, "file:")
	}
	return ""
}
