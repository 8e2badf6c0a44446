package master

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/config/appconf"
	pb "github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// The principal selects the storage directory, and thus the lasting directory of a schedule's runs.
func TestUpdateWithoutAuthenticationKeepsTheDirectoryOfASchedule(t *testing.T) {
	t.Parallel()
	m := openOne(t)
	conn, err := patientConn(nil, m.RPCAddr())
	scope.Must(t, err)
	defer conn.Close()
	const want = "ana"
	for _, project := range []string{"project", ""} {
		name := "etl" + project
		for _, put := range []struct{ user, cron string }{{"ana", "0 0 29 2 *"}, {"bob", "0 1 29 2 *"}} {
			ctx := history.WithOrigin(t.Context(), &history.Origin{User: put.user, Via: history.ViaClusterctl})
			_, err := pb.NewSchedulesClient(conn).PutSchedules(ctx, &pb.PutSchedulesRequest{Replace: true,
				Schedules: []*pb.ScheduleDefinition{{Name: name, Cron: put.cron, Driver: &pb.SubmitDriverRequest{
					AppResource: "file:/etl.py", Properties: map[string]string{appconf.PythonProjectKey: project}}}}})
			scope.Must(t, err)
		}
		if sc, _ := m.fsm.State().Schedule(fsm.ScheduleKey{Name: name}); sc.Admission.Principal != want {
			t.Errorf("%s runs as %q, want %q", name, sc.Admission.Principal, want)
		}
	}
}
