package launch

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/processtag"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/workertest"
)

const redacted = config.Redacted

// The expected values are from /proc/<pid>/cmdline and environ of executors that Spark's own 3.5.7
// and 4.1.4 Workers started for the same application.
func TestExecutorCommandLine(t *testing.T) {
	t.Parallel()
	home := workertest.FakeHome(t, "spark-core_2.12-3.5.7.jar", "slf4j-api-2.0.7.jar")
	javaHome := workertest.FakeJava(t, "")
	s := ExecutorSpec{
		AppID: "app-20260102030405-0007", ExecID: 3, ProfileID: 1, Cores: 4, MemoryMiB: 512, SparkHome: home,
		Command: messages.Command{
			MainClass: "org.apache.spark.executor.CoarseGrainedExecutorBackend",
			Arguments: []string{"--driver-url", "spark://CoarseGrainedScheduler@d:1", "--executor-id",
				"{{EXECUTOR_ID}}", "--hostname", "{{HOSTNAME}}",
				"--cores", "{{CORES}}", "--app-id", "{{APP_ID}}", "--worker-url", "{{WORKER_URL}}",
				"--resourceProfileId", "{{RESOURCE_PROFILE_ID}}",
				"x{{CORES}}"},
			Environment: map[string]string{"FOO": "bar", "SPARK_USER": "etl", "SPARK_HOME": "/elsewhere",
				"LD_LIBRARY_PATH": "/cmd/lib"},
			ClassPath:   []string{"/opt/x.jar", filepath.Dir(home), "/opt/x.jar"},
			LibraryPath: []string{"/opt/lib", "/opt/lib2"},
			JavaOpts: []string{"-Dspark.driver.port=1", "-Dlog={{APP_ID}}-{{EXECUTOR_ID}}.log", "-Dy=a b",
				"-Dspark.authenticate.secret=s3", "-Dspark.authenticate=true"},
		},
	}
	cfg := CommandConfig{
		Identity: Identity{WorkerURL: "spark://Worker@w1:4000", Host: "w1", PublicHost: "w1.example", WebUIPort: 8081},
		Env: config.Env{"JAVA_HOME": javaHome, "FOO": "own", "OWN": "1", "SPARK_HOME": "/worker/home",
			"LD_LIBRARY_PATH": "/own/lib",
			"HADOOP_CONF_DIR": "/etc/hadoop"},
		LocalDirs: []string{"/tmp/a", "/tmp/b"}, ResourcesFile: "/w/r.json",
	}
	launch, err := ExecutorCommandLine(s, cfg)
	if err != nil {
		t.Fatal(err)
	}
	wantArgs := []string{
		javaHome + "/bin/java", "-cp",
		"/opt/x.jar:" + filepath.Dir(home) + "/:" + home + "/conf:" + home + "/jars/*:/etc/hadoop", "-Xmx512M",
		"-Dspark.driver.port=1", "-Dlog=app-20260102030405-0007-3.log", "-Dy=a b", "-Dspark.authenticate=true",
		"org.apache.spark.executor.CoarseGrainedExecutorBackend",
		"--driver-url", "spark://CoarseGrainedScheduler@d:1", "--executor-id", "3", "--hostname", "w1", "--cores", "4",
		"--app-id", "app-20260102030405-0007", "--worker-url", "spark://Worker@w1:4000", "--resourceProfileId", "1",
		"x{{CORES}}",
		"--resourcesFile", "/w/r.json",
	}
	if fixed := isDir("/etc/hadoop"); fixed {
		wantArgs[2] += "/"
	}
	if !slices.Equal(launch.Args, wantArgs) {
		t.Errorf("got  %q\nwant %q", launch.Args, wantArgs)
	}
	page := "http://w1.example:8081/logPage/?appId=app-20260102030405-0007&executorId=3&logType="
	wantEnv := []string{
		"FOO=bar", "HADOOP_CONF_DIR=/etc/hadoop", "JAVA_HOME=" + javaHome,
		"LD_LIBRARY_PATH=/opt/lib:/opt/lib2:/cmd/lib:/own/lib", "OWN=1",
		"SPARK_EXECUTOR_DIRS=/tmp/a:/tmp/b", "SPARK_HOME=" + home, "SPARK_LAUNCH_WITH_SCALA=0",
		"SPARK_LOG_URL_STDERR=" + page + "stderr", "SPARK_LOG_URL_STDOUT=" + page + "stdout", "SPARK_USER=etl",
		"_SPARK_AUTH_SECRET=s3",
	}
	if !slices.Equal(launch.Env, wantEnv) {
		t.Errorf("got  %q\nwant %q", launch.Env, wantEnv)
	}
}

func buildSimple(t *testing.T, s ExecutorSpec, cfg CommandConfig) CommandLine {
	t.Helper()
	if cfg.Env == nil {
		cfg.Env = config.Env{}
	}
	if cfg.Env.Get("JAVA_HOME") == "" {
		cfg.Env["JAVA_HOME"] = workertest.FakeJava(t, "")
	}
	launch, err := ExecutorCommandLine(s, cfg)
	if err != nil {
		t.Fatal(err)
	}
	return launch
}

func TestClassPathOfSpark4NamesSlf4jFirst(t *testing.T) {
	t.Parallel()
	home := workertest.FakeHome(t, "spark-core_2.13-4.1.4.jar", "slf4j-api-2.0.17.jar")
	s := ExecutorSpec{AppID: "a", SparkHome: home, MemoryMiB: 1}
	launch := buildSimple(t, s, CommandConfig{Env: config.Env{"SPARK_CONF_DIR": "/etc/spark-conf"}})
	want := "/etc/spark-conf:" + home + "/jars/slf4j-api-2.0.17.jar:" + home + "/jars/*"
	if launch.Args[2] != want {
		t.Errorf("got %s, want %s", launch.Args[2], want)
	}
}

func TestJavaOptionsFileAndNodeSSL(t *testing.T) {
	t.Parallel()
	conf := t.TempDir()
	workertest.WriteFile(t, filepath.Join(conf, "java-opts"), "-Da=1 '-Db=x y'\n-Dc=3\n", 0o644)
	s := ExecutorSpec{AppID: "a", SparkHome: workertest.FakeHome(t), MemoryMiB: 1,
		Command: messages.Command{MainClass: "M",
			Environment: map[string]string{"SPARK_CONF_DIR": conf},
			JavaOpts:    []string{"-Dspark.ssl.useNodeLocalConf=true", "-Dspark.ssl.keyStore=/app", "-Dz=1"}}}
	launch := buildSimple(t, s, CommandConfig{NodeSSL: map[string]string{"spark.ssl.keyStore": "/node"}})
	if got := launch.Args[1:4]; !slices.Equal(got, []string{"-Da=1", "-Db=x y", "-Dc=3"}) {
		t.Errorf("java-opts: %q", got)
	}
	if got := launch.Args[7:]; !slices.Equal(got,
		[]string{"-Dz=1", "-Dspark.ssl.keyStore=/node", "-Dspark.ssl.useNodeLocalConf=true", "M"}) {
		t.Errorf("ssl: %q", got)
	}
	workertest.WriteFile(t, filepath.Join(conf, "java-opts"), "'-Da", 0o644)
	if _, err := ExecutorCommandLine(s, CommandConfig{Env: config.Env{"JAVA_HOME": workertest.FakeJava(t,
		"")}}); err == nil || !strings.Contains(err.Error(), "java-opts") {
		t.Errorf("open quote: %v", err)
	}
}

func TestWorkersOwnSecretWins(t *testing.T) {
	t.Parallel()
	s := ExecutorSpec{AppID: "a", SparkHome: workertest.FakeHome(t), MemoryMiB: 1,
		Command: messages.Command{JavaOpts: []string{"-Dspark.authenticate.secret=app"}}}
	launch := buildSimple(t, s, CommandConfig{AuthSecret: "cluster"})
	if !slices.Contains(launch.Env, "_SPARK_AUTH_SECRET=cluster") ||
		strings.Contains(strings.Join(launch.Args, " "), "secret") {
		t.Errorf("args %q env %q", launch.Args, launch.Env)
	}
	launch = buildSimple(t, ExecutorSpec{AppID: "a", SparkHome: s.SparkHome, MemoryMiB: 1}, CommandConfig{})
	if strings.Contains(strings.Join(launch.Env, " "), "_SPARK_AUTH_SECRET") {
		t.Error("a secret from nowhere")
	}
}

func TestFindJava(t *testing.T) {
	t.Parallel()
	home := workertest.FakeJava(t, "")
	if got, err := FindJava(config.Env{"JAVA_HOME": home, "PATH": "/bin"}); err != nil || got != home+"/bin/java" {
		t.Errorf("%q %v", got, err)
	}
	if got, err := FindJava(config.Env{"PATH": "/nowhere:relative:" + home + "/bin"}); err != nil ||
		got != home+"/bin/java" {
		t.Errorf("%q %v", got, err)
	}
	if err := os.Chmod(home+"/bin/java", 0o644); err != nil {
		t.Fatal(err)
	}
	for _, env := range []config.Env{{"JAVA_HOME": home}, {"PATH": home + "/bin"}, {}} {
		if _, err := FindJava(env); err == nil || !strings.Contains(err.Error(), "JAVA_HOME") ||
			strings.Contains(err.Error(), "\n") {
			t.Errorf("%v: %v", env, err)
		}
	}
}

func TestRedaction(t *testing.T) {
	t.Parallel()
	secret := regexp.MustCompile(`(?i)secret|password|access[.]?key`)
	for _, c := range []struct{ args, want []string }{
		{[]string{"-Da.password=x", "-Durl=http://h?Secret=1", "-Dplain=1", "-Dm=a\nsecret"},
			[]string{"-Da.password=" + redacted, "-Durl=" + redacted, "-Dplain=1", "-Dm=" + redacted}},
		{[]string{"-Dspark.jars=http://h/a?sig=x,b"}, []string{"-Dspark.jars=http://h/a?sig=" + redacted + ",b"}},
		// A Python driver's settings.
		{[]string{"org.apache.spark.deploy.SparkSubmit", "--conf", "spark.hadoop.fs.s3a.access.key=AKIA", "--conf",
			"spark.app.name=a=b", "job.py"},
			[]string{"org.apache.spark.deploy.SparkSubmit", "--conf", "spark.hadoop.fs.s3a.access.key=" + redacted,
				"--conf", "spark.app.name=a=b", "job.py"}},
		{[]string{"--conf=spark.my.password=x", "--password=x", "--db-password", "x", "--password", "--user", "u",
			"-Dpassword", "x"},
			[]string{"--conf=" + redacted, "--password=" + redacted, "--db-password", redacted, "--password", "--user",
				"u", "-Dpassword", redacted}},
		{[]string{`{"password": "x"}`, `{"user": "u"}`, "--url", "https://u:x@h/a:b@c", "--url=https://u:x@h/",
			"secret-report.py"},
			[]string{redacted, `{"user": "u"}`, "--url", "https://u:" + redacted + "@h/a:b@c", "--url=https://u:" +
				redacted + "@h/", "secret-report.py"}},
	} {
		if got := RedactArgs(secret, c.args); !slices.Equal(got, c.want) {
			t.Errorf("got  %q,\nwant %q", got, c.want)
		}
		if got := RedactArgs(nil, c.args); !slices.Equal(got, c.args) {
			t.Errorf("without an expression: %q", got)
		}
	}
}

// A driver that says nothing of authentication would not even be let in by its worker.
func TestDriversAuthenticateByThemselves(t *testing.T) {
	t.Parallel()
	const on, off = "-Dspark.authenticate=true", "-Dspark.authenticate=false"
	cfg := CommandConfig{Env: config.Env{"JAVA_HOME": workertest.FakeJava(t, "")}, AuthSecret: "secret"}
	driver, err := DriverCommandLine(DriverSpec{ID: "d", RunID: "d", MemoryMiB: 1, SparkHome: workertest.FakeHome(t),
		Command: messages.Command{MainClass: "Main", JavaOpts: []string{off}}}, "/x.jar", cfg)
	if err != nil {
		t.Fatal(err)
	}
	if i := slices.Index(driver.Args, on); i < 0 || i > slices.Index(driver.Args, off) {
		t.Errorf("%s has to come before what the submitter says: %q", on, driver.Args)
	}
}

// A program that knew the token of its worker could join the cluster as a machine.
func TestTokenOfTheWorkerIsNotHandedOn(t *testing.T) {
	t.Parallel()
	cfg := CommandConfig{Env: config.Env{"JAVA_HOME": workertest.FakeJava(t, ""), token.Variable: "of-the-worker",
		"SPARK_CONNECT_AUTHENTICATE_TOKEN": "fs-user-of-the-worker"}}
	command := messages.Command{MainClass: "Main"}
	executor, errExecutor := ExecutorCommandLine(ExecutorSpec{AppID: "app-1", MemoryMiB: 1,
		SparkHome: workertest.FakeHome(t), Command: command}, cfg)
	driver, errDriver := DriverCommandLine(DriverSpec{ID: "d", RunID: "d", MemoryMiB: 1,
		SparkHome: workertest.FakeHome(t), Command: command}, "/x.jar", cfg)
	if err := errors.Join(errExecutor, errDriver); err != nil {
		t.Fatal(err)
	}
	for _, l := range []CommandLine{executor, driver} {
		if text := strings.Join(l.Env, " "); strings.Contains(text, "of-the-worker") {
			t.Errorf("the program gets the token: %s", text)
		}
	}
}

func TestProcessTagIsNotHandedOn(t *testing.T) {
	t.Parallel()
	cfg := CommandConfig{Env: config.Env{"JAVA_HOME": workertest.FakeJava(t, ""),
		processtag.Variable: "of-this-worker/1"}}
	command := messages.Command{MainClass: "Main",
		Environment: map[string]string{processtag.Variable: "of-its-submitter/1"}}
	executor, errExecutor := ExecutorCommandLine(ExecutorSpec{AppID: "app-1", MemoryMiB: 1,
		SparkHome: workertest.FakeHome(t), Command: command}, cfg)
	driver, errDriver := DriverCommandLine(DriverSpec{ID: "d", RunID: "d", MemoryMiB: 1,
		SparkHome: workertest.FakeHome(t), Command: command}, "/x.jar", cfg)
	if err := errors.Join(errExecutor, errDriver); err != nil {
		t.Fatal(err)
	}
	for _, l := range []CommandLine{executor, driver} {
		if text := strings.Join(l.Env, " "); strings.Contains(text, processtag.Variable) {
			t.Errorf("the process would belong to another one: %s", text)
		}
	}
}

// A driver that was submitted by REST need not know that this cluster encrypts.
func TestDriverEncryptsAsItsCluster(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		method auth.Method
		given  []string
		want   string
	}{
		{auth.CTR1, nil, "-Dspark.network.crypto.enabled=true"},
		{auth.CTR1, []string{"-Dspark.authenticate=true"}, "-Dspark.network.crypto.enabled=true"},
		{auth.GCM1, nil, "-Dspark.network.crypto.enabled=true -Dspark.network.crypto.cipher=AES/GCM/NoPadding"},
		{auth.Digest, nil, ""},
	} {
		const secret = "0123456789abcdef"
		worker := Config{Auth: auth.New(auth.Settings{Secrets: []string{secret}, Method: c.method}),
			Env: config.Env{"JAVA_HOME": workertest.FakeJava(t, "")}}
		line, err := DriverCommandLine(DriverSpec{ID: "d", RunID: "d", MemoryMiB: 1, SparkHome: workertest.FakeHome(t),
			Command: messages.Command{MainClass: "Main", JavaOpts: c.given}}, "/x.jar",
			worker.commandConfig("", secret, nil))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, option := range line.Args {
			if strings.HasPrefix(option, "-Dspark.network.") {
				got = append(got, option)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s, given %q: got %q, want %q", c.method, c.given, got, c.want)
		}
	}
}
