package launch

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/test/testutil/testtool"
	"github.com/firesteel/firesteel/worker/workertest"
)

// awaitScore waits until the oom_score_adj of a process is below a value.
func awaitScore(t *testing.T, pid, below int) {
	t.Helper()
	for deadline, score := time.Now().Add(workertest.Patience), below; score >= below; {
		time.Sleep(20 * time.Millisecond) // the kernel reports no change of a score
		_, err := fmt.Sscan(workertest.ReadFile(t, fmt.Sprintf("/proc/%d/oom_score_adj", pid)), &score)
		if err != nil || time.Now().After(deadline) {
			t.Fatalf("the oom_score_adj stays %d: %v", score, err)
		}
	}
}

// The neighbor is the largest process, the one that allocates, and far above its heap.
func TestTreeOfSmallProcessesIsKilledBeforeDeclaredOffHeap(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("long test")
	}
	const script = `for i in $CHILDREN; do perl -e 'push @all, chr($_) x (1 << 20) for 1 .. 90; sleep' & done; `
	f := newFixture(t, script+growingJava, func(c *ExecutorsConfig) {
		c.Memory = limited(t, 1400*config.MiB, config.MemorySize{})
	})
	neighbor, culprit := spec(t, 0), spec(t, 1)
	var grow func(int)
	neighbor.Command.Environment, grow = memoryUser(t, 0)
	neighbor.NonHeap.OffHeapMB = 500
	culprit.Command.Environment, _ = memoryUser(t, 0)
	culprit.Command.Environment["CHILDREN"] = "1 2 3 4 5 6 7 8"
	for _, s := range []ExecutorSpec{neighbor, culprit} {
		f.Start(s)
		f.expect(t, fsm.ExecutorRunning)
	}
	awaitScore(t, f.Running()[0].PID, 170) // the culprit is more than 200 MiB above its reservation
	grow(800)
	if r := f.expect(t, fsm.ExecutorExited); r.ExecID != 1 || !strings.Contains(r.Message, "Python or other child") ||
		!strings.Contains(r.Message, "raise spark.executor.memoryOverhead") {
		t.Fatalf("killed: %+v", r)
	}
	grow(0)
}

func TestExplicitSizesRaiseTheLimitOfAProcess(t *testing.T) {
	t.Parallel()
	f := newFixture(t, `exec perl -e 'push @all, chr($_ % 99) x (1 << 20) for 1 .. 300'`, func(c *ExecutorsConfig) {
		c.Memory = limited(t, 0, config.MemorySize{Bytes: 100 * config.MiB})
		c.Memory.Offered = config.GiB
	})
	for id, c := range []struct {
		fsm.NonHeap
		want string
	}{
		{fsm.NonHeap{OffHeapMB: 300}, "code 0"},
		{fsm.NonHeap{OffHeapMB: 1, OverheadMB: 110, PySparkMB: 2}, "the limit of 177 MiB"},
		{fsm.NonHeap{OffHeapMB: 100 << 10}, "the limit of 164 MiB"},
	} {
		s := spec(t, id)
		s.NonHeap = c.NonHeap
		f.Start(s)
		f.expect(t, fsm.ExecutorRunning)
		if r := f.expect(t, fsm.ExecutorExited); !strings.Contains(r.Message, c.want) {
			t.Errorf("%+v: %q", c, r.Message)
		}
	}
}

// borrower prints the collection interval before a loan, during it, and after it has been returned.
const borrower = `public class Borrower {
  static Object loan;
  static String next(String last) throws Exception {
    var vm = java.lang.management.ManagementFactory.getPlatformMXBean(com.sun.management.HotSpotDiagnosticMXBean.class);
    for (long end = System.nanoTime() + 120_000_000_000L; System.nanoTime() < end; Thread.sleep(50)) {
      String now = vm.getVMOption("G1PeriodicGCInterval").getValue();
      if (!now.equals(last)) return now;
    }
    return "unchanged";
  }
  public static void main(String[] args) throws Exception {
    String before = next("");
    loan = new byte[200 << 20];
    String during = next(before);
    loan = null;
    System.out.print(before + " " + during + " " + next(during));
  }
}`

func TestPeriodicCollectionLastsAsLongAsTheLoan(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("long test")
	}
	java, p := testtool.Path(t, "java"), &preparation{cfg: &Config{}, dir: t.TempDir(), memoryMiB: 128}
	option, err := p.periodicCollection(java)
	if err == nil {
		err = os.WriteFile(filepath.Join(p.dir, "Borrower.java"), []byte(borrower), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), java, append(elasticOptions(p.memoryMiB), option, "-Xmx512m",
		"-XX:+UseG1GC", "-XX:TieredStopAtLevel=1", "Borrower.java")...)
	cmd.Dir = p.dir
	if out, err := cmd.Output(); string(out) != "0 10000 0" {
		t.Errorf("intervals %q: %v", out, err)
	}
}
