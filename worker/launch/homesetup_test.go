package launch

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestSparkEnvOfASecondHomeShapesItsProcesses(t *testing.T) {
	t.Parallel()
	first, second := workertest.FakeHome(t), workertest.FakeHome(t)
	jdk := filepath.Join(second, "jdk")
	workertest.WriteFile(t, filepath.Join(jdk, "bin", "java"),
		"#!/bin/sh\necho $(umask) $(ulimit -n) $OWN \"$@\"\n", 0o755)
	workertest.WriteFile(t, filepath.Join(second, "conf", "spark-env.sh"),
		"umask 027; ulimit -n 300; OWN=second JAVA_HOME=$SPARK_HOME/jdk SPARK_DIST_CLASSPATH=/hadoop.jar", 0o644)
	env := config.Env{"PATH": os.Getenv("PATH")}
	setups, err := config.LoadHomeSetups(t.Context(), env, env, []string{first, second})
	if err != nil {
		t.Fatal(err)
	}
	jvm := JVM{SparkHome: second, MemoryMiB: 1,
		Command: messages.Command{MainClass: "Main", Arguments: []string{"$OWN"}}}
	line, err := jvm.CommandLine(CommandConfig{Env: env, Homes: setups})
	if err != nil {
		t.Fatal(err)
	}
	path, args := line.Exec()
	out, err := (&exec.Cmd{Path: path, Args: args, Env: line.Env}).CombinedOutput()
	if got := string(out); err != nil || !strings.HasPrefix(got, "0027 300 second -cp "+second+"/conf/:") ||
		!strings.HasSuffix(got, ":/hadoop.jar -Xmx1M Main $OWN\n") {
		t.Errorf("got %q, %v", got, err)
	}
}
