package schedules

import (
	"encoding/binary"
	"log"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
)

// TestMain provides a directory for time zones, since Go reads ZONEINFO only once.
func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "zones")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	os.Setenv("ZONEINFO", dir)
	m.Run()
}

// installZone writes a zone with a fixed offset in the TZif format, and lets the cache expire in virtual time.
func installZone(t *testing.T, name string, offset time.Duration) {
	data := append([]byte("TZif"), make([]byte, 16)...)
	for _, number := range []int32{0, 0, 0, 0, 1, 4, int32(offset.Seconds())} { // counts, then the only type
		data = binary.BigEndian.AppendUint32(data, uint32(number))
	}
	if err := os.WriteFile(filepath.Join(os.Getenv("ZONEINFO"), name), append(data, "\x00\x00TST\x00"...),
		0o600); err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Minute)
}

// run lets minutes pass, in which every run succeeds at once.
func (w *world) run(minutes int) {
	for range minutes {
		w.after(time.Minute)
		w.end(fsm.DriverFinished)
	}
}

func (w *world) wantSubmitted(want ...string) {
	w.Helper()
	var got []string
	for _, due := range w.submitted["s"] {
		got = append(got, due[len("2026-01-"):])
	}
	if !slices.Equal(got, want) {
		w.Errorf("submitted %q, want %q", got, want)
	}
}

func (w *world) schedule() *fsm.Schedule {
	sc, _ := w.machine.State().Schedule(fsm.ScheduleKey{Name: "s"})
	return sc
}

func TestChangedTimeZoneDataRepeatsNoWallClockTime(t *testing.T) {
	for name, c := range map[string]struct {
		cron    string
		offset  time.Duration // after the first hour
		minutes int
		want    []string
	}{
		"back": {"11 0 * * *", -time.Hour, 25 * 60, []string{"01T00:11:00Z", "02T00:11:00-01:00"}},
		"forward": {"11 0,1 * * *", 2 * time.Hour, 22 * 60,
			[]string{"01T00:11:00Z", "01T01:11:00+02:00", "02T00:11:00+02:00"}},
		"hourly-back":    {"11 * * * *", -time.Hour, 120, []string{"01T00:11:00Z", "01T01:11:00-01:00"}},
		"hourly-forward": {"11 * * * *", 2 * time.Hour, 60, []string{"01T00:11:00Z", "01T03:11:00+02:00"}},
	} {
		for _, disturb := range []func(*world){func(*world) {}, (*world).elect} {
			synctest.Test(t, func(t *testing.T) {
				zone := name + filepath.Base(filepath.Dir(t.TempDir())) // the cache outlives a test
				installZone(t, zone, 0)
				w := newWorld(t)
				w.create("s", fsm.ScheduleSpec{Cron: c.cron, TimeZone: zone})
				w.run(60)
				installZone(t, zone, c.offset)
				disturb(w)
				w.run(c.minutes)
				w.wantSubmitted(c.want...)
			})
		}
	}
}

func TestRetryAndResumptionAfterChangedTimeZoneData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		zone := filepath.Base(filepath.Dir(t.TempDir()))
		installZone(t, zone, 0)
		w := newWorld(t)
		w.create("s", fsm.ScheduleSpec{Cron: "11 0 * * *", TimeZone: zone, Retries: 1, RetryDelayMS: 1000})
		w.after(11 * time.Minute)
		w.end(fsm.DriverFailed)
		installZone(t, zone, -time.Hour)
		for _, paused := range []bool{true, false} {
			w.do(&fsm.PauseSchedule{Key: w.schedule().Key, Paused: paused, At: w.now.UnixMilli()})
		}
		next := view.Lookup(w.machine.State()).Schedule(w.schedule()).GetNextMs()[0]
		w.run(120)
		w.wantSubmitted("01T00:11:00Z", "01T00:11:00Z")
		if next < w.now.UnixMilli() {
			t.Errorf("the next due time was shown as %s", time.UnixMilli(next).UTC())
		}
	})
}

func TestMissedTimesAreCountedExactly(t *testing.T) {
	for _, days := range []int{70, 20 * 365} {
		w := newWorld(t)
		w.create("s", fsm.ScheduleSpec{Cron: "* * * * *", TimeZone: "Europe/Berlin"})
		w.after(time.Duration(days) * 24 * time.Hour)
		runs := w.schedule().Runs
		if len(runs) != 2 || runs[0].Missed != days*24*60-1 || runs[0].LastDue != runs[1].Due-60_000 {
			t.Errorf("after %d days: %+v", days, runs)
		}
	}
}

// term is the monotonic clock of a leader, and whether it is informed.
type term struct {
	began    time.Time
	jumps    time.Duration // of the wall clock
	informed bool
}

func (w *world) beginTerm(informed bool) *term {
	t := &term{began: w.now, informed: informed}
	w.adjust = func(d *Deps) {
		d.Elapsed = func() time.Duration { return w.now.Sub(t.began) - t.jumps }
		d.Informed = func() bool { return t.informed }
	}
	w.elect()
	return t
}

func TestOverdueActionsWaitUntilTheLeaderIsInformed(t *testing.T) {
	w := newWorld(t)
	w.create("s", fsm.ScheduleSpec{Cron: "@hourly", TimeLimitMS: 60_000, Retries: 1, RetryDelayMS: 1000})
	for _, c := range []struct{ before, after []string }{
		{after: []string{"01:00 RUNNING 1"}},
		{before: []string{"01:00 RUNNING 1"}, after: []string{"01:00 RETRYING 1 killed at th"}},
		{before: []string{"01:00 RETRYING 1 killed at th"}, after: []string{"01:00 RUNNING 2"}},
	} {
		w.now = w.now.Add(5 * time.Minute)
		if c.before == nil {
			w.now = w.now.Add(time.Hour)
		}
		leader := w.beginTerm(false)
		w.after(10 * time.Second)
		w.want(c.before...)
		leader.informed = true
		w.after(0)
		w.want(c.after...)
	}
}

func TestWaitForWorkersNeitherDelaysLaterTimesNorMissesOne(t *testing.T) {
	w := newWorld(t)
	w.create("s", fsm.ScheduleSpec{Cron: "* * * * *"})
	w.now = w.now.Add(70 * time.Second)
	w.beginTerm(false)
	w.after(14 * time.Second)
	w.want()
	w.after(time.Second)
	w.end(fsm.DriverFinished)
	w.after(5 * time.Second)
	w.want("00:01 SUCCEEDED 1", "00:02 RUNNING 1")
}

func TestJumpOfTheClockShortensNoTimeLimitOrRetryDelay(t *testing.T) {
	w := newWorld(t)
	w.create("s", fsm.ScheduleSpec{Cron: "1 0 * * *", TimeLimitMS: 20 * 60_000, Retries: 2, RetryDelayMS: 60_000})
	leader := w.beginTerm(true)
	w.after(time.Minute)
	leader.jumps = 25 * time.Minute
	w.after(leader.jumps + 20*time.Minute - time.Second)
	w.want("00:01 RUNNING 1")
	w.after(time.Second)
	w.want("00:01 RETRYING 1 killed at th")
	w.after(time.Minute)
	w.now = w.now.Add(-25 * time.Minute) // the clock that dates the end is behind
	w.end(fsm.DriverFailed)
	w.after(25 * time.Minute)
	w.after(119 * time.Second)
	w.want("00:01 RETRYING 2 exit code 1")
	w.after(time.Second)
	w.want("00:01 RUNNING 3")
}

func TestTimeThatWasWrongAtTheElectionKillsNothing(t *testing.T) {
	w := newWorld(t)
	w.create("s", fsm.ScheduleSpec{Cron: "1 0 * * *", TimeLimitMS: 20 * 60_000})
	w.after(time.Minute)
	w.now = w.now.Add(25 * time.Minute)
	leader := w.beginTerm(false)
	w.after(time.Second)
	leader.jumps, leader.informed = -25*time.Minute, true
	w.after(leader.jumps)
	w.want("00:01 RUNNING 1")
}

func TestRevertRepeatsNoDueTime(t *testing.T) {
	for name, submitted := range map[string]bool{"heard in time": false, "heard after the submission": true} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.create("s", fsm.ScheduleSpec{Cron: "@hourly", Retries: 1, RetryDelayMS: 1000})
			seen := w.now.Add(time.Hour)
			w.now = w.now.Add(70 * time.Minute)
			leader := w.beginTerm(submitted)
			w.after(time.Second)
			w.do(&fsm.NoteRevert{Worker: "w", Seen: seen.UnixMilli(), At: w.now.UnixMilli()})
			leader.informed = true
			w.run(60)
			state := map[bool]string{false: "MISSED", true: "FAILED"}[submitted]
			w.want("01:00 "+state+" 1 the schedule", "02:00 SUCCEEDED 1")
			if n := firstNotice(w.machine.State()); n == nil || n.Run.Cause != fsm.CauseRestored {
				t.Errorf("the webhook gets %+v", n)
			}
		})
	}
}
