package virtual

import (
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/launch"
)

// The worker's registry of executors needs files, so it is simulated. Like the real one, it launches an
// executor at most once, and lists it until a leader has acknowledged its end.

func executorName(k fsm.ExecutorKey) string { return fmt.Sprintf("%s/%d", k.AppID, k.ID) }

func executorReport(k fsm.ExecutorKey, p *driverProcess) *clusterpb.ExecutorReport {
	r := &clusterpb.ExecutorReport{AppId: k.AppID, ExecutorId: int32(k.ID)}
	switch {
	case p.running():
		r.State = clusterpb.ExecutorState_EXECUTOR_STATE_RUNNING
	case p.code == 0:
		r.State, r.ExitStatus = clusterpb.ExecutorState_EXECUTOR_STATE_EXITED, new(int32)
	default:
		r.State = clusterpb.ExecutorState_EXECUTOR_STATE_KILLED
	}
	return r
}

func (a *driverAgent) listExecutors() (all []*clusterpb.ExecutorReport) {
	a.request(func() {
		for key, p := range a.executors {
			all = append(all, executorReport(key, p))
		}
	})
	return all
}

func (a *driverAgent) LaunchExecutor(l *clusterpb.LaunchExecutor) {
	key := fsm.ExecutorKey{AppID: l.GetAppId(), ID: int(l.GetExecutorId())}
	var p *driverProcess
	a.request(func() {
		if a.executors[key] != nil {
			return
		}
		p, _ = a.reaper.start(launch.DriverSpec{ID: string(l.GetApplicationDescription()), RunID: executorName(key)})
		if p != nil {
			a.executors[key] = p
		}
	})
	if p == nil {
		return
	}
	report := func() {
		a.latestAgent().outbox.Put(&clusterpb.WorkerMessage{
			Message: &clusterpb.WorkerMessage_Executor{Executor: executorReport(key, p)}})
	}
	report()
	a.f.tasks.Go(func() { <-p.exited; report() })
	a.f.executorStarted(key, p)
}

func (a *driverAgent) KillExecutor(k *clusterpb.KillExecutor) {
	a.request(func() {
		if p := a.executors[fsm.ExecutorKey{AppID: k.GetAppId(), ID: int(k.GetExecutorId())}]; p != nil {
			p.terminate()
		}
	})
}

func (a *driverAgent) ExecutorAcknowledged(ack *clusterpb.ExecutorAck) {
	if ack.GetState() != clusterpb.ExecutorState_EXECUTOR_STATE_RUNNING {
		a.request(func() { delete(a.executors, fsm.ExecutorKey{AppID: ack.GetAppId(), ID: int(ack.GetExecutorId())}) })
	}
}
