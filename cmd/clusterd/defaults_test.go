package main

import (
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/master"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/test/testutil/testtool"
	"github.com/firesteel/firesteel/worker"
	"github.com/urfave/cli/v2"
)

// configOf returns what a command line makes of a master or a worker, without starting it.
func configOf(t *testing.T, args []string) (cfg any, err error) {
	app := newApp()
	app.Writer, app.ErrWriter = io.Discard, io.Discard
	app.Command("master").Action = func(c *cli.Context) (err error) { cfg, err = masterConfig(c); return err }
	app.Command("worker").Action = func(c *cli.Context) (err error) { cfg, err = workerConfig(c); return err }
	err = app.RunContext(t.Context(), sparkArguments(app, append([]string{"clusterd"}, args...)))
	return cfg, err
}

// effectiveFlags returns the flags whose default depends on the environment, with their effective values.
func effectiveFlags(cfg any) map[string]any {
	if m, ok := cfg.(master.Config); ok {
		return map[string]any{"host": m.Spark.Host, "port": m.Spark.Port, "webui-port": m.Spark.UI.Port,
			"rest-port": m.Spark.REST.Port, "bootstrap-expect": m.BootstrapExpect}
	}
	w := cfg.(worker.Config).Spark
	return map[string]any{"host": w.Host, "port": w.Port, "webui-port": w.UI.Port, "cores": w.Cores,
		"memory": fmt.Sprint(w.MemoryMiB, "m"), "work-dir": w.WorkDir}
}

// TestFlagAtItsDefaultChangesNothing gives each flag of master and worker the value that it has anyway. It
// is not parallel, since it sets the environment.
func TestFlagAtItsDefaultChangesNothing(t *testing.T) {
	for _, name := range []string{"SPARK_HOME", "SPARK_CONF_DIR", "FIRESTEEL_CONF_DIR"} {
		t.Setenv(name, "") // a spark-env.sh would start this program again
	}
	t.Setenv("SPARK_LOCAL_IP", "127.0.0.1")
	dir := t.TempDir()
	m1, w1 := filepath.Join(dir, "m1"), filepath.Join(dir, "w1")
	output, err := exec.CommandContext(t.Context(), "clusterd", "init", "--data-dir", m1, "127.0.0.1").CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	if err := issueBy(t, m1, authority.Worker, "w1").Store(credentialsDir(w1)); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"master", "--id", "m1", "--data-dir", filepath.Join(dir, "plain")}, {"master", "--id", "m1", "--data-dir", m1},
		{"worker", "spark://127.0.0.1:1"}, {"worker", "--data-dir", w1, "spark://127.0.0.1:1"},
	} {
		before, err := configOf(t, args)
		if err != nil {
			t.Fatal(args, err)
		}
		for _, f := range newApp().Command(args[0]).Flags {
			name := f.Names()[0]
			value, known := effectiveFlags(before)[name]
			if !known {
				value = f.(cli.DocGenerationFlag).GetValue()
			}
			if _, isBool := f.(*cli.BoolFlag); isBool {
				value = false
			}
			if slices.Contains(args, "--"+name) || name == "help" {
				continue
			}
			flag := fmt.Sprintf("--%s=%v", name, value)
			after, err := configOf(t, slices.Insert(slices.Clone(args), 1, flag))
			differences := testtool.Diff(before, after, "Logger", "OwnLog", "Credentials", "Conf", "foundHost")
			if err != nil || len(differences) > 0 {
				t.Errorf("%q with %s: %v %.300q", args, flag, err, differences)
			}
		}
	}
}

// issueBy returns new credentials by the CA in a master's data directory.
func issueBy(t *testing.T, dataDir string, role authority.Role, id string) *authority.Credentials {
	t.Helper()
	own, err := authority.Load(credentialsDir(dataDir))
	if err != nil {
		t.Fatal(err)
	}
	ca, err := own.Bundle().Authority()
	if err != nil {
		t.Fatal(err)
	}
	issued, err := ca.Credentials(role, id)
	if err == nil {
		err = issued.Change(func(authority.Bundle) (authority.Bundle, error) { return own.Bundle().ForWorker(), nil })
	}
	if err != nil {
		t.Fatal(err)
	}
	return issued
}
