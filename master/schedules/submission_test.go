package schedules

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

func TestRunIsSubmittedWithWhatItsScheduleHas(t *testing.T) {
	w := newWorld(t)
	uploads := &fsm.Uploads{Owner: "ana", SHA256: []string{strings.Repeat("ab", 32)}}
	var request *driverspec.Request
	var origin *history.Origin
	w.adjust = func(d *Deps) {
		d.Prepare = func(ctx context.Context, r *driverspec.Request, u *fsm.Uploads) (*fsm.SubmitDriver, error) {
			request, origin = r, history.OriginOf(ctx)
			return &fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "d"},
				Driver: fsm.Driver{Cores: 1, MemoryMB: 1, Release: "b", AppName: "a.py", Uploads: u}}, nil
		}
	}
	w.elect()
	w.do(&fsm.PutSchedules{At: w.now.UnixMilli(), Schedules: []fsm.NewSchedule{{Name: "s", Uploads: uploads,
		Admission: fsm.Admission{Principal: "ana"},
		Spec: &fsm.ScheduleSpec{Cron: "1 9 * * *", TimeZone: "Asia/Tokyo", AppResource: "local:/a.py",
			Args: []string{"{{time}}"}, Group: "data"}}}})
	w.after(5 * time.Minute)
	drivers := slices.Collect(w.machine.State().Drivers())
	if len(drivers) != 1 {
		t.Fatalf("%d drivers were submitted, want 1", len(drivers))
	}
	d := drivers[0]
	for name, c := range map[string]struct{ got, want any }{
		"uploads": {d.Uploads, uploads}, "name": {d.AppName, "s"},
		"readers":         {d.Admission.ViewGroups, []string{"data"}},
		"submission time": {d.Submitted, w.now.UnixMilli()},
		"arguments":       {request.Args, []string{"2026-01-01T09:01:00+09:00"}},
		"origin":          {origin, &history.Origin{User: "ana", Via: history.ViaSchedule}},
	} {
		if !reflect.DeepEqual(c.got, c.want) {
			t.Errorf("%s = %v, want %v", name, c.got, c.want)
		}
	}
}
