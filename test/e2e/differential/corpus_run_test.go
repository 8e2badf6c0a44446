//go:build realspark

package differential

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

const (
	// corpusTmp is the directory in /tmp that programs use.
	corpusTmp      = "/tmp/firesteel-corpus"
	programTimeout = 8 * time.Minute

	exitStatus, standardOutput = "exit status", "output"
)

// programRun is one run of a program, on stock Spark or on Firesteel.
type programRun struct {
	program
	network *reference.Network
	user    *reference.Account
	hosts   []*reference.Host // on which it can leave files in corpusTmp
	release spark.Release
	out     string // $OUT, relative to the shared file system
	prepare string // shell commands before it
	command string // its shell command
	stop    string // the shell command that stops it gracefully
}

// signalPython sends SIGTERM to the Python process of the client-mode driver whose JVM has the PID $SUBMITTED.
const signalPython = `pkill -P "$SUBMITTED" python`

// observe runs the program in a new directory. It also returns the standard error.
func (r programRun) observe(t *testing.T) (seen observations, stderr string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), programTimeout)
	defer cancel()
	dir := filepath.Base(r.out)
	r.user.Write(r.name+".py", r.source)
	p, err := r.user.Start(r.release, fmt.Sprintf("mkdir %[1]s; cp %s.py %[1]s; cd %[1]s; OUT=%[3]s\n%s\n"+
		"exec 2>../%[1]s.stderr\n%[5]s\n%[6]s", dir, r.name, reference.Quote(filepath.Join(r.network.Shared(), r.out)),
		r.directives["setup"], r.prepare, r.command))
	check(t, err)
	defer func() {
		if p.Running() {
			check(t, p.SignalGroup(syscall.SIGTERM))
		}
	}()
	if r.has("stop-after") {
		r.stopGracefully(ctx, t, p)
	}
	code, err := p.Wait(ctx)
	check(t, err)
	output, err := os.ReadFile(p.LogPath)
	check(t, err)
	logged, err := os.ReadFile(filepath.Join(r.user.Home(), dir+".stderr"))
	if err != nil {
		t.Fatalf("the set-up has failed: %s", output)
	}
	seen = observations{exitStatus: strconv.Itoa(code),
		standardOutput: sourceDirectory.ReplaceAllString(string(output), "$1")}
	check(t, seen.addFiles("$OUT", filepath.Join(r.network.SharedOutside(), r.out)))
	for _, h := range r.hosts {
		tmp := corpusTmp
		if r.network.Isolated() {
			tmp = h.Outside(tmp)
		}
		check(t, errors.Join(seen.addFiles(corpusTmp, tmp), os.RemoveAll(tmp)))
	}
	return seen, string(logged)
}

func (r programRun) stopGracefully(ctx context.Context, t *testing.T, p *proc.Process) {
	t.Helper()
	_, err := p.WaitFor(ctx, regexp.MustCompile("^"+regexp.QuoteMeta(r.directives["stop-after"])))
	check(t, err)
	stop, err := r.user.Start(r.release, fmt.Sprintf("SUBMITTED=%d; %s", p.PID(), r.stop))
	check(t, err)
	if code, err := stop.Wait(ctx); code != 0 || err != nil {
		t.Fatalf("%s exited with %d, %v:\n%s", r.stop, code, err, stop.Tail(10))
	}
}

var (
	// sourceDirectory matches the path of a Python file in a traceback or a warning.
	sourceDirectory = regexp.MustCompile(`/[^\s"']*/(\w+\.py[":])`)
	// generatedName matches what varies in file names: part numbers, UUIDs and the IDs of ML stages.
	generatedName = regexp.MustCompile(`part-\d+|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|_[0-9a-f]{12}\b`)
	// textData matches the files whose lines are compared. ML metadata has a timestamp.
	textData, mlMetadata = regexp.MustCompile(`(\.csv|\.json|\.txt|/\*)$`), regexp.MustCompile(`/metadata/`)
)

// addFiles records the names of the files below dir, and the sorted lines of text data. The parts of a
// data set count as one file, since their number depends on the cores.
func (o observations) addFiles(label, dir string) error {
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || strings.HasSuffix(path, ".crc") {
			return err
		}
		name := label + generatedName.ReplaceAllString(strings.TrimPrefix(path, dir), "*")
		content, err := os.ReadFile(path)
		if textData.MatchString(name) && !mlMetadata.MatchString(name) && !slices.Contains(content, 0) {
			o[name] = strings.Join(slices.Sorted(strings.Lines(o[name]+string(content))), "")
		} else {
			o[name] = "exists"
		}
		return err
	})
}
