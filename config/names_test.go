package config

import (
	"errors"
	"strings"
	"testing"
)

// TestMisspeltNames starts masters and workers with settings of Firesteel that do not exist.
func TestMisspeltNames(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ given, meant string }{
		{"spark.firesteel.worker.massloss.share", "spark.firesteel.worker.massLoss.share"},
		{"spark.firesteel.driverLease", "spark.firesteel.worker.driverLease"},
		{"spark.firesteel.authenticate.requried", "spark.firesteel.authenticate.required"},
		{"spark.firesteel.worker.quarantine.maximum", "spark.firesteel.worker.quarantine.max"},
	} {
		host := "localhost"
		env := Env{"SPARK_DAEMON_JAVA_OPTS": "-D" + c.given + "=1"}
		_, masterErr := LoadMaster(MasterFlags{Host: &host}, env)
		_, workerErr := LoadWorker(WorkerFlags{Host: &host}, env)
		for _, err := range []error{masterErr, workerErr} {
			if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), c.given) ||
				!strings.Contains(err.Error(), "did you mean "+c.meant+"?") {
				t.Errorf("%s: %v", c.given, err)
			}
		}
	}
}

// TestNamesWithFreeWords matches settings of which the user chooses a part.
func TestNamesWithFreeWords(t *testing.T) {
	t.Parallel()
	const name = "spark.firesteel.team.<name>.secret"
	for key, want := range map[string]bool{"spark.firesteel.team.a.secret": true, "spark.firesteel.team..secret": false,
		"spark.firesteel.team.secret": false, "spark.firesteel.team.a.secrets": false} {
		if got := matchesName(name, key); got != want {
			t.Errorf("%s: %t", key, got)
		}
	}
}
