package submission

import (
	"testing"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/spark/messages"
)

func TestProgramOfADriver(t *testing.T) {
	t.Parallel()
	const sparkSubmit = driverspec.SparkSubmit
	for _, c := range []struct {
		jar  string
		args []string
		want string
	}{
		{"https://repo/etl.jar", []string{"org.acme.Etl", "x.py"}, "org.acme.Etl"},
		{"https://me:secret@repo/jobs/etl.py?signature=secret",
			[]string{sparkSubmit, "--conf", "spark.app.name=x", "{{USER_JAR}}", "a"}, "etl.py"},
		{"file:/x/lib.zip", []string{sparkSubmit, "--conf", "spark.files=/y/other.py", "/x/etl.R", "a"}, "etl.R"},
		{"", []string{sparkSubmit, "--version"}, sparkSubmit},
		{"s3a://b/app.jar", []string{sparkSubmit, "--class", "X"}, "app.jar"},
	} {
		d := &messages.DriverDescription{JarURL: c.jar, Command: messages.Command{
			MainClass: "org.apache.spark.deploy.worker.DriverWrapper",
			Arguments: append([]string{"{{WORKER_URL}}", "{{USER_JAR}}"}, c.args...),
		}}
		if got := programOf(d); got != c.want {
			t.Errorf("%q %q: %q, want %q", c.jar, c.args, got, c.want)
		}
	}
}
