// Package submit converts the flags of spark-submit to a request for a cluster-mode driver.
package submit

import (
	"cmp"
	"crypto/rand"
	"os"
	"strings"
	"unicode"

	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

// asProperty maps flags of spark-submit to the properties that it sets for them.
var asProperty = []struct{ flag, property, usage string }{
	{"name", appconf.AppNameKey, "application `NAME`"},
	{"driver-memory", appconf.DriverMemoryKey, "driver `MEMORY`, such as 2g (default: 1g)"},
	{"driver-cores", appconf.DriverCoresKey, "`N` cores for the driver (default: 1)"},
	{"driver-java-options", appconf.DriverExtraJavaOptionsKey, "extra JVM `OPTIONS` for the driver"},
	{"driver-class-path", appconf.DriverExtraClassPathKey, "`PATH` entries to prepend to the driver's class path"},
	{"driver-library-path", appconf.DriverExtraLibraryPathKey, "`PATH` entries for the driver's native libraries"},
	{"executor-memory", appconf.ExecutorMemoryKey, "`MEMORY` per executor (default: 1g)"},
	{"executor-cores", appconf.ExecutorCoresKey, "`N` cores per executor"},
	{"total-executor-cores", appconf.CoresMaxKey, "`N` cores for all executors in total"},
	{"num-executors", "spark.executor.instances", "start with `N` executors if dynamic allocation is enabled"},
	{"queue", appconf.QueueKey, "`QUEUE` to run in (default: yours, else one that is open to all)"},
	{"priority", appconf.PriorityKey, "priority `N` within the queue; higher is served first"},
	{"job-dir", appconf.JobDirKey, "run in your lasting directory `NAME`, which has the files of " +
		"earlier jobs; fresh selects a new directory for each run, and @notebook that of your notebooks"},
	{"packages", appconf.JarsPackagesKey, "Maven `COORDINATES`, comma-separated"},
	{"exclude-packages", "spark.jars.excludes", "`GROUP:ARTIFACT` pairs to exclude, comma-separated"},
	{"repositories", appconf.JarsRepositoriesKey, "additional Maven `REPOSITORIES`, comma-separated"},
}

// asFiles maps flags with files for the driver or its executors to their properties.
var asFiles = []struct{ flag, property, usage string }{
	{"jars", appconf.JarsKey, "`JARS` for driver and executors, comma-separated"},
	{"files", appconf.FilesKey, "`FILES` for the executors' working directories, comma-separated"},
	{"archives", appconf.ArchivesKey, "`ARCHIVES` to unpack for the driver and executors, comma-separated; " +
		"FILE#NAME unpacks into the directory NAME"},
	{"py-files", appconf.SubmitPyFilesKey, ".py, .zip, .egg and .whl `FILES`, and directories, for PYTHONPATH, " +
		"comma-separated"},
}

// Request returns the request for a command line.
func Request(c *cli.Context) (*clusterpb.SubmitDriverRequest, error) {
	return RequestFor(c, c.Args().Slice())
}

// RequestFor returns the request for the flags of a command line, and an application with its arguments.
func RequestFor(c *cli.Context, command []string) (*clusterpb.SubmitDriverRequest, error) {
	if command[0] == "" {
		return nil, cliflags.Errorf(c, "the application is empty")
	}
	r, err := Changes(c, command)
	if err != nil {
		return nil, err
	}
	r.MainClass, r.SparkVersion = c.String("class"), c.String("spark-version")
	r.IdempotencyKey = cmp.Or(c.String("idempotency-key"), "clusterctl-"+rand.Text())
	if server, set := r.GetProperties()[appconf.ConnectClientKey]; set {
		if err := driverspec.CheckConnectClient(r.GetAppResource(), server); err != nil {
			return nil, cliflags.Errorf(c, "--connect: %v", err)
		}
	}
	if err := driverspec.Complete(r); err != nil {
		return nil, cliflags.Errorf(c, "--class: %v", err)
	}
	return r, nil
}

// properties returns those of the file, --conf and flags of their own. The latter have precedence
// (SparkSubmitArguments).
func properties(c *cli.Context) (map[string]string, error) {
	out := map[string]string{}
	if file := c.String("properties-file"); file != "" {
		read, err := config.ReadPropertiesFile(file)
		if err != nil {
			return nil, cliflags.Errorf(c, "--properties-file: %v", err)
		}
		for k, v := range read {
			if strings.HasPrefix(k, "spark.") {
				out[k] = v
			}
		}
	}
	conf, err := pairs(c, "conf")
	if err != nil {
		return nil, err
	}
	for k, v := range conf {
		out[k] = v
	}
	for _, f := range asProperty {
		if c.IsSet(f.flag) {
			out[f.property] = c.String(f.flag)
		}
	}
	if labels := c.StringSlice("label"); len(labels) > 0 {
		out[appconf.LabelsKey] = strings.Join(labels, ",")
	}
	if err := addRequirements(c, out); err != nil {
		return nil, err
	}
	bindings, err := secretref.ParseAll(c.StringSlice("secret"))
	if err != nil {
		return nil, cliflags.Errorf(c, "--secret: %v", err)
	}
	for _, b := range bindings {
		out[secretref.PropertyPrefix+b.Variable] = b.Reference()
	}
	if c.IsSet("connect-server") {
		out[appconf.ConnectClientKey] = c.String("connect-server")
	} else if c.Bool("connect") {
		out[appconf.ConnectClientKey] = cmp.Or(out[appconf.ConnectClientKey], "default")
	}
	if c.Bool("supervise") {
		out[appconf.DriverSuperviseKey] = "true"
	}
	for _, f := range asFiles {
		if c.IsSet(f.flag) {
			out[f.property] = c.String(f.flag)
		}
		list := out[f.property]
		if list == "" {
			continue
		}
		if out[f.property], err = resolveList(list); err != nil {
			return nil, cliflags.Errorf(c, "--%s: %v", f.flag, err)
		}
	}
	return out, nil
}

// addRequirements adds the file of --requirements to properties, and the values of the variables that
// the requirements refer to, from --env or else from the environment.
func addRequirements(c *cli.Context, properties map[string]string) error {
	env, err := pairs(c, "env")
	if err != nil {
		return err
	}
	getenv := func(name string) string { return cmp.Or(env[name], os.Getenv(name)) }
	if c.IsSet("requirements") {
		properties[appconf.PythonRequirementsKey], err = driverspec.ReadRequirements(c.String("requirements"), getenv)
		if err != nil {
			return cliflags.Errorf(c, "--requirements: %v", err)
		}
	}
	if err := driverspec.BindRequirements(properties, getenv); err != nil {
		return cliflags.Errorf(c, "%v", err)
	}
	return nil
}

// pairs reads KEY=VALUE flags. As in spark-submit, white space in a value is significant.
func pairs(c *cli.Context, name string) (map[string]string, error) {
	out := map[string]string{}
	for _, pair := range c.StringSlice(name) {
		k, v, ok := strings.Cut(pair, "=")
		if k = strings.TrimLeftFunc(k, unicode.IsSpace); !ok || k == "" {
			return nil, cliflags.Errorf(c, "invalid --%s %q: use NAME=VALUE", name, pair)
		}
		out[k] = v
	}
	return out, nil
}

// resolve returns the URL of a path (Utils.resolveURI), and a URL as it is.
func resolve(name string) (string, error) {
	if driverspec.IsURL(name) {
		return name, nil
	}
	file, fragment, has := strings.Cut(name, "#")
	abs, err := absolute(file)
	if err != nil {
		return "", err
	}
	if has {
		abs += "#" + fragment
	}
	return "file:" + abs, nil
}

func resolveList(list string) (string, error) {
	var out []string
	for _, item := range config.SplitList(list) {
		r, err := resolve(item)
		if err != nil {
			return "", err
		}
		out = append(out, r)
	}
	return strings.Join(out, ","), nil
}

// Flags returns the flags that Request reads.
func Flags() []cli.Flag {
	flags := []cli.Flag{&cli.StringFlag{Name: "class", Usage: "main `CLASS` of a Java or Scala application"}}
	for _, f := range append(asProperty, asFiles...) {
		flags = append(flags, &cli.StringFlag{Name: f.flag, Usage: f.usage})
	}
	return append(flags,
		&cli.StringFlag{Name: "project", Usage: "send the Python project in `DIR`, with its modules, dependencies " +
			"and Python version; implies --upload-local"},
		&cli.StringFlag{Name: "requirements",
			Usage: "install the Python packages of a local requirements `FILE` for the driver and its executors"},
		&cli.StringSliceFlag{Name: "label", Usage: "run only on workers that have `LABEL` (repeatable)"},
		&cli.BoolFlag{Name: "connect", Usage: "run a Python script as a Spark Connect client, with your " +
			"tables and without a JVM"},
		&cli.StringFlag{Name: "connect-server", Usage: "like --connect, with the server `NAME` instead of default"},
		&cli.BoolFlag{Name: "supervise", Usage: "restart the driver if it fails or its worker is lost"},
		&cli.StringSliceFlag{Name: "conf", Aliases: []string{"c"}, KeepSpace: true,
			Usage: "set a Spark property, as `KEY=VALUE` (repeatable)"},
		&cli.StringFlag{Name: "properties-file",
			Usage: "read properties from `FILE`, in the format of spark-defaults.conf; command-line flags " +
				"take precedence"},
		&cli.StringSliceFlag{Name: "env", KeepSpace: true,
			Usage: "set an environment variable for the driver, as `NAME=VALUE` (repeatable)"},
		&cli.StringSliceFlag{Name: "secret", Usage: "set an environment variable of the driver and its executors " +
			"from a secret, as `VARIABLE=[GROUP/]NAME` (repeatable)"},
		&cli.StringFlag{Name: "spark-version", Usage: "Spark `VERSION`: 3.5 for any 3.5.x, 3.5.7 for exactly that " +
			"version (default: the newest on any worker)"},
		&cli.StringFlag{Name: "deploy-mode", Usage: "deploy `MODE`; only cluster is supported", Value: "cluster"},
		&cli.StringFlag{Name: "idempotency-key",
			Usage: "submissions with the same `KEY` within a day create only one driver (default: a random key)"},
	)
}
