package driverspec

import (
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/spark/messages"
)

// Placeholders that the worker replaces.
const (
	workerURL = "{{WORKER_URL}}"
	userJar   = "{{USER_JAR}}"
)

// Defaults of a driver (spark.driver.cores, spark.driver.memory).
const (
	defaultCores    = 1
	defaultMemoryMB = 1024
)

// Describe returns the driver's description (StandaloneSubmitRequestServlet.buildDriverDescription). masters
// is the URL of all masters, so that the application survives the loss of any of them. lookup returns a
// variable of this process, for values that are {{NAME}}; it may be nil.
func (r *Request) Describe(masters string, lookup func(string) (string, bool)) (*messages.DriverDescription, error) {
	if r.Description != nil {
		d := *r.Description
		d.Tree = nil // encoded from the fields
		CommandOf(&d.Command).Delete(appconf.IdempotencyKey)
		CommandOf(&d.Command).SetOption(appconf.MasterKey, DriverMaster(r.Properties[appconf.MasterKey], masters))
		return &d, nil
	}
	properties, environment := fill(r.Properties, lookup), fill(r.Environment, lookup)
	properties[appconf.MasterKey] = DriverMaster(properties[appconf.MasterKey], masters)
	delete(properties, appconf.IdempotencyKey) // it belongs to this submission, not to those that the driver makes
	delete(environment, "SPARK_LOCAL_IP")      // of the client's host
	delete(environment, "SPARK_LOCAL_HOSTNAME")
	d := &messages.DriverDescription{JarURL: r.AppResource, MemoryMB: defaultMemoryMB, Cores: defaultCores,
		Supervise: strings.EqualFold(properties[appconf.DriverSuperviseKey], "true")}
	var err error
	if d.Cores, err = cores(properties); err != nil {
		return nil, err
	}
	if v, ok := properties[appconf.DriverMemoryKey]; ok {
		if d.MemoryMB, err = config.ParseMemoryMiB(plainSize(v)); err != nil {
			return nil, &PropertyError{Exception: numberFormat, Message: err.Error()}
		}
	}
	if d.ResourceReqs, err = resources(properties); err != nil {
		return nil, err
	}
	d.Command = messages.Command{
		MainClass: DriverWrapper, Arguments: append([]string{workerURL, userJar}, r.program(properties)...),
		Environment: environment,
		ClassPath:   paths(properties[appconf.DriverExtraClassPathKey]),
		LibraryPath: paths(properties[appconf.DriverExtraLibraryPathKey]), JavaOpts: javaOptions(properties),
	}
	return d, nil
}

// DriverMaster returns the spark.master of a driver whose submission names the given one: the URL of all
// masters, unless it asks for something other than a standalone cluster, such as local[2].
func DriverMaster(named, masters string) string {
	for _, other := range []string{"local[", "local-cluster[", "k8s://", "mesos://"} {
		if strings.HasPrefix(named, other) {
			return named
		}
	}
	if named == "local" || named == "yarn" {
		return named
	}
	return masters
}

// program returns the main class with its arguments. A Python or R program is run by the worker's
// own spark-submit, in client mode against this cluster: the original leaves spark.master out
// there, and the program runs in local[*], unseen.
func (r *Request) program(properties map[string]string) []string {
	script := IsScript(r.AppResource)
	if !script && r.MainClass != SparkSubmit {
		return append([]string{r.MainClass}, r.Args...)
	}
	// Without the mode, the worker's spark-defaults.conf or DEPLOY_MODE would decide it.
	out := []string{SparkSubmit, "--conf", "spark.submit.deployMode=client"}
	for _, k := range slices.Sorted(maps.Keys(properties)) {
		// Settings of this driver's process and its submission do not apply to the inner
		// spark-submit.
		if k != appconf.SubmitDeployModeKey && !strings.HasPrefix(k, "spark.driver.resource.") {
			out = append(out, "--conf", k+"="+properties[k])
		}
	}
	// A request that was written for stock Spark has spark-submit's command line as its arguments.
	if script && (r.MainClass != SparkSubmit || submittedFile(r.Args) == "") {
		out = append(out, userJar)
	}
	return append(out, r.Args...)
}

// IsScript reports whether a resource is a Python or R program (SparkSubmit.isPython, isR).
func IsScript(resource string) bool {
	path, _, _ := strings.Cut(resource, "#")
	return strings.HasSuffix(path, ".py") || strings.HasSuffix(path, ".R") || strings.HasSuffix(path, ".r")
}

var placeholder = regexp.MustCompile(`^\{\{([A-Za-z_][A-Za-z0-9_]*)\}\}$`)

// fill replaces values that are wholly {{NAME}} by this process's variable of that name, if there
// is one.
func fill(in map[string]string, lookup func(string) (string, bool)) map[string]string {
	out := make(map[string]string, len(in)+1)
	for k, v := range in {
		if m := placeholder.FindStringSubmatch(v); m != nil && lookup != nil {
			if found, ok := lookup(m[1]); ok {
				v = found
			}
		}
		out[k] = v
	}
	return out
}

func cores(properties map[string]string) (int, error) {
	v, ok := properties[appconf.DriverCoresKey]
	if !ok {
		return defaultCores, nil
	}
	n, err := strconv.ParseInt(v, 10, 32)
	if err != nil {
		return 0, &PropertyError{Exception: numberFormat, Message: `For input string: "` + v + `"`}
	}
	if n < 0 {
		return 0, invalid("its property spark.driver.cores is " + v + ": it must not be negative")
	}
	return int(n), nil
}

const resourcePrefix = "spark.driver.resource."

// resources returns the resources that the driver needs (ResourceUtils.parseResourceRequirements).
// A name without an amount is an error.
func resources(properties map[string]string) ([]messages.ResourceRequirement, error) {
	var out []messages.ResourceRequirement
	names := map[string]bool{}
	for _, k := range slices.Sorted(maps.Keys(properties)) {
		rest, ok := strings.CutPrefix(k, resourcePrefix)
		if !ok {
			continue
		}
		i := strings.IndexByte(rest, '.')
		if i <= 0 || names[rest[:i]] {
			continue
		}
		name := rest[:i]
		names[name] = true
		v, ok := properties[resourcePrefix+name+".amount"]
		if !ok {
			return nil, &PropertyError{Exception: SparkException, Message: "You must specify an amount for " + name}
		}
		n, err := strconv.ParseFloat(v, 64)
		if err != nil || n <= 0 || n != math.Trunc(n) || n > math.MaxInt32 {
			return nil, &PropertyError{Exception: numberFormat, Message: `For input string: "` + v + `"`,
				Reason: "the amount of " + name + " must be a whole number above 0"}
		}
		out = append(out, messages.ResourceRequirement{Name: name, Amount: int(n), NumParts: 1})
	}
	return out, nil
}

// javaOptions returns the driver's JVM options: all properties, then its own options.
func javaOptions(properties map[string]string) []string {
	var out []string
	for _, k := range slices.Sorted(maps.Keys(properties)) {
		out = append(out, "-D"+k+"="+properties[k])
	}
	out = append(out, SplitCommand(properties[appconf.DriverDefaultJavaOptionsKey])...)
	return append(out, SplitCommand(properties[appconf.DriverExtraJavaOptionsKey])...)
}

func paths(list string) []string {
	return slices.DeleteFunc(strings.Split(list, ":"), func(s string) bool { return s == "" })
}

// SplitCommand splits a line of options as Spark does (Utils.splitCommandString): at blanks outside
// of quotes. Inside double quotes a backslash takes the next character as it is.
func SplitCommand(line string) []string {
	var out []string
	var word strings.Builder
	var quote rune
	started, escaped := false, false
	for _, c := range line {
		switch {
		case escaped:
			word.WriteRune(c)
			escaped = false
		case quote == '"' && c == '\\':
			escaped = true
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0:
			word.WriteRune(c)
		case c == '"' || c == '\'':
			quote, started = c, true
		case c == ' ' || c == '\t' || c == '\n' || c == '\r':
			if started {
				out = append(out, word.String())
				word.Reset()
				started = false
			}
		default:
			word.WriteRune(c)
			started = true
		}
	}
	if started {
		out = append(out, word.String())
	}
	return out
}
