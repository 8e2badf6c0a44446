package launch

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

func TestOutOfMemoryIsExplained(t *testing.T) {
	t.Parallel()
	const oom, lost = "java.lang.OutOfMemoryError: ", "WARN TaskSetManager: Lost task 0.0 in stage 0.0\n"
	const script = `printf '%s\n' "$LOG" >&2; exit 52`
	for _, c := range []struct {
		log              string
		lend             bool
		executor, driver string // "" for no cause
	}{
		{oom + "Java heap space", true,
			"the executor ran out of memory (Java heap space) at its ceiling of 256 MiB, with a request of 64 MiB: " +
				"raise spark.executor.memory", "256 MiB, with a request of 64 MiB: raise spark.driver.memory"},
		{"Caused by: " + oom + "GC overhead limit exceeded", false,
			"fixed heap of 64 MiB: raise spark.executor.memory", "off on the worker, see " + config.KeyMemoryBurst},
		{lost + "Caused by: " + oom + "Java heap space", true, "Java heap space", ""},
		{lost + "An error occurred while calling o1.collect.\n: " + oom + "Java heap space", true, "heap", "heap"},
		{lost + `Exception in thread "main" ` + oom + "Metaspace", true,
			"-XX:MaxMetaspaceSize in spark.executor.extraJavaOptions", "spark.driver.extraJavaOptions"},
		{"io.netty.util.internal.OutOfDirectMemoryError: failed to allocate", true, "(direct", "MaxDirectMemorySize"},
		{oom + "unable to create native thread: possibly out of memory", true, "(native threads)", "maxProcesses"},
		{"org.apache.spark.memory.SparkOutOfMemoryError: Unable to acquire 1 bytes", true, "", ""},
	} {
		configure := func(cfg *Config) {
			if cfg.Env["LOG"] = c.log; c.lend {
				lending(t, cfg)
			}
		}
		check := func(got, without, want string) {
			if !strings.Contains(got, want) || (got == without) != (want == "") {
				t.Errorf("%q: got %q, want %q", c.log, got, want)
			}
		}
		f := newFixture(t, script, func(cfg *ExecutorsConfig) { configure(&cfg.Config) })
		f.Start(spec(t, 0))
		f.expect(t, fsm.ExecutorRunning)
		check(f.expect(t, fsm.ExecutorExited).Message, "Command exited with code 52", c.executor)
		d := newDrivers(t, script, func(cfg *DriversConfig) { configure(&cfg.Config) })
		d.Start(driverSpec(t))
		d.expect(fsm.DriverRunning)
		check(d.expect(fsm.DriverFailed).Message, "exit code 52", c.driver)
	}
}

// The texts of the errors come from the JVM on the PATH.
func TestOutOfMemoryOfARealJVM(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("long test")
	}
	if _, err := exec.LookPath("javac"); err != nil {
		t.Skip("needs a JDK")
	}
	source := filepath.Join(t.TempDir(), "Fill.java")
	if err := os.WriteFile(source, []byte(`class Fill {
		static void show(Runnable r) { try { r.run(); } catch (OutOfMemoryError e) { System.out.println(e); } }
		public static void main(String[] args) {
			show(() -> System.out.print(new byte[1 << 30]));
			show(() -> java.nio.ByteBuffer.allocateDirect(1 << 30));
			show(() -> System.out.print(new byte[Integer.MAX_VALUE]));
		}
	}`), 0o644); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command("java", "-Xmx64m", "-XX:TieredStopAtLevel=1", source).Output()
	var kinds []string
	for line := range strings.Lines(string(out)) {
		kinds = append(kinds, lastOutOfMemory([]byte(line), false))
	}
	if got := strings.Join(kinds, ", "); err != nil || got != "Java heap space, direct buffer memory, array size" {
		t.Errorf("got %q, %v from:\n%s", got, err, out)
	}
}

func FuzzLastOutOfMemory(f *testing.F) {
	f.Add("Lost task \nTerminating due to java.lang.OutOfMemoryError: Metaspace", true)
	f.Fuzz(func(t *testing.T, log string, isDriver bool) {
		if kind := lastOutOfMemory([]byte(log), isDriver); kind != "" && !strings.Contains(log, "MemoryError") {
			t.Errorf("%q in %q", kind, log)
		}
	})
}
