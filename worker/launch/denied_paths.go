package launch

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
)

// A client-mode driver has another account than its executors, which therefore cannot write to the
// output directories that it creates, or read its private files. Hadoop's errors mention neither
// accounts nor permissions, so the worker finds the cause, and reports it like private files.
// A cluster-mode driver gets the same errors in a directory that another user has created in /tmp.

const (
	// logCheckInterval is short, because a driver exits soon after the last attempt of a task has failed.
	logCheckInterval = 250 * time.Millisecond
	// maxFileErrors bounds the paths of one check.
	maxFileErrors = 8
)

// fileErrors are the errors of Hadoop's local file system, and the access that the failed call needed.
var fileErrors = []struct {
	pattern *regexp.Regexp
	access  uint32
}{
	{regexp.MustCompile(`Mkdirs failed to create file:(/.*?) \(exists=`), unix.W_OK | unix.X_OK},
	{regexp.MustCompile(`IOException: mkdir of file:(/.*?) failed`), unix.W_OK | unix.X_OK},
	// SparkContext.setCheckpointDir does not check that it has created its subdirectory.
	{regexp.MustCompile(`FileNotFoundException: File (?:file:)?(/.*/[-0-9a-f]{36}) does not`), unix.W_OK | unix.X_OK},
	{regexp.MustCompile(`FileNotFoundException: File file:(/.*?) does not exist`), unix.X_OK},
	{regexp.MustCompile(`FileNotFoundException: (/.*?) \(Permission denied\)`), unix.R_OK | unix.W_OK},
}

// watchDeniedPaths reports the first file error in the executor's log that its account has caused,
// until stop is called.
func (r *executorRun) watchDeniedPaths() (stop func()) {
	ctx, stop := context.WithCancel(r.entry.ctx)
	if r.spec.Tasks != nil || r.prep.runAs == nil {
		return stop
	}
	r.cleaning.Go(func() {
		log := &logFollower{path: filepath.Join(r.prep.dir, "stderr")}
		for delay.For(ctx, logCheckInterval) {
			if !log.changed() {
				continue
			}
			if path := r.prep.deniedPath(ctx, log); path != "" {
				r.report(r.entry, func(rep *ExecutorReport) bool {
					rep.PrivateFile, rep.DeniedAccount = strings.ToValidUTF8(path, "?"), r.prep.runAs.String()
					return rep.State == fsm.ExecutorRunning
				})
				return
			}
		}
	})
	return stop
}

// accessProblem explains a file error in the logs of a failed driver; "" if its account has caused none.
func (p *preparation) accessProblem(ctx context.Context) string {
	if p.runAs == nil || p.kind&jvms == 0 {
		return ""
	}
	for _, log := range []string{"stdout", "stderr"} {
		if path := p.deniedPath(ctx, &logFollower{path: filepath.Join(p.dir, log)}); path != "" {
			return fmt.Sprintf("permission denied: the driver's Unix account %s lacks access to %q", p.runAs, path)
		}
	}
	return ""
}

// deniedPath returns the file or directory whose permissions explain an error in the new lines of a
// log; "" if none.
func (p *preparation) deniedPath(ctx context.Context, log *logFollower) string {
	next := *log // a call that times out keeps running
	// A path in the log may be on a hung mount. The cause is then unknown.
	path, err := mountcall.Get(ctx, log.path, searchTimeout, func() (denied string, err error) {
		err = p.runAs.Do(func() error {
			tail := next.read()
			for _, e := range fileErrors {
				for _, m := range e.pattern.FindAllSubmatch(tail, maxFileErrors) {
					if denied = deniedAncestor(string(m[1]), e.access); denied != "" {
						return nil
					}
				}
			}
			return nil
		})
		return denied, err
	})
	if err == nil {
		*log = next
	}
	return path
}

// deniedAncestor returns the longest visible part of an absolute path if the calling thread lacks an
// access to it, and "" otherwise.
func deniedAncestor(path string, access uint32) string {
	for ; path != "/"; path = filepath.Dir(path) {
		info, err := os.Stat(path)
		if err != nil {
			continue
		}
		if !info.IsDir() {
			access &^= unix.X_OK
		}
		if errors.Is(unix.Faccessat2(unix.AT_FDCWD, path, access, unix.AT_EACCESS), unix.EACCES) {
			return path
		}
		break
	}
	return ""
}
