package measure

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// holder keeps 100 MiB alive in a much larger heap, after as much garbage has been promoted.
const holder = `public class Holder {
  static byte[][] live = new byte[2000][];
  public static void main(String[] args) throws Exception {
    for (int round = 0; round < 2; round++) {
      for (int i = 0; i < live.length; i++) live[i] = new byte[52_400];
      System.gc();
    }
    System.out.println();
    System.in.read();
  }
}`

func TestLiveHeapOfRealJVM(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	source := filepath.Join(t.TempDir(), "Holder.java")
	if err := os.WriteFile(source, []byte(holder), 0o600); err != nil {
		t.Fatal(err)
	}
	for option, measured := range map[string]bool{"-XX:+UseG1GC": true, "-XX:+UseParallelGC": true,
		"-XX:+UseZGC": false, "-XX:-UsePerfData": false} {
		t.Run(option, func(t *testing.T) {
			cmd := exec.Command(testtool.Path(t, "java"), "-Xms512m", "-Xmx1g", "-XX:TieredStopAtLevel=1",
				option, source)
			in, _ := cmd.StdinPipe()
			out, _ := cmd.StdoutPipe()
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			defer func() { _, _ = in.Close(), cmd.Wait() }()
			if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
				t.Fatal(err)
			}
			u := &clusterpb.ProcessUsage{}
			heapWatch{}.observe(Process{PID: cmd.Process.Pid}, tree{}, interval, u)
			if mb := u.GetLiveHeapMb(); measured && (mb < 100 || mb > 140) || !measured && mb != 0 {
				t.Errorf("live heap of %d MiB", mb)
			}
		})
	}
}

func TestOnlyBusyTimeCountsAsWork(t *testing.T) {
	t.Parallel()
	w := heapWatch{searches: maxSearches}
	for i, step := range []struct {
		cores   float64
		elapsed time.Duration
		worked  bool
	}{{1, 40 * time.Second, false}, {0.05, time.Hour, false}, {0.5, 20 * time.Second, true}, {0, time.Hour, true}} {
		u := &clusterpb.ProcessUsage{Cores: step.cores}
		if w = w.observe(Process{}, tree{}, step.elapsed, u); u.GetWorked() != step.worked {
			t.Errorf("step %d: worked is %v", i, u.GetWorked())
		}
	}
}
