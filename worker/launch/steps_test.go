package launch

import (
	"testing"

	"github.com/firesteel/firesteel/internal/driverspec"
	"github.com/firesteel/firesteel/worker/internal/workertest"
)

// preparationOf returns a driver that is ready for its steps.
func preparationOf(t *testing.T, spec DriverSpec, cfg DriversConfig, dir string) *preparation {
	p := (&driverRun{ctx: t.Context(), spec: spec, cfg: &cfg, log: workertest.Silent()}).newPreparation()
	p.dir = dir
	return p
}

// submitArguments returns the arguments of a driver that runs SparkSubmit.
func submitArguments(arguments ...string) []string {
	return append([]string{"{{WORKER_URL}}", "{{USER_JAR}}", driverspec.SparkSubmit}, arguments...)
}
