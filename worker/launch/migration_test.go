package launch

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/spark/messages"
)

func TestMigrationOptionsAreDefaults(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	for _, dir := range []string{"jars", "bin"} {
		if err := os.Mkdir(filepath.Join(home, dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(home, "bin", "java"), nil, 0o700); err != nil {
		t.Fatal(err)
	}
	const storage, ignore = "spark.storage.decommission.enabled", "spark.stage.ignoreDecommissionFetchFailure"
	for _, tc := range []struct {
		migrate bool
		own     []string
		want    string
	}{
		{true, nil, "true"},
		{true, []string{"-D" + storage + "=false", "-D" + ignore + "=false"}, "false"},
		{false, nil, ""},
	} {
		cfg := CommandConfig{Env: config.Env{"JAVA_HOME": home}, Migrate: tc.migrate}
		command := messages.Command{MainClass: "Main", JavaOpts: tc.own}
		executor, err := ExecutorCommandLine(ExecutorSpec{Command: command, SparkHome: home}, cfg)
		if got := (&driverspec.Command{JavaOpts: executor.Args}).Get(storage); err != nil || got != tc.want {
			t.Errorf("%+v: the executor has %q, error %v", tc, got, err)
		}
		driver, err := DriverCommandLine(DriverSpec{Command: command, SparkHome: home}, "", cfg)
		if got := (&driverspec.Command{JavaOpts: driver.Args}).Get(ignore); err != nil || got != tc.want {
			t.Errorf("%+v: the driver has %q, error %v", tc, got, err)
		}
	}
}
