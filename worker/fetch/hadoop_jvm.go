package fetch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/lib/subprocess"
	"github.com/firesteel/firesteel/worker/fetch/hadoopjvm"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/starterror"
)

// HadoopHeapMiB is the heap size of the JVM that reads a file with Hadoop.
const HadoopHeapMiB = 256

var jvmOptions = []string{
	"-Xms16m", fmt.Sprintf("-Xmx%dm", HadoopHeapMiB), "-XX:MaxMetaspaceSize=256m", "-XX:TieredStopAtLevel=1",
	// No tool, crash report or core dump may show the JVM's memory to the driver's account.
	"-XX:+IgnoreUnrecognizedVMOptions", "-XX:+DisableAttachMechanism", "-XX:-UsePerfData",
	"-XX:+SuppressFatalErrorMessage", "-XX:-CreateCoredumpOnCrash",
	// Log to stderr, whatever the home's log4j2.properties specifies.
	"-Dlog4j2.loggerContextFactory=org.apache.logging.log4j.simple.SimpleLoggerContextFactory",
	"-Dorg.apache.logging.log4j.simplelog.level=INFO",
}

// silenceLimit returns how long the JVM may send nothing. It has to start, and Hadoop may wait for one
// server before it tries the next.
func silenceLimit(timeout time.Duration) time.Duration {
	return 2*min(timeout, 24*time.Hour) + 30*time.Second
}

// hadoopJVM is a running JVM that sends one file.
type hadoopJVM struct {
	socket   *os.File
	silence  time.Duration
	stop     func() (exit string) // may be called repeatedly
	detach   func() bool          // from the context
	output   subprocess.Output    // stdout and stderr
	conf     hadoopSettings
	response *hadoopjvm.Response
}

func openInJVM(ctx context.Context, home Home, conf hadoopSettings, req hadoopjvm.Request) (source, error) {
	j := &hadoopJVM{silence: silenceLimit(req.Timeout), conf: conf, output: subprocess.Output{Limit: 64 << 10}}
	if err := account.AsWorker(func() error { return j.start(home) }); err != nil {
		return source{}, starterror.Mark(fmt.Errorf("start the Hadoop JVM: %w", err))
	}
	j.detach = context.AfterFunc(ctx, func() { j.socket.Close() })
	_ = j.socket.SetWriteDeadline(time.Now().Add(j.silence)) // fails only if closed, as Write does
	_, err := j.socket.Write(req.Encode())
	if err == nil {
		j.response, err = hadoopjvm.ReadResponse(timedFile{j.socket, j.silence})
	}
	if err != nil {
		defer j.Close()
		return source{}, j.explain(err)
	}
	return source{body: j, size: j.response.Size}, nil
}

func (j *hadoopJVM) start(home Home) error {
	jar, err := hadoopjvm.Install(home.WorkDir)
	if err != nil {
		return err
	}
	cmd, err := jvmCommand(home, jar, j.conf.private)
	if err != nil {
		return err
	}
	ours, theirs, err := socketPair()
	if err != nil {
		return err
	}
	defer theirs.Close()
	cmd.Stdin, cmd.Stdout, cmd.Stderr = theirs, &j.output, &j.output
	stop, err := home.Start(cmd, j.conf.private)
	if err != nil {
		ours.Close()
		return err
	}
	j.socket, j.stop = ours, sync.OnceValue(func() (exit string) {
		// A thread with the file permissions of the driver's account may not send signals to it.
		_ = account.AsWorker(func() error { exit = stop(); return nil })
		return exit
	})
	return nil
}

// jvmCommand returns a command that has neither settings nor the URL: both may contain secrets.
func jvmCommand(home Home, jar string, private bool) (*exec.Cmd, error) {
	var classPath []string
	for _, entry := range append([]string{jar}, home.ClassPath...) {
		abs, err := filepath.Abs(entry)
		if err != nil {
			return nil, err
		}
		classPath = append(classPath, abs)
	}
	args := slices.Concat(home.Java, jvmOptions)
	env := maps.Clone(home.Env)
	// These hold the RPC secret and TLS passwords.
	maps.DeleteFunc(env, func(name, _ string) bool { return strings.HasPrefix(name, "_SPARK_") })
	if private { // files such as ~/.aws/config can name endpoints and programs
		args = append(args, "-Duser.home=/")
		delete(env, "HOME")
	}
	args = append(args, "-cp", strings.Join(classPath, ":"), jars.HadoopFetch.Class)
	return &exec.Cmd{Path: args[0], Args: args, Env: append([]string{}, env.List()...), Dir: "/"}, nil
}

// socketPair returns two connected sockets. The first supports deadlines.
func socketPair() (ours, theirs *os.File, err error) {
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, os.NewSyscallError("socketpair", err)
	}
	if err := syscall.SetNonblock(fds[0], true); err != nil {
		return nil, nil, errors.Join(err, syscall.Close(fds[0]), syscall.Close(fds[1]))
	}
	return os.NewFile(uintptr(fds[0]), "socket"), os.NewFile(uintptr(fds[1]), "socket"), nil
}

func (j *hadoopJVM) Read(b []byte) (int, error) {
	n, err := j.response.Read(b)
	if err != nil && err != io.EOF {
		err = j.explain(err)
	}
	return n, err
}

// Close kills the JVM and waits for it.
func (j *hadoopJVM) Close() error {
	j.detach()
	j.stop()
	j.socket.Close()
	return nil
}

// explain returns the cause of a failed exchange with the JVM.
func (j *hadoopJVM) explain(err error) error {
	if e, ok := errors.AsType[*hadoopjvm.Exception](err); ok {
		return newJavaError(e, j.conf)
	}
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		j.stop()
		return fmt.Errorf("%w for %s (last Hadoop log message: %s)", ErrSilent, j.silence,
			j.conf.oneLine(j.lastLog()))
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		exit := j.stop()
		return starterror.Mark(fmt.Errorf("the Hadoop JVM exited (%s): %s", exit, j.conf.oneLine(j.lastWords())))
	}
	return err
}

// timedFile fails a read after a period without data.
type timedFile struct {
	file  *os.File
	limit time.Duration
}

func (t timedFile) Read(b []byte) (int, error) {
	_ = t.file.SetReadDeadline(time.Now().Add(t.limit)) // fails only if closed, as Read does
	return t.file.Read(b)
}

var (
	logLine = regexp.MustCompile(`^(INFO|WARN|ERROR) `)
	// noise matches stack frames, and the JVM's echo of options from the environment, which may have secrets.
	noise = regexp.MustCompile(`^\s|^WARNING: |^(NOTE: )?Picked up |^SLF4J`)
)

func (j *hadoopJVM) lines() []string {
	return slices.DeleteFunc(slices.Collect(strings.Lines(j.output.String())), noise.MatchString)
}

func (j *hadoopJVM) lastLog() string {
	for _, line := range slices.Backward(j.lines()) {
		if logLine.MatchString(line) {
			return line
		}
	}
	return "none"
}

func (j *hadoopJVM) lastWords() string {
	lines := j.lines()
	return cmp.Or(strings.Join(lines[max(0, len(lines)-3):], " "), "no output")
}
