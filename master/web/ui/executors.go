package ui

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/lib/units"
)

// executorRow is an executor in a table.
type executorRow struct {
	ID, Profile, Cores, MemoryMB int
	App                          Link
	User                         string
	State, Resources, For, Why   string
	Worker                       Link
	Logs                         []Link
	Sign, Bar                    string
	Used                         string // in words
	Peaks                        string // in words
	Borrowed                     string // the largest loan; empty if it had none
	Tail                         tailText
}

type executorList struct {
	All  int
	Rows []*executorRow
}

// tailed is how many removed executors have the last lines of their logs on the page.
const tailed = 3

// executors returns the executors that run, and those that have ended, newest first.
func (v *view) executors(all []*fsm.Executor) (live, removed executorList) {
	var ended []*fsm.Executor
	for _, e := range all {
		if e.State.Finished() {
			ended = append(ended, e)
		} else {
			live.Rows = append(live.Rows, v.executorRow(e))
		}
	}
	slices.SortStableFunc(ended, func(a, b *fsm.Executor) int { return cmp.Compare(b.Changed, a.Changed) })
	later := replacements(all)
	tails := 0
	for _, e := range ended {
		r := v.executorRow(e)
		r.For, r.Why = layout.Clock(e.Changed, v.Now), executorWhy(e)
		if next := later[e.ID]; next != nil {
			r.Why = strings.TrimSpace(fmt.Sprintf("%s Executor %d replaced it after %s.", r.Why, next.ID,
				layout.Lasted(next.Launched-e.Changed)))
		}
		if failed(e) {
			r.Sign = "fail"
		}
		if failed(e) && r.Logs != nil && tails < tailed {
			const settled = 10_000 // ms, after which its log does not grow
			r.Tail = v.tail(logName{App: e.AppID, Executor: e.ID}, v.Now-e.Changed > settled, r.Logs[1].URL)
			r.Tail.Open = tails == 0
			tails++
		}
		removed.Rows = append(removed.Rows, r)
	}
	live.All, removed.All = len(live.Rows), len(removed.Rows)
	live.Rows = live.Rows[:min(live.All, maxRows)]
	return live, removed
}

// failed reports whether an executor ended otherwise than it should.
func failed(e *fsm.Executor) bool {
	if e.Preemption != nil && !e.HostLost {
		return false
	}
	return e.State == fsm.ExecutorFailed || e.State == fsm.ExecutorLost ||
		e.State == fsm.ExecutorExited && e.ExitStatus != nil && *e.ExitStatus != 0
}

// executorWhy returns why an executor exited, with its exit code and the usual cause.
func executorWhy(e *fsm.Executor) string {
	code, cause := views.ExplainExit(views.ExecutorView(e))
	return strings.TrimSpace(sentence(e.Reason()) + " " + sentence(strings.Trim(code+": "+cause, ": ")))
}

// replacements returns, for executors that have ended, the first later one of the same profile. Each
// replaces only one.
func replacements(all []*fsm.Executor) map[int]*fsm.Executor {
	out, taken := map[int]*fsm.Executor{}, map[int]bool{}
	byEnd := slices.SortedFunc(
		slices.Values(all),
		func(a, b *fsm.Executor) int { return cmp.Compare(a.Changed, b.Changed) },
	)
	for _, e := range byEnd {
		if !e.State.Finished() {
			continue
		}
		for _, next := range all {
			if next.ID > e.ID && next.Profile == e.Profile && next.Launched >= e.Changed && !taken[next.ID] {
				out[e.ID], taken[next.ID] = next, true
				break
			}
		}
	}
	return out
}

func (v *view) executorRow(e *fsm.Executor) *executorRow {
	r := &executorRow{
		Sign:      layout.Sign(e.State.String()),
		ID:        e.ID,
		Profile:   e.Profile,
		Cores:     e.Cores,
		MemoryMB:  e.MemoryMB,
		State:     executorCondition(e),
		Why:       sentence(e.Reason()),
		Resources: addresses(e.Resources),
		For:       layout.Since(e.Launched, v.Now),
		Worker:    v.workerLink(e.WorkerID),
		Logs:      v.executorLogs(e),
	}
	if r.Worker.URL == "" {
		r.Worker.Text = e.WorkerHost
	}
	if e.Protected() {
		r.Why = strings.TrimSpace(r.Why + " Not killed by preemption, because it has " + e.Loss.String() + ".")
	}
	if p := views.ExecutorOf(views.ExecutorView(e)).MemoryPeaks; p != nil {
		r.Peaks = "peak: " + p.String()
		if p.BorrowedMB > 0 {
			r.Borrowed = units.MiB(p.BorrowedMB)
		}
	}
	use, known := v.measured().Executor(e)
	r.Bar = layout.Bar(e.Cores, e.Cores, coresOf(use, known))
	if known {
		r.Used = "used: " + usedText(use, e.MemoryMB)
	}
	if w, ok := v.state.Worker(e.WorkerID); ok && v.read.Health(w).GetSuspectedMs() != 0 && !e.State.Finished() {
		r.State += ", worker suspected"
	}
	return r
}

func executorCondition(e *fsm.Executor) string {
	return views.ExecutorOf(views.ExecutorView(e)).Condition()
}

// addresses writes what an object has of custom resources: "gpu 0, 1".
func addresses(r map[string][]string) string {
	var out []string
	for _, name := range slices.Sorted(maps.Keys(r)) {
		out = append(out, name+" "+strings.Join(r[name], ", "))
	}
	return strings.Join(out, "; ")
}
