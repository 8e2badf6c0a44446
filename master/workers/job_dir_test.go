package workers

import (
	"cmp"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/protobuf/proto"
)

func TestLaunchHasTheDirectoriesOfADriver(t *testing.T) {
	t.Parallel()
	via := func(via string) *history.Origin { return &history.Origin{Via: via} }
	scheduled := fsm.Driver{SubmittedBy: via(history.ViaSchedule),
		Scheduled: &fsm.ScheduledBy{Key: fsm.ScheduleKey{Name: "nightly"}}}
	const former = fsm.SameDefaultsFormat - 1
	for name, c := range map[string]struct {
		format         int
		hadLastingDirs bool
		driver         fsm.Driver
		want           *clusterpb.LaunchDriver
	}{
		"spark-submit": {driver: fsm.Driver{SubmittedBy: via(history.ViaSpark)}, want: &clusterpb.LaunchDriver{}},
		"clusterctl": {driver: fsm.Driver{SubmittedBy: via(history.ViaClusterctl)},
			want: &clusterpb.LaunchDriver{HasJobDir: true}},
		"client": {driver: fsm.Driver{Client: &fsm.ConnectClient{User: "ana", Server: "etl"}},
			want: &clusterpb.LaunchDriver{HasJobDir: true, HasJobBase: true, ServerDir: "users/ana/etl"}},
		"schedule": {driver: scheduled,
			want: &clusterpb.LaunchDriver{HasJobDir: true, Scheduled: true, DefaultJobDir: "schedule-nightly"}},
		"schedule before its pin": {format: former, driver: scheduled, want: &clusterpb.LaunchDriver{Scheduled: true}},
		"lasting project before its pin": {format: former, hadLastingDirs: true, driver: scheduled,
			want: &clusterpb.LaunchDriver{Scheduled: true, DefaultJobDir: "schedule-nightly"}},
	} {
		m := fsmtest.NewInFormat(t, cmp.Or(c.format, fsm.SameDefaultsFormat))
		got := &clusterpb.LaunchDriver{}
		conn := &goWorkerConn{hadLastingDirs: c.hadLastingDirs, state: m.State}
		conn.addJobDir(got, &c.driver)
		if !proto.Equal(got, c.want) {
			t.Errorf("%s: launch = %v, want %v", name, got, c.want)
		}
	}
}

func TestOlderWorkerGetsNoScheduleThatWouldStartOver(t *testing.T) {
	t.Parallel()
	for key, isRejected := range map[string]bool{
		"spark.app.name": true, appconf.PythonProjectKey: false, appconf.JobDirKey: false,
	} {
		m := fsmtest.NewInFormat(t, fsm.SameDefaultsFormat)
		spec := &fsm.ScheduleSpec{Cron: "0 0 * * *", TimeZone: "UTC", AppResource: "file:/job.py",
			Properties: map[string]string{key: driverspec.FreshJobDir}}
		m.Do(&fsm.PutSchedules{At: 1, Schedules: []fsm.NewSchedule{{Name: "etl", Spec: spec}}}, nil)
		run := &fsm.Driver{Scheduled: &fsm.ScheduledBy{Key: fsm.ScheduleKey{Name: "etl"}}}
		older := &goWorkerConn{state: m.State}
		if err := older.checkKeepsFiles(run); (err != nil) != isRejected {
			t.Errorf("with %s: error = %v, want one: %t", key, err, isRejected)
		}
		current := &goWorkerConn{state: m.State, givesJobDirs: true}
		if err := current.checkKeepsFiles(run); err != nil {
			t.Errorf("with %s: error on a current worker = %v", key, err)
		}
	}
}
