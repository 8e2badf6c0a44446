package driverspec

import (
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/spark/messages"
)

// Spark's main classes.
const (
	DriverWrapper = "org.apache.spark.deploy.worker.DriverWrapper" // of every driver's process
	SparkSubmit   = "org.apache.spark.deploy.SparkSubmit"          // runs a Python or R application
)

// classArgument is the index of the application's class among the arguments of DriverWrapper.
const classArgument = 2

// Command reads and edits the properties of a driver's or executor's command. They are JVM options
// (-Dkey=value). A driver that runs SparkSubmit has a second copy in its arguments (--conf key=value),
// which overrides both the first and the worker's spark-defaults.conf.
//
// Edits replace slices and maps, so they never change a copy of the command.
type Command messages.Command

// CommandOf returns the editor of c.
func CommandOf(c *messages.Command) *Command { return (*Command)(c) }

// Option returns the JVM option that sets a property.
func Option(key, value string) string { return "-D" + key + "=" + value }

// ApplicationClass returns the class that DriverWrapper runs, or else the command's own main class.
func (c *Command) ApplicationClass() string {
	if len(c.Arguments) > classArgument && strings.HasSuffix(c.MainClass, ".DriverWrapper") {
		return c.Arguments[classArgument]
	}
	return c.MainClass
}

// RunsSparkSubmit reports whether the driver is a spark-submit in client mode, as for Python and R.
func (c *Command) RunsSparkSubmit() bool {
	return len(c.Arguments) > classArgument && c.Arguments[classArgument] == SparkSubmit
}

// submitOptions is splitOptions for a driver that runs SparkSubmit.
func (c *Command) submitOptions() (options [][]string, rest []string) {
	return splitOptions(c.Arguments[classArgument+1:])
}

// Rewrite calls edit for every occurrence of a property, in ascending order of precedence. The occurrence
// keeps its place and gets the returned value, or is deleted unless keep is true.
func (c *Command) Rewrite(edit func(key, value string) (edited string, keep bool)) {
	// add appends an option whose last word is prefix and a property.
	add := func(list []string, prefix string, option ...string) []string {
		key, value, _ := strings.Cut(option[len(option)-1][len(prefix):], "=")
		edited, keep := edit(key, value)
		if !keep {
			return list
		}
		if list = append(list, option...); edited != value {
			list[len(list)-1] = prefix + key + "=" + edited
		}
		return list
	}
	var javaOpts []string
	for _, option := range c.JavaOpts {
		if strings.HasPrefix(option, "-D") {
			javaOpts = add(javaOpts, "-D", option)
		} else {
			javaOpts = append(javaOpts, option)
		}
	}
	if c.JavaOpts = javaOpts; !c.RunsSparkSubmit() {
		return
	}
	options, rest := c.submitOptions()
	arguments := slices.Clone(c.Arguments[:classArgument+1])
	for _, option := range options {
		switch name := option[0]; {
		case name == "--conf" || name == "-c":
			arguments = add(arguments, "", option...)
		case strings.HasPrefix(name, "--conf="):
			arguments = add(arguments, "--conf=", name)
		default:
			arguments = append(arguments, option...)
		}
	}
	c.Arguments = append(arguments, rest...)
}

// scan is Rewrite without an edit.
func (c *Command) scan(visit func(key, value string)) {
	scanned := *c
	scanned.DeleteFunc(func(key, value string) bool { visit(key, value); return true })
}

// Properties returns the effective values of the properties that begin with "spark.".
func (c *Command) Properties() map[string]string {
	properties := map[string]string{}
	c.scan(func(key, value string) {
		if strings.HasPrefix(key, "spark.") {
			properties[key] = value
		}
	})
	return properties
}

// Get returns the effective value of a property, or "" if it is not set.
func (c *Command) Get(key string) (value string) {
	c.scan(func(k, v string) {
		if k == key {
			value = v
		}
	})
	return value
}

// DeleteFunc deletes the occurrences of properties for which del returns true.
func (c *Command) DeleteFunc(del func(key, value string) bool) {
	c.Rewrite(func(key, value string) (string, bool) { return value, !del(key, value) })
}

// Delete deletes every occurrence of a property.
func (c *Command) Delete(key string) { c.DeleteFunc(func(k, _ string) bool { return k == key }) }

// Replace changes the value of every occurrence of a property, and adds none.
func (c *Command) Replace(key, value string) {
	c.Rewrite(func(k, old string) (string, bool) {
		if k == key {
			return value, true
		}
		return old, true
	})
}

// Set sets a property in both copies, so that it also overrides spark-defaults.conf.
func (c *Command) Set(key, value string) {
	c.Delete(key)
	c.JavaOpts = append(c.JavaOpts, Option(key, value))
	if c.RunsSparkSubmit() {
		_, rest := c.submitOptions()
		c.Arguments = slices.Insert(c.Arguments, len(c.Arguments)-len(rest), "--conf", key+"="+value)
	}
}

// SetOption sets a property as the last JVM option, and leaves the arguments of SparkSubmit unchanged.
func (c *Command) SetOption(key, value string) {
	options := Command{JavaOpts: c.JavaOpts}
	options.Set(key, value)
	c.JavaOpts = options.JavaOpts
}

// SetDefault sets a Spark property as the first JVM option, unless it is set already.
func (c *Command) SetDefault(key, value string) {
	if _, set := c.Properties()[key]; !set {
		c.JavaOpts = append([]string{Option(key, value)}, c.JavaOpts...)
	}
}

// SetEnv sets an environment variable.
func (c *Command) SetEnv(name, value string) {
	env := map[string]string{}
	maps.Copy(env, c.Environment)
	env[name], c.Environment = value, env
}

// AddJar appends a jar to the class path.
func (c *Command) AddJar(path string) { c.ClassPath = append(slices.Clip(c.ClassPath), path) }

// Wrap makes DriverWrapper run class with the arguments JAR APPLICATION_CLASS ARGUMENTS..., and reports
// whether the command is one of DriverWrapper.
func (c *Command) Wrap(class string) bool {
	if c.MainClass != DriverWrapper || len(c.Arguments) <= classArgument {
		return false
	}
	c.Arguments = slices.Insert(slices.Clone(c.Arguments), classArgument, class, c.Arguments[classArgument-1])
	return true
}
