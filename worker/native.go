package worker

import (
	"errors"
	"fmt"

	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/task/command/detached"
	"github.com/firesteel/firesteel/task/dial"
	"github.com/firesteel/firesteel/task/executor"
	"github.com/firesteel/firesteel/worker/fetch/programs"
	"github.com/firesteel/firesteel/worker/launch"
	"google.golang.org/protobuf/proto"
)

// maxPrograms bounds the programs of drivers that are kept in a work directory, in bytes.
const maxPrograms = 4 << 30

// taskExecutorSpec returns how to start an executor of a task application.
func (w *Worker) taskExecutorSpec(l *clusterpb.LaunchExecutor) (launch.ExecutorSpec, error) {
	var d clusterpb.NativeDescription
	if err := proto.Unmarshal(l.GetApplicationDescription(), &d); err != nil {
		return launch.ExecutorSpec{}, fmt.Errorf("read the application's description: %w", err)
	}
	if len(d.GetDriver()) == 0 {
		return launch.ExecutorSpec{}, errors.New("the application's description has no address of its driver")
	}
	addresses := convert.FromProtoResources(l.GetResources())
	native := &launch.TaskExecutor{Identity: executor.Identity{
		Driver: dial.Driver{App: l.GetAppId(), Addresses: d.GetDriver(), Certificate: d.GetCertificateSha256(),
			Secret: l.GetSecret(), Masters: w.client.Describe()},
		Executor: int(l.GetExecutorId()), Host: w.cfg.Spark.Host, Cores: int(l.GetCores()), Resources: addresses,
	}}
	if e := d.GetExecutable(); e != nil {
		native.Program = &programs.Program{SHA256: e.GetSha256(), Size: e.GetSize(), Platform: e.GetPlatform()}
	}
	return launch.ExecutorSpec{
		AppID: l.GetAppId(), ExecID: int(l.GetExecutorId()), Cores: int(l.GetCores()), MemoryMiB: int(l.GetMemoryMb()),
		Resources: addresses, Tasks: native, Owner: l.GetOwner(),
		App: launch.AppDescription{Name: d.GetName(), User: d.GetUser(), MemoryPerExecutorMiB: int(l.GetMemoryMb())},
	}, nil
}

// jobSpec returns how to start the driver of a detached job.
func (w *Worker) jobSpec(l *clusterpb.LaunchDriver) launch.DriverSpec {
	return launch.DriverSpec{
		ID: l.GetDriverId(), RunID: l.GetRunId(), Attempt: int(l.GetAttempt()), MemoryMiB: int(l.GetMemoryMb()),
		Program: l.GetProgram(), AppName: l.GetAppName(), User: l.GetUser(), Owner: l.GetOwner(), Supervise: true,
		Job: func() detached.Identity {
			return detached.Identity{RunID: l.GetRunId(), Secret: l.GetSecret(), Masters: w.client.Describe(),
				Lease: w.leasePromise()}
		},
	}
}
