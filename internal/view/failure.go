package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/traceback"
)

// Traceback returns the exception with which a driver has last failed, from the ends of its logs, with at most
// maxLines lines. It keeps both ends of a longer one, since Python prints the cause last and Java first.
func Traceback(d *fsm.Driver, stdout, stderr []byte, maxLines int) (traceback.Trace, bool) {
	trace, found := traceback.Last(stdout, stderr)
	reason := d.Exception
	if d.State != fsm.DriverFailed && d.Restarts != nil {
		reason = d.Restarts.Reason
	}
	if code, _, _ := strings.Cut(reason, ":"); !found || code != fmt.Sprintf("exit code %d", trace.ExitCode()) {
		return traceback.Trace{}, false
	}
	var lines []string
	frames := 0 // of Java, in a row
	for line := range strings.SplitSeq(trace.Text, "\n") {
		if frames++; !strings.HasPrefix(line, "\tat ") {
			frames = 0
		}
		if frames <= maxJavaFrames {
			lines = append(lines, line)
		} else if frames == maxJavaFrames+1 {
			lines = append(lines, "\t...")
		}
	}
	if omitted := len(lines) - maxLines; omitted > 0 {
		lines = slices.Replace(lines, maxLines/2, maxLines/2+omitted, fmt.Sprintf("... %d lines omitted", omitted))
	}
	trace.Text = strings.Join(lines, "\n")
	return trace, true
}

// maxJavaFrames is how many frames of each Java exception a Traceback has.
const maxJavaFrames = 8

// Completed is a completed job: a driver, or else an application in client mode. One of App and Driver is set.
type Completed struct {
	App    *fsm.App
	Driver *fsm.Driver
	Ended  int64
	failed bool
}

// failureVisibleMS is for how long later jobs do not displace a failure.
const failureVisibleMS = 7 * 24 * 3_600_000

// LastCompleted returns the n jobs of some work that have completed last, and the earlier ones that have
// failed within a week, the newest first. A driver stands for its applications.
func (r *Reader) LastCompleted(w Work, n int) []Completed {
	var all []Completed
	drivers := map[string]bool{}
	for _, d := range slices.Concat(w.Drivers, w.Servers) {
		if drivers[d.ID] = true; d.State.Ends() {
			all = append(all, Completed{Driver: d, Ended: d.Ended,
				failed: d.State == fsm.DriverFailed || d.State == fsm.DriverError})
		}
	}
	for _, a := range w.Apps {
		if a.State.Ended() && !drivers[a.DriverID] {
			all = append(all, Completed{App: a, Ended: a.Ended, failed: a.State == fsm.AppFailed})
		}
	}
	slices.SortStableFunc(all, func(a, b Completed) int { return cmp.Compare(b.Ended, a.Ended) })
	if len(all) <= n {
		return all
	}
	failures := slices.DeleteFunc(all[n:], func(c Completed) bool {
		return !c.failed || r.now-c.Ended > failureVisibleMS
	})
	return all[:n+len(failures)]
}
