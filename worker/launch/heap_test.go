package launch

import (
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/worker/workertest"
)

// lending makes a worker lend memory to JVMs that use G1 on any host.
func lending(t *testing.T, c *Config) {
	c.Memory.Burst, c.Memory.All, c.Memory.Offered = 4, 200*config.GiB, 100*config.GiB
	c.Env["JDK_JAVA_OPTIONS"] = "-XX:+UseG1GC"
	setJavaVersion(t, c, "17.0.9")
}

// openJ9 is a version for setJavaVersion that adds a line to the release file.
const openJ9 = "17.0.9\"\nJVM_VARIANT=\"Openj9"

func setJavaVersion(t *testing.T, c *Config, version string) {
	workertest.WriteFile(t, filepath.Join(c.Env["JAVA_HOME"], "release"), `JAVA_VERSION="`+version+`"`, 0o644)
}

func TestHeapCeiling(t *testing.T) {
	t.Parallel()
	type change func(*testing.T, *Config, *ExecutorSpec)
	option := func(options string) change {
		return func(_ *testing.T, _ *Config, s *ExecutorSpec) { s.Command.JavaOpts = strings.Fields(options) }
	}
	variable := func(name, value string) change {
		return func(_ *testing.T, _ *Config, s *ExecutorSpec) { s.Command.Environment[name] = value }
	}
	worker := func(f func(*Config)) change { return func(_ *testing.T, c *Config, _ *ExecutorSpec) { f(c) } }
	request := func(mib int) change { return func(_ *testing.T, _ *Config, s *ExecutorSpec) { s.MemoryMiB = mib } }
	java := func(v string) change {
		return func(t *testing.T, c *Config, _ *ExecutorSpec) { setJavaVersion(t, c, v) }
	}
	overhead := func(bytes int64) change { return worker(func(c *Config) { c.Memory.Overhead.Bytes = bytes }) }
	for name, c := range map[string]struct {
		change     change
		ceilingMiB int64
		fixed      string
	}{
		"default":          {option(""), 4096, ""},
		"harmless options": {option("-Xlog:gc -XX:+HeapDumpOnOutOfMemoryError -XX:MaxMetaspaceSize=1g"), 4096, ""},
		"lowered":          {variable(burstVariable, "1.5"), 1536, ""},
		"not raised":       {variable(burstVariable, "8"), 4096, ""},
		"opted out":        {variable(burstVariable, "1"), 0, "the application sets"},
		"disabled":         {worker(func(c *Config) { c.Memory.Burst = 0 }), 0, "borrowing is off"},
		"small worker":     {worker(func(c *Config) { c.Memory.Offered = 3 * config.GiB }), 3072, ""},
		"whole worker":     {request(100 << 10), 0, "all of the worker's memory"},
		"small pointers":   {request(16 << 10), 30 << 10, ""},
		"last small heap":  {request(31 << 10), 0, "compressed pointers"},
		"large pointers":   {request(32 << 10), 100 << 10, ""},
		"large overhead":   {overhead(config.GiB), 2048 - 384, ""},
		"small overhead":   {overhead(384 * config.MiB), 0, "memoryOverhead"},
		"collector":        {option("-XX:+UseParallelGC"), 0, "UseParallelGC"},
		"no G1":            {option("-XX:-UseG1GC"), 0, "-UseG1GC"},
		"G1 tuning":        {option("-XX:G1HeapRegionSize=16m"), 0, "G1HeapRegionSize"},
		"argument file":    {option("@/home/ana/options"), 0, `"@file"`},
		"options file":     {option("-XX:VMOptionsFile=/home/ana/options"), 0, `"-XX:VMOptionsFile"`},
		"tool options":     {variable("JAVA_TOOL_OPTIONS", "-Da=b '-Xms1g'"), 0, "-Xms1g"},
		"own pool":         {variable("_JAVA_OPTIONS", "-Dspark.testing.memory=1"), 0, "spark.testing.memory"},
		"site variable":    {worker(func(c *Config) { c.Env["_JAVA_OPTIONS"] = "-XX:MaxRAM=1g" }), 0, "MaxRAM"},
		"site file": {func(t *testing.T, _ *Config, s *ExecutorSpec) {
			workertest.WriteFile(t, filepath.Join(s.SparkHome, "conf", "java-opts"), "-Xmn100m", 0o644)
		}, 0, "-Xmn100m"},
		"one CPU": {variable("JDK_JAVA_OPTIONS", "-XX:ActiveProcessorCount=1"), 0, "one CPU"},
		"little memory": {worker(func(c *Config) {
			c.Env["JDK_JAVA_OPTIONS"], c.Memory.All = "-XX:ActiveProcessorCount=2", 1500*config.MiB
		}), 0, "less than 1792 MiB"},
		"G1 by default": {variable("JDK_JAVA_OPTIONS", "-XX:ActiveProcessorCount=2"), 4096, ""},
		"off-heap":      {func(_ *testing.T, _ *Config, s *ExecutorSpec) { s.NonHeap.OffHeapMB = 98 << 10 }, 2048, ""},
		"Java 11":       {java("11.0.2"), 0, "Java 17 to 25"},
		"Java 25":       {java("25.0.3"), 4096, ""},
		"OpenJ9":        {java(openJ9), 0, "OpenJ9"},
		"Java 26":       {java("26"), 0, "Java 17 to 25"},
		"release is a pipe": {func(t *testing.T, _ *Config, s *ExecutorSpec) {
			home := workertest.FakeJava(t, "")
			if err := syscall.Mkfifo(filepath.Join(home, "release"), 0o600); err != nil {
				t.Fatal(err)
			}
			s.Command.Environment["JAVA_HOME"] = home
		}, 0, "Java 17 to 25"},
	} {
		t.Run(name, func(t *testing.T) {
			e, s := &Executors{cfg: ExecutorsConfig{Config: testConfig(t, t.TempDir(), "")}}, spec(t, 0)
			s.MemoryMiB, s.Command.Environment = 1024, map[string]string{}
			lending(t, &e.cfg.Config)
			c.change(t, &e.cfg.Config, &s)
			p := (&executorRun{Executors: e, entry: &executorEntry{}, spec: s}).newPreparation()
			if err := planHeap(p); err != nil {
				t.Fatal(err)
			}
			if p.heap.Ceiling != c.ceilingMiB*config.MiB || !strings.Contains(p.heap.Fixed, c.fixed) {
				t.Errorf("got %d MiB, %q", p.heap.Ceiling/config.MiB, p.heap.Fixed)
			}
			if c.ceilingMiB == 0 && !slices.Equal(p.command.JavaOpts, s.Command.JavaOpts) {
				t.Errorf("a fixed heap has the options %q", p.command.JavaOpts)
			}
		})
	}
}

func TestElasticCommandLines(t *testing.T) {
	t.Parallel()
	const script, pin, direct = `echo "$@"`, "-Dspark.testing.memory=67108864 ", "-XX:MaxDirectMemorySize=64M "
	elastic := strings.Join(elasticOptions(64), " ") + " -XX:G1PeriodicGCInterval=10000 " // it cannot load agents
	f := newFixture(t, script, func(c *ExecutorsConfig) { lending(t, &c.Config) })
	run := func(id int, burst string, options ...string) (stdout, stderr string) {
		s := spec(t, id)
		s.Command.JavaOpts, s.Command.Environment = options, map[string]string{burstVariable: burst}
		f.Start(s)
		f.expect(t, fsm.ExecutorRunning)
		f.expect(t, fsm.ExecutorExited)
		dir := filepath.Join(f.work, s.Key().String())
		line := strings.Replace(workertest.ReadFile(t, dir+"/stdout"), strings.Join(lossOptions(dir), " ")+" ", "", 1)
		return line, workertest.ReadFile(t, dir+"/stderr")
	}
	if got, _ := run(0, ""); !strings.HasSuffix(got, "* -Xmx256M "+elastic+direct+pin+"Main 0\n") {
		t.Errorf("executor: %s", got)
	}
	const ownDirect = "-XX:MaxDirectMemorySize=1g"
	if got, _ := run(1, "", ownDirect); !strings.Contains(got, elastic+pin+ownDirect) {
		t.Errorf("executor with its own direct memory: %s", got)
	}
	if got, log := run(2, "2", "-Xms8m"); !strings.Contains(got, "* -Xmx64M -Xms8m Main") ||
		!strings.Contains(log, `FIRESTEEL_MEMORY_BURST not applied: the JVM option "-Xms8m" is set.`) {
		t.Errorf("executor with its own heap: %s\n%s", got, log)
	}
	invalid := spec(t, 3)
	invalid.Command.Environment = map[string]string{burstVariable: "off"}
	f.Start(invalid)
	if r := f.expect(t, fsm.ExecutorFailed); !r.UserFault || !strings.Contains(r.Message, "invalid "+burstProperty) {
		t.Errorf("invalid value: %+v", r)
	}

	for want, change := range map[string]func(*DriverSpec){
		"-Xmx256M": func(*DriverSpec) {},
		"-Xmx128M": func(s *DriverSpec) { s.Command.JavaOpts = []string{"-D" + burstProperty + "=2"} },
		"-Xmx192M": func(s *DriverSpec) {
			s.Command.JavaOpts = []string{"-D" + burstProperty + "=1"}
			s.Command.Environment = map[string]string{burstVariable: "3"}
			s.Server = &ServerSpec{Kind: "connect", Token: "t"}
		},
	} {
		d, s := newDrivers(t, script, func(c *DriversConfig) { lending(t, &c.Config) }), driverSpec(t)
		change(&s)
		d.Start(s)
		d.expect(fsm.DriverRunning)
		d.expect(fsm.DriverFinished)
		got := workertest.ReadFile(t, filepath.Join(d.work, s.RunID, "stdout"))
		if !strings.Contains(got, want) || !strings.Contains(got, elastic+direct) ||
			strings.Contains(got, "testing.memory") {
			t.Errorf("driver, want %s: %s", want, got)
		}
	}
}

func TestCheckElasticJava(t *testing.T) {
	t.Parallel()
	c := &Config{Env: config.Env{"JAVA_HOME": t.TempDir()}}
	workertest.WriteFile(t, filepath.Join(c.Env["JAVA_HOME"], "bin", "java"), "#!/bin/sh\n", 0o755)
	homes := &SparkHomes{list: []releases.Home{{Dir: "/spark"}}}
	for version, borrows := range map[string]bool{"11.0.2": false, "17.0.9": true, "25.0.3": true,
		"26": false} {
		setJavaVersion(t, c, version)
		if err := homes.CheckElasticJava(c.Env, nil); (err == nil) != borrows {
			t.Errorf("Java %s: %v", version, err)
		}
	}
}
