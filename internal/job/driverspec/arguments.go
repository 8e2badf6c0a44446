package driverspec

import (
	"slices"
	"strings"
)

// The options of spark-submit (SparkSubmitOptionParser), without and with a value.
var (
	switches = strings.Fields("--help -h --supervise --usage-error --verbose -v --version --load-spark-defaults")

	valueOptions = strings.Fields(`--archives --class --conf -c --deploy-mode --driver-class-path --driver-cores
		--driver-default-class-path --driver-java-options --driver-library-path --driver-memory --exclude-packages
		--executor-cores --executor-memory --extra-properties-file --files --jars --keytab --kill --master --name
		--num-executors --packages --principal --properties-file --proxy-user --py-files --queue --remote
		--repositories --status --total-executor-cores`)
)

// splitOptions splits the arguments of SparkSubmit as SparkSubmitOptionParser does. Each option has one
// or two words. rest begins with the application's file; what follows it belongs to the application.
func splitOptions(args []string) (options [][]string, rest []string) {
	for rest = args; len(rest) > 0 && strings.HasPrefix(rest[0], "-"); {
		words := 2
		if slices.Contains(switches, rest[0]) || strings.HasPrefix(rest[0], "--") && strings.Contains(rest[0], "=") {
			words = 1
		}
		if words > len(rest) {
			break
		}
		options, rest = append(options, rest[:words]), rest[words:]
	}
	return options, rest
}

// submittedFile returns the application that spark-submit runs if args are its whole command line,
// or "" if they are not one.
func submittedFile(args []string) string {
	options, rest := splitOptions(args)
	hasClass := false
	for _, option := range options {
		name, _, _ := strings.Cut(option[0], "=")
		if !slices.Contains(switches, name) && !slices.Contains(valueOptions, name) {
			return ""
		}
		hasClass = hasClass || name == "--class"
	}
	if len(rest) > 0 && (IsScript(rest[0]) || rest[0] == userJar || hasClass && strings.HasSuffix(rest[0], ".jar")) {
		return rest[0]
	}
	return ""
}
