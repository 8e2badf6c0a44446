package servers

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
)

var automaticSpares = config.ConnectServers{MaxAutoWarm: 2, AutoWarmPeriod: 96 * time.Hour, IdleTimeout: time.Hour}

func TestRecentUserHasASpareOrAServer(t *testing.T) {
	t.Parallel()
	l := leaderWith(t, automaticSpares, 8)
	if ids := l.pass(0); len(ids) != 0 {
		t.Fatalf("before any use: %v", ids)
	}
	l.NoteUse(t.Context(), "")
	l.elect()
	id := l.warm()
	uncharged := func() (n int) {
		d, _ := l.State().Driver(id)
		for a := range l.State().AppsOfDriver(d) {
			n += count(a.Admission.Uncharged)
		}
		return n + count(d.Admission.Uncharged)
	}
	if uncharged() != 2 {
		t.Error("the spare or its application is charged")
	}
	if server := l.start(connectSpec("ana")); server.ID != id || uncharged() != 0 {
		t.Errorf("got %s, want the spare %s, and charges for it", server.ID, id)
	}
	l.pass(0)
	if ids := l.pass(sparePause); len(ids) != 0 {
		t.Errorf("beside the user's server: %v", ids)
	}
	l.Do(&fsm.DriverStateChanged{ID: id, State: fsm.DriverFinished, Retained: 10}, nil)
	if ids := l.pass(0); len(ids) != 1 {
		t.Errorf("after the server has stopped: %v", ids)
	}
	if ids := l.pass(automaticSpares.AutoWarmPeriod); len(ids) != 0 {
		t.Errorf("after the period: %v", ids)
	}
}

func TestUnusedSparesDoNotDisplaceCompletedWork(t *testing.T) {
	t.Parallel()
	l := leaderWith(t, automaticSpares, 8)
	l.NoteUse(t.Context(), "")
	end := func(id string) {
		l.Do(&fsm.DriverStateChanged{ID: id, State: fsm.DriverKilled, Retained: 3}, nil)
		l.pass(0)
		l.pass(maxSparePause)
	}
	used, last := l.warm(), ""
	l.start(connectSpec("ana"))
	end(used)
	for range 4 {
		last = l.warm()
		end(last)
	}
	var drivers, ofApps []string
	for d := range l.State().CompletedDrivers() {
		drivers = append(drivers, d.ID)
	}
	for c := range l.State().CompletedApps() {
		ofApps = append(ofApps, c.App.DriverID)
	}
	if want := []string{used, last}; !slices.Equal(drivers, want) || !slices.Equal(ofApps, want) {
		t.Errorf("got the drivers %v and the applications of %v, want %v", drivers, ofApps, want)
	}
}

func TestOnlyANotebookMakesItsUserActive(t *testing.T) {
	t.Parallel()
	l := leaderWith(t, automaticSpares, 8)
	job := connectSpec("ana")
	job.Job = &ConnectJob{}
	id := l.start(job).ID
	l.launch(id, 1024, l.port)
	session := fsm.ClientSession{Run: l.job().Run.ID, User: "ana", ID: "s"}
	idle := &fsm.SetServerIdle{ID: id, Idle: true, At: 1}
	for _, step := range []fsm.Command{idle, &fsm.AttachSession{ServerID: id, Session: session, At: 1},
		&fsm.DetachSession{ServerID: id, Session: session}, idle} {
		l.Do(step, nil)
		if l.pass(0); len(l.State().ConnectUses()) != 0 {
			t.Errorf("after %T of a job: %v", step, l.State().ConnectUses())
		}
	}
	l.Do(&fsm.SetServerIdle{ID: id, At: 2}, nil)
	if l.pass(0); len(l.State().ConnectUses()) != 1 {
		t.Errorf("after a session on the job's server: %v", l.State().ConnectUses())
	}

	l = leaderWith(t, automaticSpares, 8)
	if l.start(connectSpec("bob")); len(l.State().ConnectUses()) != 1 {
		t.Errorf("after a session that starts a server: %v", l.State().ConnectUses())
	}
}

// scheduleJob creates a daily Connect job with a server setting, which is due in about an hour.
func (l *leader) scheduleJob(name, memory string) (due time.Time) {
	due = l.at.UTC().Add(time.Hour).Truncate(time.Minute)
	l.Do(&fsm.PutSchedules{At: l.at.UnixMilli(), Schedules: []fsm.NewSchedule{{Name: name, Spec: &fsm.ScheduleSpec{
		Cron: fmt.Sprintf("%d %d * * *", due.Minute(), due.Hour()), TimeZone: "UTC", AppResource: "/job.py",
		Properties: map[string]string{appconf.ConnectClientKey: DefaultName, "spark.executor.memory": memory,
			"spark.sql.shuffle.partitions": "4"}}}}}, nil)
	return due
}

func TestDueJobTakesThePlaceOfAUsersSpare(t *testing.T) {
	t.Parallel()
	l := leaderWith(t, automaticSpares, 2)
	due := l.scheduleJob("nightly", "768m")
	l.NoteUse(t.Context(), "")
	users := l.warm()
	if ids := l.pass(due.Sub(l.at) - jobLead - time.Second); len(ids) != 1 || ids[0] != users {
		t.Fatalf("before the job's lead time: %v", ids)
	}
	if ids := l.pass(time.Second); len(ids) != 0 {
		t.Fatalf("the user's spare has not yielded: %v", ids)
	}
	l.Do(&fsm.DriverStateChanged{ID: users, State: fsm.DriverKilled, Retained: 10}, nil)
	l.pass(0)
	l.pass(sparePause)
	jobs := l.warm()
	l.pass(due.Sub(l.at) + time.Second)
	spec := connectSpec("ana")
	spec.Job, spec.Properties = &ConnectJob{}, map[string]string{"spark.executor.memory": "1g"}
	for _, other := range []Spec{spec, connectSpec("bob")} {
		if l.start(other).ID == jobs {
			t.Fatalf("the spare was assigned to %v", other.Properties)
		}
	}
	spec.Name, spec.Properties = "job", map[string]string{"spark.executor.memory": "768m"}
	if got := l.start(spec); got.ID != jobs {
		t.Errorf("got %s, want the spare %s", got.ID, jobs)
	}
}

func TestSpareThatFailedDisplacesNoOther(t *testing.T) {
	t.Parallel()
	l := leaderWith(t, automaticSpares, 2)
	due := l.scheduleJob("nightly", "768m")
	l.NoteUse(t.Context(), "")
	users := l.warm()
	l.spares.pause("", false, due.Add(-maxSparePause))
	if ids := l.pass(due.Sub(l.at)); len(ids) != 1 || ids[0] != users {
		t.Errorf("got %v, want %s", ids, users)
	}
	if ids := l.pass(sparePause); len(ids) != 0 {
		t.Errorf("long after the failure: %v", ids)
	}
}

func TestJobWithLabelsGetsNoSpare(t *testing.T) {
	t.Parallel()
	for key, want := range map[string]bool{"spark.firesteel.labels": false, "spark.executorEnv.FIRESTEEL_LABELS": false,
		"spark.firesteel.secret.KEY": false, "spark.executorEnv.OTHER": true} {
		job := nextJobOf(&fsm.Schedule{Spec: &fsm.ScheduleSpec{Cron: "0 3 * * *", TimeZone: "UTC",
			AppResource: "/job.py",
			Properties:  map[string]string{appconf.ConnectClientKey: DefaultName, key: "gpu"}}}, time.Now())
		if got := !job.due.IsZero(); got != want {
			t.Errorf("%s: spare %t, want %t", key, got, want)
		}
	}
}

func TestAutomaticSparesAreLimited(t *testing.T) {
	t.Parallel()
	l := leaderWith(t, automaticSpares, 8)
	l.NoteUse(t.Context(), "")
	l.scheduleJob("a", "512m")
	l.scheduleJob("c", "640m")
	due := l.scheduleJob("d", "768m")
	for at, want := range map[time.Time]string{
		due:              "map[spark.executor.memory:512m]map[spark.executor.memory:640m]",
		due.Add(jobHold): "map[]",
	} {
		l.elect()
		got := ""
		for _, w := range l.spares.wanted(l.State(), at) {
			got += fmt.Sprint(w.settings)
		}
		if got != want {
			t.Errorf("at %v: got %s, want %s", at, got, want)
		}
	}
}
