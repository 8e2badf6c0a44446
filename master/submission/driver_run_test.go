package submission

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/spark/releases"
)

// The submitter's options come after the worker's, so they would name another driver's run.
func TestSubmitterCannotSetTheDriverRun(t *testing.T) {
	t.Parallel()
	for _, program := range []string{"file:/x/job.py", "file:/x/job.jar"} {
		request := &driverspec.Request{AppResource: program, MainClass: "Main", Args: []string{},
			Properties: map[string]string{"spark.executorEnv." + releases.DriverRun: "driver-of-alice",
				"spark.executorEnv.OTHER": "kept"}}
		d, err := request.Describe("spark://m1:7077", nil)
		if err != nil {
			t.Fatal(err)
		}
		hideSecret(&d.Command)
		line := strings.Join(append(d.Command.JavaOpts, d.Command.Arguments...), " ")
		if strings.Contains(line, "driver-of-alice") || !strings.Contains(line, "OTHER=kept") {
			t.Errorf("%s: %s", program, line)
		}
	}
}
