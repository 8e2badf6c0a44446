package workers

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/spec/driverspec"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestOnlyAScheduledRunHasADefaultJobDir(t *testing.T) {
	t.Parallel()
	run := &fsm.ScheduledBy{Key: fsm.ScheduleKey{Name: "nightly"}}
	for _, c := range []struct {
		scheduled *fsm.ScheduledBy
		lasting   bool
		want      string
	}{
		{lasting: true},
		{scheduled: run},
		{scheduled: run, lasting: true, want: driverspec.ScheduleJobDir("nightly")},
	} {
		launch := &clusterpb.LaunchDriver{}
		conn := &goWorkerConn{lastingScheduleDirs: c.lasting}
		conn.addJobDir(launch, &fsm.Driver{Scheduled: c.scheduled})
		if launch.GetDefaultJobDir() != c.want || launch.GetScheduled() != (c.scheduled != nil) {
			t.Errorf("%+v: launch = %v", c, launch)
		}
	}
}
