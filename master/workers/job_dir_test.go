package workers

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/protobuf/proto"
)

func TestLaunchHasTheDirectoriesOfADriver(t *testing.T) {
	t.Parallel()
	via := func(via string) *history.Origin { return &history.Origin{Via: via} }
	scheduled := fsm.Driver{SubmittedBy: via(history.ViaSchedule),
		Scheduled: &fsm.ScheduledBy{Key: fsm.ScheduleKey{Name: "nightly"}}}
	for name, c := range map[string]struct {
		driver fsm.Driver
		want   *clusterpb.LaunchDriver
	}{
		"spark-submit": {driver: fsm.Driver{SubmittedBy: via(history.ViaSpark)}, want: &clusterpb.LaunchDriver{}},
		"clusterctl": {driver: fsm.Driver{SubmittedBy: via(history.ViaClusterctl)},
			want: &clusterpb.LaunchDriver{HasJobDir: true}},
		"client": {driver: fsm.Driver{Client: &fsm.ConnectClient{User: "ana", Server: "etl"}},
			want: &clusterpb.LaunchDriver{HasJobDir: true, HasJobBase: true, HasOwnDir: true,
				ServerDir: "users/ana/etl"}},
		"client of 0.10.0": {
			driver: fsm.Driver{Client: &fsm.ConnectClient{User: "ana", Server: "etl", HasFormerDir: true}},
			want:   &clusterpb.LaunchDriver{HasJobDir: true, HasJobBase: true, ServerDir: "users/ana/etl"}},
		"schedule": {driver: scheduled,
			want: &clusterpb.LaunchDriver{HasJobDir: true, Scheduled: true, DefaultJobDir: "schedule-nightly"}},
	} {
		m := fsmtest.New(t)
		got := &clusterpb.LaunchDriver{}
		conn := &goWorkerConn{state: m.State}
		conn.addJobDir(got, &c.driver)
		if !proto.Equal(got, c.want) {
			t.Errorf("%s: launch = %v, want %v", name, got, c.want)
		}
	}
}
