package launch

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/lease"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/process/reaper"
	"google.golang.org/protobuf/proto"
)

// The leader decides by these flags whether work is repeated, and who is to blame. Each case has
// only one, so that no flag can stand in for another.
func TestLeaderGetsEachFactOfAReport(t *testing.T) {
	t.Parallel()
	type driver = clusterpb.DriverReport
	for r, want := range map[DriverReport]*driver{
		{WorkerFault: true}: {WorkerFault: true}, {UserFault: true}: {UserFault: true},
		{Unsignaled: true}: {Unsignaled: true}, {NeverStarted: true}: {NeverStarted: true},
		{InstallationFault: true}: {InstallationFault: true}, {LibrariesChanged: true}: {LibrariesChanged: true},
		{Output: fsm.JobOutput{Dir: "d", LocalStorage: "l", Host: "h", Lasting: true}}: {
			Output: &clusterpb.JobOutput{Dir: "d", LocalStorage: "l", Host: "h", Lasting: true}},
		{ServerPort: 1, Restarts: 2, FailedStreams: 3}: {ServicePort: 1, Restarts: 2, FailedStreams: 3},
		{RunID: "r", Message: "m", StreamFailure: "s"}: {RunId: "r", Message: "m", StreamFailure: "s"},
	} {
		r.State, want.State = fsm.DriverFailed, clusterpb.DriverState_DRIVER_STATE_FAILED
		if got := r.Proto(); !proto.Equal(got, want) {
			t.Errorf("report = %v, want %v", got, want)
		}
	}
	type executor = clusterpb.ExecutorReport
	for r, want := range map[ExecutorReport]*executor{
		{WorkerFault: true}: {WorkerFault: true}, {UserFault: true}: {UserFault: true},
		{DriverUnreachable: true}: {DriverUnreachable: true}, {InstallationFault: true}: {InstallationFault: true},
		{AppID: "a", ExecID: 1, ExitCode: new(0)}:            {AppId: "a", ExecutorId: 1, ExitStatus: new(int32(0))},
		{Message: "m", PrivateFile: "f", DeniedAccount: "d"}: {Message: "m", PrivateFile: "f", DeniedAccount: "d"},
	} {
		r.State, want.State = fsm.ExecutorExited, clusterpb.ExecutorState_EXECUTOR_STATE_EXITED
		if got := r.Proto(); !proto.Equal(got, want) {
			t.Errorf("report = %v, want %v", got, want)
		}
	}
}

func TestReaperLeavesAnExtendedRunItsGracePeriod(t *testing.T) {
	t.Parallel()
	const untilDue, grace = 10 * time.Hour, time.Hour
	r := &driverRun{driverInput: driverInput{cfg: &DriversConfig{Config: Config{KillGrace: grace}},
		spec: DriverSpec{Extension: lease.Extension{Until: time.Now().Add(untilDue), Max: 20 * time.Hour}}}}
	e := r.reaperExtension()
	if left := time.Duration(e.Until - reaper.Now()).Round(time.Hour); left != untilDue+grace || e.Max != 20*time.Hour {
		t.Errorf("the reaper kills in %v, after at most %v; want 11h and 20h", left, e.Max)
	}
}
