package driverspec

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// submitCommand returns the command of a driver that runs SparkSubmit.
func submitCommand(options, arguments string) Command {
	return Command{MainClass: DriverWrapper, JavaOpts: strings.Fields(options),
		Arguments: append([]string{"url", "jar", SparkSubmit}, strings.Fields(arguments)...)}
}

func TestSparkProperties(t *testing.T) {
	t.Parallel()
	c := Command{JavaOpts: []string{"-Dspark.a=1", "-Xmx1g", "-Dspark.b=x=y z", "-Dother=2", "-Dspark.a=3",
		"-Dspark.empty=", "-Dspark.flag"}, Arguments: []string{"url", "jar", "Main", "--conf", "spark.a=own"}}
	want := map[string]string{"spark.a": "3", "spark.b": "x=y z", "spark.empty": "", "spark.flag": ""} // as the JVM
	if got := c.Properties(); !maps.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestArgumentsAreParsedAsBySparkSubmit(t *testing.T) {
	t.Parallel()
	for arguments, want := range map[string]string{
		"app.py":                                   "option",
		"--conf spark.a=1 app.py":                  "1",
		"-c spark.a=1 app.py":                      "1",
		"--conf=spark.a=1=2 app.py":                "1=2",
		"--conf spark.a=1 -c spark.a=2 app.py":     "2",
		"--master local --conf spark.a=1 app.py":   "1",
		"--master=local --conf spark.a=1 app.py":   "1",
		"--verbose --supervise -c spark.a=1 app.R": "1",
		"--load-spark-defaults -c spark.a=1 app.R": "1",
		"--name --conf spark.a=1":                  "option",
		"app.py --conf spark.a=1":                  "option",
		"-v app.py --conf=spark.a=1":               "option",
		"--conf":                                   "option",
	} {
		c := submitCommand("-Dspark.a=option", arguments)
		if got := c.Get("spark.a"); got != want {
			t.Errorf("%s: got %q, want %q", arguments, got, want)
		}
	}
}

func TestEdits(t *testing.T) {
	t.Parallel()
	const options, arguments = "-Dspark.a=old -Xss1m", "-c spark.a=old --conf=spark.a=new -v app.py --conf spark.a=own"
	for name, c := range map[string]struct {
		edit               func(*Command)
		options, arguments string
	}{
		"Set": {func(c *Command) { c.Set("spark.a", "1"); c.Set("spark.b", "2") },
			"-Xss1m -Dspark.a=1 -Dspark.b=2", "-v --conf spark.a=1 --conf spark.b=2 app.py --conf spark.a=own"},
		"Replace": {func(c *Command) { c.Replace("spark.a", "1"); c.Replace("spark.b", "2") },
			"-Dspark.a=1 -Xss1m", "-c spark.a=1 --conf=spark.a=1 -v app.py --conf spark.a=own"},
		"Delete":    {func(c *Command) { c.Delete("spark.a") }, "-Xss1m", "-v app.py --conf spark.a=own"},
		"SetOption": {func(c *Command) { c.SetOption("spark.a", "1") }, "-Xss1m -Dspark.a=1", arguments},
		"SetDefault": {func(c *Command) { c.SetDefault("spark.a", "1"); c.SetDefault("spark.b", "2") },
			"-Dspark.b=2 " + options, arguments},
	} {
		given := submitCommand(options, arguments)
		got := given
		c.edit(&got)
		if want := submitCommand(c.options, c.arguments); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
		if !reflect.DeepEqual(given, submitCommand(options, arguments)) {
			t.Errorf("%s: the original command has changed: %q", name, given)
		}
	}
}

// FuzzCommand checks that an edit changes one property and nothing else.
func FuzzCommand(f *testing.F) {
	f.Add("-Dspark.a=1 -D -Dspark.b -Xss1m", "--conf spark.a=2 -c b --conf=spark.c=3 -v app.py --conf spark.a=4", "x=y")
	f.Add("", "--conf= - --name", "")
	f.Fuzz(func(t *testing.T, options, arguments, value string) {
		given := submitCommand(options, arguments)
		c := given
		c.DeleteFunc(func(_, _ string) bool { return false })
		if !slices.Equal(c.JavaOpts, given.JavaOpts) || !slices.Equal(c.Arguments, given.Arguments) {
			t.Fatalf("no edit has changed %q to %q", given, c)
		}
		want := given.Properties()
		want["spark.a"] = value
		if c.Set("spark.a", value); !maps.Equal(c.Properties(), want) {
			t.Errorf("after Set: %q, want %q", c.Properties(), want)
		}
		delete(want, "spark.a")
		if c.Delete("spark.a"); !maps.Equal(c.Properties(), want) {
			t.Errorf("after Delete: %q, want %q", c.Properties(), want)
		}
	})
}
