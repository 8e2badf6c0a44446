package launch

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/jvm/classdata"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestReasonForAStartWithoutAnArchive(t *testing.T) {
	t.Parallel()
	home, java := workertest.FakeHome(t), workertest.FakeJava(t, "")
	cfg := CommandConfig{Env: config.Env{"JAVA_HOME": java}, ClassData: classdata.New(classdata.Config{
		Enabled: true, Dir: t.TempDir(), Log: workertest.Silent(),
		Homes: []classdata.Home{{Dir: home, Java: java + "/bin/java", Jars: []string{home + "/jars/*"}}},
	})}
	for option, want := range map[string]string{
		"-javaagent:own.jar=secret":            "without a class data archive: the JVM option -javaagent is set.\n",
		"-javaagent:" + loanAgentFile + "=1,2": "is a wrapper", // the next check
	} {
		jvm := JVM{SparkHome: home, archived: true, Command: messages.Command{JavaOpts: []string{option}}}
		if line, err := jvm.CommandLine(cfg); err != nil || !strings.Contains(line.notice, want) {
			t.Errorf("%s: got %q (%v), want %q", option, line.notice, err, want)
		}
	}
}
