package submission

import (
	"cmp"
	"net/url"
	"path"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/spark/messages"
)

// maxProgramName bounds the names below, in bytes.
const maxProgramName = 256

// programOf returns the name of what a driver runs: its main class, or the file name of a script.
// The rest of the script's URL is left out, since it may contain a signature or a password.
func programOf(d *messages.DriverDescription) string {
	c := driverspec.Command(d.Command)
	main := c.ApplicationClass()
	if main != driverspec.SparkSubmit {
		return clip(main)
	}
	c.DeleteFunc(func(_, _ string) bool { return true }) // a property can end in .py, too
	for _, f := range append([]string{d.JarURL}, c.Arguments...) {
		if driverspec.IsScript(f) {
			return clip(fileName(f))
		}
	}
	if d.JarURL != "" {
		return clip(fileName(d.JarURL))
	}
	return main
}

func fileName(resource string) string {
	if u, err := url.Parse(resource); err == nil && u.Path != "" {
		resource = u.Path
	}
	return path.Base(resource)
}

// submitterOf returns the application's name and the user of a submission. Each may be empty.
func submitterOf(d *messages.DriverDescription) (appName, user string) {
	appName = driverspec.CommandOf(&d.Command).Get(appconf.AppNameKey)
	user = cmp.Or(d.Command.Environment["SPARK_USER"], d.Command.Environment["HADOOP_USER_NAME"])
	return clip(appName), clip(user)
}

func clip(name string) string {
	if len(name) > maxProgramName {
		name = name[:maxProgramName]
	}
	return strings.ToValidUTF8(name, "")
}
