package shuffle

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/workertest"
	"go.uber.org/goleak"
)

// answering listens and sends the same answer to the first frame of each connection.
func answering(t *testing.T, answer []byte) (port int) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	go func() {
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			_, _ = io.ReadFull(conn, make([]byte, len(localDirsRequest())))
			_, _ = conn.Write(answer)
			conn.Close()
		}
	}()
	return ln.Addr().(*net.TCPAddr).Port
}

func shuffleFrame(kind byte, body string) []byte {
	b := binary.BigEndian.AppendUint64(nil, uint64(frameHeader+len(body)))
	b = append(b, kind)
	b = binary.BigEndian.AppendUint64(b, probeID)
	b = binary.BigEndian.AppendUint32(b, uint32(len(body)))
	return append(b, body...)
}

// refusingPort returns a port that refuses connections, and that no other process gets during the
// test.
func refusingPort(t *testing.T) int {
	t.Helper()
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Close(fd) })
	if err := syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		t.Fatal(err)
	}
	bound, err := syscall.Getsockname(fd)
	if err != nil {
		t.Fatal(err)
	}
	return bound.(*syscall.SockaddrInet4).Port
}

func TestIdentifyListener(t *testing.T) {
	t.Parallel()
	if got, err := identifyListener(t.Context(), "127.0.0.1", refusingPort(t)); got != noListener || err != nil {
		t.Errorf("no listener: %v, %v", got, err)
	}
	for name, c := range map[string]struct {
		answer []byte
		want   listener
	}{
		"a shuffle service": {shuffleFrame(frameResponse, "\x0b\x00\x00\x00\x00"), shuffleService},
		"one that authenticates": {shuffleFrame(frameFailure,
			"java.lang.RuntimeException: Expected SaslMessage, received something else"), shuffleService},
		"another Spark server": {shuffleFrame(frameFailure,
			"java.io.StreamCorruptedException: invalid stream header"), otherProgram},
		"a web server": {[]byte("HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n"), otherProgram},
		"a liar":       {binary.BigEndian.AppendUint64(nil, 1<<62), otherProgram},
		"silence":      {nil, otherProgram},
	} {
		if got, _ := identifyListener(t.Context(), "127.0.0.1", answering(t, c.answer)); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestShuffleCommand(t *testing.T) {
	t.Parallel()
	home, dir, conf := workertest.FakeHome(t, "spark-core_2.13-4.1.4.jar"), t.TempDir(), t.TempDir()
	cfg := Config{
		Settings: config.Shuffle{Enabled: true, Port: 7555}, Home: home, AuthSecret: "s3cret",
		LocalDirs: []string{"/a", "/b"},
		Properties: map[string]string{"spark.network.timeout": "77s", "spark.odd": "a = b\\c ü\n",
			"spark.authenticate": "true", "spark.authenticate.secret": "s3cret", "spark.shuffle.service.port": "1"},
		Env: config.Env{
			"JAVA_HOME": workertest.FakeJava(t, ""), "SPARK_CONF_DIR": conf, "SPARK_DAEMON_MEMORY": "256m",
			"SPARK_DAEMON_CLASSPATH": "/extra.jar",
			"SPARK_DAEMON_JAVA_OPTS": "-Dspark.x=1 -XX:+UseSerialGC",
			"SPARK_SHUFFLE_OPTS":     "-Dspark.network.timeout=88s -Dother=2",
		},
	}
	launch, err := commandLine(cfg, dir)
	if err != nil {
		t.Fatal(err)
	}
	line := strings.Join(launch.Args, " ")
	for _, want := range []string{"-cp /extra.jar:" + conf + "/:", " -Xmx256M ", " -XX:+UseSerialGC -Dother=2 " +
		serviceClass} {
		if !strings.Contains(line, want) {
			t.Errorf("%q is not in %s", want, line)
		}
	}
	if strings.Contains(line, "s3cret") || strings.Contains(line, "-Dspark.") {
		t.Errorf("a setting is on the command line: %s", line)
	}
	if !slices.Contains(launch.Env, "_SPARK_AUTH_SECRET=s3cret") ||
		!slices.Contains(launch.Env, "SPARK_LOCAL_DIRS=/a,/b") ||
		!slices.Contains(launch.Env, "SPARK_CONF_DIR="+dir) {
		t.Errorf("environment: %q", launch.Env)
	}
	path := filepath.Join(dir, "spark-defaults.conf")
	got, err := config.ReadPropertiesFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{
		"spark.network.timeout": "88s", "spark.odd": "a = b\\c ü\n", "spark.authenticate": "true",
		"spark.shuffle.service.enabled": "true",
		"spark.shuffle.service.port":    "7555", "spark.local.dir": dir,
	}
	for key, value := range want {
		if got[key] != strings.TrimSuffix(value, "\n") && got[key] != value {
			t.Errorf("%s is %q, want %q", key, got[key], value)
		}
	}
	if len(got) != len(want) {
		t.Errorf("settings: %q", got)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v", info.Mode(), err)
	}
}

func TestShuffleCommandRefusals(t *testing.T) {
	t.Parallel()
	for variable, value := range map[string]string{"SPARK_SHUFFLE_OPTS": "-Xmx1g", "SPARK_DAEMON_JAVA_OPTS": `"open`,
		"SPARK_DAEMON_MEMORY": "lots"} {
		cfg := Config{Home: workertest.FakeHome(t),
			Env: config.Env{"JAVA_HOME": workertest.FakeJava(t, ""), variable: value}}
		if _, err := commandLine(cfg, t.TempDir()); err == nil || !strings.Contains(err.Error(), variable) {
			t.Errorf("%s=%s: %v", variable, value, err)
		}
	}
}

// fakeShuffle returns a Config whose java is a script.
func fakeShuffle(t *testing.T, port int, script string) Config {
	t.Helper()
	return Config{
		Settings: config.Shuffle{Enabled: true, Port: port}, Home: workertest.FakeHome(t), Host: "127.0.0.1",
		Dir: t.TempDir(), Launcher: newLauncher(t), Logger: workertest.Silent(),
		Env: config.Env{"PATH": os.Getenv("PATH"), "JAVA_HOME": workertest.FakeJava(t, script)},
	}
}

func TestShuffleServiceIsRestartedAndStopped(t *testing.T) {
	t.Parallel()
	pids, next := workertest.PIDs(t)
	cfg := fakeShuffle(t, workertest.FreePort(t), workertest.FakeShuffleService)
	logs := t.TempDir()
	cfg.Env["PIDS"], cfg.Env["SPARK_LOG_DIR"], cfg.Env["SPARK_IDENT_STRING"] = pids, logs, "me"
	s, err := Start(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	first := next()
	if err := syscall.Kill(first, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	second := next()
	s.Close()
	workertest.AwaitExit(t, first)
	workertest.AwaitExit(t, second)
	if got := workertest.ReadFile(t, filepath.Join(logs,
		"spark-me-"+serviceClass+"-1-"+hostname()+".out")); strings.Count(got, "listening") != 2 {
		t.Errorf("log: %q", got)
	}
}

func TestShuffleServiceFailsToStart(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		port int
		want string
	}{
		"its port is taken": {answering(t, []byte("SSH-2.0\r\n....................")), "not a shuffle service"},
		"it ends":           {workertest.FreePort(t), "exited with code 3"},
	} {
		_, err := Start(t.Context(), fakeShuffle(t, c.port, "exit 3"))
		if !errors.Is(err, ErrUnavailable) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAnotherShuffleServiceIsUsed(t *testing.T) {
	t.Parallel()
	cfg := fakeShuffle(t, answering(t, shuffleFrame(frameResponse, "\x0b\x00\x00\x00\x00")),
		"echo started > "+filepath.Join(t.TempDir(), "x")+"; exit 3")
	s, err := Start(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	s.Close()
	if entries, _ := os.ReadDir(cfg.Dir); len(entries) != 0 {
		t.Errorf("one was started: %v", entries)
	}
}

func TestShuffleServiceStartIsCancelled(t *testing.T) {
	t.Parallel()
	pids, next := workertest.PIDs(t)
	cfg := fakeShuffle(t, workertest.FreePort(t), "echo $$ > $PIDS; exec sleep 1000")
	cfg.Env["PIDS"] = pids
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { _, err := Start(ctx, cfg); done <- err }()
	pid := next()
	cancel()
	if err := <-done; !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	workertest.AwaitExit(t, pid)
}

func newLauncher(t *testing.T) *process.Launcher {
	s := process.NewLauncher(nil)
	t.Cleanup(s.Close)
	return s
}

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// The shuffle service of a worker that was killed may still be ending when the next one starts.
func TestPortThatIsBecomingFree(t *testing.T) {
	t.Parallel()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		if c, err := ln.Accept(); err == nil {
			ln.Close()
			c.Close()
		}
	}()
	got, err := identifyHolder(t.Context(), "127.0.0.1", ln.Addr().(*net.TCPAddr).Port)
	if got != noListener || err != nil {
		t.Errorf("got %d, %v", got, err)
	}
}
