//go:build realspark

package turns

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// patience bounds each wait for an event.
const patience = 10 * time.Minute

// Indexes of spark.DefaultVersions.
const (
	spark3 = 0 // with Derby 10.14
	spark4 = 1 // with Derby 10.16
)

// programs has the embedded jars, and the classes of testdata.
var programs string

func TestMain(m *testing.M) {
	var err error
	if programs, err = os.MkdirTemp("", "turns"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(programs)
	m.Run()
}

func classPath(release int, pattern string) (string, error) {
	r, err := spark.Find(spark.DefaultVersions[release])
	if err != nil {
		return "", err
	}
	files, err := filepath.Glob(filepath.Join(r.Home, "jars", pattern))
	return strings.Join(append(files, filepath.Join(programs, "classes"), filepath.Join(programs, jars.Storage.File),
		filepath.Join(programs, jars.Writes.File)), ":"), err
}

func java(args ...string) (*exec.Cmd, error) {
	home, err := spark.JavaHome()
	quick := []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"}
	return exec.Command(filepath.Join(home, "bin", "java"), append(quick, args...)...), err
}

var compile = sync.OnceValue(func() error {
	for _, jar := range []jars.Jar{jars.Storage, jars.Writes} {
		if err := os.WriteFile(filepath.Join(programs, jar.File), jar.Bytes(), 0o600); err != nil {
			return err
		}
	}
	path, pathErr := classPath(spark4, "*.jar")
	cmd, javaErr := java("-m", "jdk.compiler/com.sun.tools.javac.Main", "-nowarn", "-proc:none", "-cp", path,
		"-d", filepath.Join(programs, "classes"), "testdata/Client.java", "testdata/Schema.java",
		"testdata/Server.java")
	if err := errors.Join(pathErr, javaErr); err != nil {
		return err
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
})

// jvm is a running program of testdata.
type jvm struct {
	t         testing.TB
	name      string
	cmd       *exec.Cmd
	input     io.WriteCloser
	log       string
	responses chan string   // it is closed at the end of the output
	exited    chan struct{} // it is closed after that

	mu        sync.Mutex
	committed []string
}

// start runs Java in a directory of its own, with the jars of a Spark release that match a pattern.
func start(t testing.TB, name string, release int, pattern string, env []string, args ...string) *jvm {
	t.Helper()
	scope.Must(t, compile())
	path, err := classPath(release, pattern)
	scope.Must(t, err)
	j := &jvm{t: t, name: name, responses: make(chan string, 1000), exited: make(chan struct{})}
	j.cmd, err = java(append([]string{"-cp", path}, args...)...)
	scope.Must(t, err)
	j.cmd.Dir, j.cmd.Env = filepath.Join(t.TempDir(), name), append(os.Environ(), env...)
	scope.Must(t, os.MkdirAll(filepath.Join(j.cmd.Dir, ".firesteel-python"), 0o700))
	j.log = filepath.Join(j.cmd.Dir, "stderr")
	log, err := os.Create(j.log)
	scope.Must(t, err)
	defer log.Close()
	j.cmd.Stderr = log
	j.input, err = j.cmd.StdinPipe()
	scope.Must(t, err)
	output, err := j.cmd.StdoutPipe()
	scope.Must(t, err)
	scope.Must(t, j.cmd.Start())
	go j.read(output)
	t.Cleanup(func() {
		j.kill()
		if text := j.stderr(); t.Failed() && len(text) > 0 {
			t.Logf("log of %s:\n%s", name, text[max(0, len(text)-6000):])
		}
	})
	return j
}

func (j *jvm) read(output io.Reader) {
	defer close(j.exited)
	lines := bufio.NewReader(output)
	for line, err := lines.ReadString('\n'); err == nil; line, err = lines.ReadString('\n') {
		if key, ok := strings.CutPrefix(strings.TrimSpace(line), "COMMITTED "); ok {
			j.mu.Lock()
			j.committed = append(j.committed, key)
			j.mu.Unlock()
		} else if strings.HasPrefix(line, "OK") || strings.HasPrefix(line, "ERROR") {
			j.responses <- strings.TrimSpace(line)
		} else { // the logger of an isolated Hive writes here
			j.t.Logf("%s: %.500s", j.name, line)
		}
	}
	close(j.responses)
	_ = j.cmd.Wait() // tests read the exit code from ProcessState
}

func (j *jvm) commits() []string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.committed)
}

func (j *jvm) stderr() []byte {
	text, _ := os.ReadFile(j.log)
	return text
}

func (j *jvm) send(lines ...string) {
	j.t.Helper()
	_, err := fmt.Fprintln(j.input, strings.Join(lines, "\n"))
	scope.Must(j.t, err)
}

// response returns the next response, or "" if the program has exited.
func (j *jvm) response() string {
	j.t.Helper()
	select {
	case line := <-j.responses:
		return line
	case <-time.After(patience):
		j.t.Fatalf("%s has not responded", j.name)
		return ""
	}
}

// result returns the value of the next response, which must be a success.
func (j *jvm) result() string {
	j.t.Helper()
	line := j.response()
	value, ok := strings.CutPrefix(line, "OK")
	if !ok {
		j.t.Fatalf("%s has responded %q, want OK", j.name, line)
	}
	return strings.TrimSpace(value)
}

func (j *jvm) do(line string) string {
	j.t.Helper()
	j.send(line)
	return j.result()
}

func (j *jvm) expect(line, want string) {
	j.t.Helper()
	if got := j.do(line); got != want {
		j.t.Errorf("%s: %s = %q, want %q", j.name, line, got, want)
	}
}

func (j *jvm) fails(line, want string) {
	j.t.Helper()
	j.send(line)
	if got := j.response(); !strings.HasPrefix(got, "ERROR") || !strings.Contains(got, want) {
		j.t.Fatalf("%s: %s = %q, want an error with %q", j.name, line, got, want)
	}
}

func (j *jvm) awaitLog(text string) {
	j.t.Helper()
	await(j.t, j.name+" logs "+text, func() bool { return bytes.Contains(j.stderr(), []byte(text)) })
}

// awaitCommits waits until a writer has committed more keys, and fails if it stops writing.
func (j *jvm) awaitCommits(more int) {
	j.t.Helper()
	want := len(j.commits()) + more
	await(j.t, j.name+" commits", func() bool {
		select {
		case line := <-j.responses:
			j.t.Fatalf("%s has stopped writing: %q", j.name, line)
		default:
		}
		return len(j.commits()) >= want
	})
}

func (j *jvm) signal(s syscall.Signal) { scope.Must(j.t, j.cmd.Process.Signal(s)) }

func (j *jvm) kill() {
	_ = j.cmd.Process.Kill() // it may have exited
	<-j.exited
}

// stop ends the input, and waits for the exit.
func (j *jvm) stop() {
	j.input.Close()
	<-j.exited
}

func await(t testing.TB, event string, happened func() bool) {
	t.Helper()
	// Files and other processes give no signal, so they are polled.
	for deadline := time.Now().Add(patience); !happened(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out: %s", event)
		}
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
