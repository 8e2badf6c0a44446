package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/files/schedulefile"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/lib/redact"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// The states of a schedule.
const (
	ScheduleActive  = "ACTIVE"
	ScheduleBlocked = "BLOCKED"
	ScheduleFailing = "FAILING"
	SchedulePaused  = "PAUSED"
	ScheduleStopped = "STOPPED"
)

// The states of a schedule's run.
const (
	RunWaiting   = "WAITING"
	RunPending   = "PENDING"
	RunRunning   = "RUNNING"
	RunRetrying  = "RETRYING"
	RunSucceeded = "SUCCEEDED"
	RunFailed    = "FAILED"
	RunMissed    = "MISSED"
)

// ScheduleKeyOf returns the key for NAME or OWNER/NAME. user owns the former.
func ScheduleKeyOf(name, user string) fsm.ScheduleKey {
	if i := strings.LastIndexByte(name, '/'); i >= 0 {
		return fsm.ScheduleKey{Owner: name[:i], Name: name[i+1:]}
	}
	return fsm.ScheduleKey{Owner: user, Name: name}
}

// FindSchedule returns a schedule that the caller may see.
func (r *Reader) FindSchedule(key fsm.ScheduleKey) (*fsm.Schedule, bool) {
	sc, ok := r.state.Schedule(key)
	return sc, ok && r.seesSchedule(sc)
}

func (r *Reader) seesSchedule(sc *fsm.Schedule) bool {
	return access.MayView(r.ctx) || access.IsReader(r.ctx, access.ReadersOfSchedule(sc))
}

// ListSchedules returns the schedules that the caller may see, each with its next due time and its latest run.
func (r *Reader) ListSchedules() *clusterpb.ListSchedulesReply {
	out := &clusterpb.ListSchedulesReply{Index: r.state.Index()}
	for sc := range r.state.Schedules() {
		if r.seesSchedule(sc) {
			out.Schedules = append(out.Schedules, r.schedule(sc, false))
		}
	}
	slices.SortFunc(out.Schedules, func(a, b *clusterpb.ScheduleView) int {
		return cmp.Or(cmp.Compare(a.GetOwner(), b.GetOwner()),
			cmp.Compare(a.GetDefinition().GetName(), b.GetDefinition().GetName()))
	})
	return out
}

// Schedule returns the view of a schedule with its next three due times and all retained runs.
func (r *Reader) Schedule(sc *fsm.Schedule) *clusterpb.ScheduleView { return r.schedule(sc, true) }

// RecentRuns returns the last n runs of a schedule, newest first.
func (r *Reader) RecentRuns(sc *fsm.Schedule, n int) (runs []ScheduleRun) {
	mayRead := access.CheckRead(r.ctx, access.ReadersOfSchedule(sc)) == nil
	for _, run := range slices.Backward(sc.Runs[max(0, len(sc.Runs)-n):]) {
		runs = append(runs, runOf(runView(&run, mayRead)))
	}
	return runs
}

// FailingSchedules returns the FAILING and BLOCKED schedules that the caller may see and that match.
func (r *Reader) FailingSchedules(match func(*fsm.Schedule) bool) []Schedule {
	return r.MatchingSchedules(func(sc *fsm.Schedule) bool {
		state := ScheduleState(r.state, sc)
		needsAttention := state == ScheduleFailing || state == ScheduleBlocked
		return needsAttention && match(sc)
	})
}

// MatchingSchedules returns the schedules that match and that the caller may see.
func (r *Reader) MatchingSchedules(match func(*fsm.Schedule) bool) (all []Schedule) {
	for sc := range r.state.Schedules() {
		if r.seesSchedule(sc) && match(sc) {
			all = append(all, ScheduleOf(r.schedule(sc, false)))
		}
	}
	return all
}

// ScheduleState returns one of the states of a schedule.
func ScheduleState(s *fsm.State, sc *fsm.Schedule) string {
	switch {
	case s.OwnerRemoved(sc):
		return ScheduleStopped
	case sc.Paused:
		return SchedulePaused
	case blockingDriver(s, sc) != nil:
		return ScheduleBlocked
	case sc.Failing:
		return ScheduleFailing
	}
	return ScheduleActive
}

// blockingDriver returns the driver that may be alive on a lost worker, so that no other run can start; or nil.
func blockingDriver(s *fsm.State, sc *fsm.Schedule) *fsm.Driver {
	for d := range s.FencedDrivers() {
		if d.Scheduled != nil && d.Scheduled.Key == sc.Key && !sc.Spec.AllowOverlap {
			return d
		}
	}
	return nil
}

// ScheduleOverdue returns the time since the first due time after the last success, creation or pause; 0 if
// there is none, or if the schedule starts no runs. If the clock was set back, it returns how long no run will start.
func (r *Reader) ScheduleOverdue(sc *fsm.Schedule) time.Duration {
	times, err := schedulefile.Times(sc.Spec)
	if err != nil || sc.Paused || r.state.OwnerRemoved(sc) {
		return 0
	}
	if ahead := time.Duration(sc.Through-r.now) * time.Millisecond; ahead > time.Minute { // the clock was set back
		return ahead
	}
	due := times.Next(time.UnixMilli(max(sc.LastSuccess, sc.Since)))
	if due.IsZero() {
		return 0
	}
	return max(0, time.UnixMilli(r.now).Sub(due))
}

func (r *Reader) schedule(sc *fsm.Schedule, detailed bool) *clusterpb.ScheduleView {
	dueTimes, runs := 1, 1
	if detailed {
		dueTimes, runs = 3, len(sc.Runs)
	}
	catalog := dependents.NextCatalog(r.state, r.site(), sc)
	v := &clusterpb.ScheduleView{Definition: schedulefile.Definition(sc.Key.Name, sc.Spec), Owner: sc.Key.Owner,
		State: ScheduleState(r.state, sc), Program: schedulefile.Program(sc.Spec), CreatedMs: sc.Created,
		LastSuccessMs: sc.LastSuccess, Catalog: catalog.Name, CatalogSource: catalogSource(catalog)}
	v.JobDir = sc.Spec.Properties[appconf.JobDirKey]
	v.PathBase = sc.Spec.Properties[appconf.PathBaseKey]
	v.Definition.Driver = nil // its arguments and properties may have passwords
	times, err := schedulefile.Times(sc.Spec)
	if err == nil && v.State != SchedulePaused && v.State != ScheduleStopped {
		t := times.Next(time.UnixMilli(max(r.now, schedulefile.Through(sc, times))))
		for ; len(v.NextMs) < dueTimes && !t.IsZero(); t = times.Next(t) {
			v.NextMs = append(v.NextMs, t.UnixMilli())
		}
	}
	mayRead := access.CheckRead(r.ctx, access.ReadersOfSchedule(sc)) == nil
	if d := blockingDriver(r.state, sc); d != nil {
		wait := r.explainer(r.unavailable).Driver(d)
		v.Blocked, v.BlockedUntilMs = wait.Reason+"; "+wait.Advice, d.FencedUntil
	}
	if sc.Failing {
		v.FailedDueMs = sc.FailedDue
		v.MissingDueMs = slices.Clone(sc.MissingDue)
	}
	if detailed && mayRead {
		v.Args, v.Warnings = slices.Clone(sc.Spec.Args), schedulefile.Warnings(sc.Spec)
		for i, arg := range v.GetArgs() {
			v.Args[i] = redact.Text(arg)
		}
	}
	for _, run := range slices.Backward(sc.Runs[max(0, len(sc.Runs)-runs):]) {
		shown := runView(&run, mayRead)
		if d, live := r.state.Driver(run.DriverID()); run.State == fsm.RunActive && live && d.Waiting() {
			if shown.State = RunPending; detailed { // the reason is too expensive for a list
				shown.Reason = r.DriverReason(d)
			}
		} else if live && detailed && run.State == fsm.RunActive {
			shown.Reason = cmp.Or(r.DriverReason(d), shown.Reason)
		}
		v.Runs = append(v.Runs, shown)
	}
	return v
}

var runStates = map[fsm.RunState]string{fsm.RunWaiting: RunWaiting, fsm.RunActive: RunRunning,
	fsm.RunSucceeded: RunSucceeded, fsm.RunFailed: RunFailed, fsm.RunMissed: RunMissed}

func runView(run *fsm.ScheduleRun, mayRead bool) *clusterpb.ScheduleRunView {
	v := &clusterpb.ScheduleRunView{Number: run.Number, DueMs: run.Due, State: runStates[run.State],
		Manual: run.Requested != 0, Attempts: int32(len(run.Attempts)), StartedMs: run.Started, EndedMs: run.Ended,
		Drivers: slices.DeleteFunc(slices.Clone(run.Attempts), func(id string) bool { return id == "" }),
		Reason:  runReason(run), Missed: int32(run.Missed), LastDueMs: run.LastDue}
	switch {
	case run.State == fsm.RunActive:
		v.EndedMs = 0
	case run.InProgress():
		v.State = RunRetrying
	}
	if !mayRead && (run.Cause == fsm.CauseDriver || run.Cause == fsm.CauseRejected) {
		v.Reason = Withheld
	}
	return v
}

func runReason(run *fsm.ScheduleRun) string {
	if run.State == fsm.RunSucceeded {
		return ""
	}
	switch run.Cause {
	case fsm.CauseDriver:
		return cmp.Or(run.Detail, "the driver was stopped")
	case fsm.CauseRejected:
		return "submission rejected: " + run.Detail
	case fsm.CauseTimeLimit:
		return "killed at the time limit"
	case fsm.CauseKilled:
		return "killed by " + run.Detail
	case fsm.CauseRestored:
		return "the schedule was restored from a backup or VM snapshot, and may have run after that backup"
	case fsm.CauseOverlap:
		return "an earlier run had not completed"
	case fsm.CauseOutage:
		return "the masters were unavailable, or their clock jumped"
	case fsm.CauseOwnerRemoved:
		return "the owner was removed, so the schedule has stopped"
	case fsm.CauseChanged:
		return "the schedule was paused or changed before the run could start"
	}
	return ""
}

// ScheduleList is a list of schedules, by owner and name.
type ScheduleList struct {
	Index     uint64     `json:"index"`
	Schedules []Schedule `json:"schedules"`
}

// Schedule is a schedule in JSON.
type Schedule struct {
	Name         string        `json:"name"`
	Owner        string        `json:"owner"` // empty on a cluster without authentication
	State        string        `json:"state"`
	Cron         string        `json:"cron"`
	TimeZone     string        `json:"timeZone"`
	Retries      int32         `json:"retries"`
	RetryDelayMS int64         `json:"retryDelayMs"`
	TimeLimitMS  int64         `json:"timeLimitMs"` // 0: none
	AllowOverlap bool          `json:"allowOverlap"`
	Notify       []string      `json:"notify"`
	Program      string        `json:"program"`
	Created      Time          `json:"created"`
	LastSuccess  Time          `json:"lastSuccess"`
	Next         []Time        `json:"next"`
	Runs         []ScheduleRun `json:"runs"`    // newest first; in a list, only the latest
	Group        string        `json:"group"`   // whose members may run and pause it
	Catalog      string        `json:"catalog"` // the team catalog of its next runs, if any
	// CatalogSource is what decides that: selected, stored, default, settings or site.
	CatalogSource string   `json:"catalogSource"`
	Args          []string `json:"args"`     // empty in a list, and for those who may not read its logs
	Warnings      []string `json:"warnings"` // as Args
	// JobDir and PathBase are the values of spark.firesteel.jobDir and pathBase, or empty for the defaults.
	JobDir   string `json:"jobDir"`
	PathBase string `json:"pathBase"`
	// FailedDue is set after a failure, until a run for this time or a later one has succeeded.
	FailedDue Time `json:"failedDue"`
	// MissingDue has the times for which a backfill has failed, until a run for the same time has succeeded.
	MissingDue []Time `json:"missingDue"`
	// Blocked says why no run can start before BlockedUntil, and is empty otherwise.
	Blocked      string `json:"blocked"`
	BlockedUntil Time   `json:"blockedUntil"`
}

// ScheduleRun is a run of a schedule, or a series of missed due times, in JSON.
type ScheduleRun struct {
	Number   uint64   `json:"number"`
	Due      Time     `json:"due"`
	State    string   `json:"state"`
	Manual   bool     `json:"manual"`
	Attempts int32    `json:"attempts"`
	Drivers  []string `json:"drivers"` // oldest first
	Started  Time     `json:"started"` // of the last attempt, like Ended
	Ended    Time     `json:"ended"`
	Reason   string   `json:"reason"`
	Missed   int32    `json:"missed"` // the number of due times from Due to LastDue
	LastDue  Time     `json:"lastDue"`
}

// ScheduleListOf converts a reply to JSON.
func ScheduleListOf(reply *clusterpb.ListSchedulesReply) *ScheduleList {
	return &ScheduleList{Index: reply.GetIndex(), Schedules: each(reply.GetSchedules(), ScheduleOf)}
}

// ScheduleOf converts a view to JSON.
func ScheduleOf(v *clusterpb.ScheduleView) Schedule {
	d := v.GetDefinition()
	return Schedule{Name: d.GetName(), Owner: v.GetOwner(), State: v.GetState(), Cron: d.GetCron(),
		TimeZone: d.GetTimeZone(), Retries: d.GetRetries(), RetryDelayMS: d.GetRetryDelayMs(),
		TimeLimitMS: d.GetTimeLimitMs(), AllowOverlap: d.GetAllowOverlap(), Notify: list(d.GetNotify()),
		Program: v.GetProgram(), Created: Time(v.GetCreatedMs()), LastSuccess: Time(v.GetLastSuccessMs()),
		Next: each(v.GetNextMs(), func(ms int64) Time { return Time(ms) }), Runs: each(v.GetRuns(), runOf),
		Group: d.GetGroup(), Args: list(v.GetArgs()), Warnings: list(v.GetWarnings()),
		Catalog: v.GetCatalog(), CatalogSource: v.GetCatalogSource(),
		JobDir: v.GetJobDir(), PathBase: v.GetPathBase(),
		MissingDue: each(v.GetMissingDueMs(), func(ms int64) Time { return Time(ms) }),
		FailedDue:  Time(v.GetFailedDueMs()), Blocked: v.GetBlocked(), BlockedUntil: Time(v.GetBlockedUntilMs())}
}

func runOf(v *clusterpb.ScheduleRunView) ScheduleRun {
	return ScheduleRun{Number: v.GetNumber(), Due: Time(v.GetDueMs()), State: v.GetState(), Manual: v.GetManual(),
		Attempts: v.GetAttempts(), Drivers: list(v.GetDrivers()), Started: Time(v.GetStartedMs()),
		Ended: Time(v.GetEndedMs()), Reason: v.GetReason(), Missed: v.GetMissed(), LastDue: Time(v.GetLastDueMs())}
}

// FullName returns OWNER/NAME, or the name if there is no owner.
func (s Schedule) FullName() string { return fsm.ScheduleKey{Owner: s.Owner, Name: s.Name}.String() }

// Clock returns a time in the schedule's time zone, or "" for none.
func (s Schedule) Clock(t Time) string {
	if t == 0 {
		return ""
	}
	return schedulefile.In(s.TimeZone, int64(t)).Format("Mon 2006-01-02 15:04 MST")
}

// Attributes returns the definition and the next due times.
func (s Schedule) Attributes() []Attribute {
	span := func(ms int64) string { return (time.Duration(ms) * time.Millisecond).String() }
	all := []Attribute{{Label: "Cron", Value: s.Cron + " (" + s.TimeZone + ")"}, {Label: "Program", Value: s.Program}}
	add := func(label, value string, set bool) {
		if set {
			all = append(all, Attribute{Label: label, Value: value})
		}
	}
	add("Arguments", strings.Join(each(s.Args, shell.Quote), " "), len(s.Args) > 0)
	add("Group", s.Group, s.Group != "")
	add("Catalog", s.catalogText(), s.CatalogSource != "")
	add("Directory", appconf.JobDirKey+"="+s.JobDir, s.JobDir != "")
	add("Path base", appconf.PathBaseKey+"="+s.PathBase, s.PathBase != "")
	add("Next", strings.Join(each(s.Next, s.Clock), ", "), len(s.Next) > 0)
	add("Retries", fmt.Sprintf("%d, the first after %s", s.Retries, span(s.RetryDelayMS)), s.Retries > 0)
	add("Time limit", span(s.TimeLimitMS), s.TimeLimitMS > 0)
	add("Overlap", "allowed", s.AllowOverlap)
	add("Notify", strings.Join(s.Notify, ", "), len(s.Notify) > 0)
	add("Succeeded", s.Clock(s.LastSuccess), s.LastSuccess != 0)
	return all
}

// StateText returns the state, with the end of a blockage.
func (s Schedule) StateText() string {
	if s.State == ScheduleBlocked && s.BlockedUntil != 0 {
		return s.State + " until " + s.Clock(s.BlockedUntil)
	}
	return s.State
}

// DueText returns the due time of a run, or the range of missed ones.
func (s Schedule) DueText(run ScheduleRun) string {
	switch {
	case run.Missed > 1:
		return fmt.Sprintf("%s to %s (%d)", s.Clock(run.Due), s.Clock(run.LastDue), run.Missed)
	case run.Manual:
		return s.Clock(run.Due) + " (manual)"
	}
	return s.Clock(run.Due)
}

// Duration returns the milliseconds from the submission of the last attempt to its end, or to now.
func (r ScheduleRun) Duration(now int64) int64 {
	if r.Started == 0 {
		return 0
	}
	return max(0, cmp.Or(int64(r.Ended), now)-int64(r.Started))
}

// Driver returns the ID of the last driver, or "".
func (r ScheduleRun) Driver() string {
	if len(r.Drivers) == 0 {
		return ""
	}
	return r.Drivers[len(r.Drivers)-1]
}

// ScheduleChanges is the result of creating or applying schedules.
type ScheduleChanges struct {
	Changes []ScheduleChange `json:"changes"`
	DryRun  bool             `json:"dryRun"`
}

// ScheduleChange is what has happened to one schedule.
type ScheduleChange struct {
	Action      string   `json:"action"` // created, changed or unchanged
	Schedule    Schedule `json:"schedule"`
	Warnings    []string `json:"warnings"`
	Differences []string `json:"differences"` // one line for each changed setting
}

// ScheduleChangesOf converts a reply to JSON.
func ScheduleChangesOf(reply *clusterpb.PutSchedulesReply, dryRun bool) *ScheduleChanges {
	return &ScheduleChanges{DryRun: dryRun,
		Changes: each(reply.GetChanges(), func(c *clusterpb.ScheduleChange) ScheduleChange {
			return ScheduleChange{c.GetAction(), ScheduleOf(c.GetSchedule()), list(c.GetWarnings()),
				list(c.GetDifferences())}
		})}
}

// ScheduleFile is an exported schedule file.
type ScheduleFile struct {
	File string `json:"file"`
}

// SchedulePausedResult returns the result of a pause or a resumption.
func SchedulePausedResult(name string, resumed bool, reply *clusterpb.PauseScheduleReply) *Results {
	if n := reply.GetDismissed(); n > 0 {
		note := "dismissed " + units.Plural(n, "missing backfill run")
		return ResultsOf(Result{ID: name, Done: "resumed", Note: note})
	}
	if resumed {
		return ResultsOf(Result{ID: name, Done: "resumed", Note: "due times during the pause do not run"})
	}
	return ResultsOf(Result{ID: name, Done: "paused", Note: "any run in progress continues"})
}

// ScheduleRunResult returns the result of a request for a run.
func ScheduleRunResult(name string, reply *clusterpb.RunScheduleReply) *Results {
	withDay := func(due string) string {
		t, _ := time.Parse(time.RFC3339, due) // a master has formatted it
		return due + t.Format(" (Mon)")
	}
	note := fmt.Sprintf("run %d, for %s", reply.GetNumber(), withDay(reply.GetDue()))
	if n := uint64(reply.GetCount()); n > 1 {
		note = fmt.Sprintf("runs %d to %d, for %s to %s", reply.GetNumber(), reply.GetNumber()+n-1,
			withDay(reply.GetDue()), withDay(reply.GetLastDue()))
	}
	return ResultsOf(Result{ID: name, Done: "run requested", Note: note})
}

// ScheduleRemovedResult returns the result of a removal.
func ScheduleRemovedResult(name string, reply *clusterpb.RemoveScheduleReply) *Results {
	result := Result{ID: name, Done: "removed"}
	if len(reply.GetDrivers()) > 0 {
		result.Note = "still running: " + strings.Join(reply.GetDrivers(), ", ")
	}
	return ResultsOf(result)
}
