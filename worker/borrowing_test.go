package worker

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/sandbox/cgroups"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestAdoptedExecutorKeepsItsCeiling(t *testing.T) {
	workertest.OtherUsers(t)
	limits, err := cgroups.Open(config.GiB)
	if errors.Is(err, cgroups.ErrUnavailable) {
		t.Skip(err)
	}
	if err := errors.Join(err, limits.Close()); err != nil {
		t.Fatal(err)
	}
	w := startSupervised(t, "spark.firesteel.worker.runAs=70001", "spark.firesteel.worker.memoryLimit=1000m",
		config.KeyMemoryBurst+"=4", "JDK_JAVA_OPTIONS=-XX:+UseG1GC")
	workertest.WriteFile(t, filepath.Join(w.java, "../../release"), `JAVA_VERSION="21.0.5"`, 0o644)
	executor := w.launchExecutor(w.session(first), 0)
	w.configure(config.KeyMemoryBurst + "=2")
	w.killAgent()
	s := w.session(crashed)
	// The new agent ranks it again. As the only tree, it is the first victim.
	w.must(cgroups.SetOOMScoreAdj(executor, 0))
	score := fmt.Sprintf("/proc/%d/oom_score_adj", executor)
	for deadline := time.Now().Add(workertest.Patience); !strings.HasPrefix(workertest.ReadFile(t, score), "9"); {
		if time.Sleep(20 * time.Millisecond); time.Now().After(deadline) { // the kernel reports no change
			t.Fatalf("oom_score_adj stays %s", workertest.ReadFile(t, score))
		}
	}
	log := fmt.Sprintf("/proc/%d/cwd/stderr", executor)
	w.must(os.WriteFile(log, []byte("java.lang.OutOfMemoryError: Java heap space\n"), 0))
	w.exit7(executor)
	if r := s.executor(0, exited); !strings.Contains(r.GetMessage(), "at its ceiling of 256 MiB") {
		t.Errorf("report %v", r)
	}
}
