package sparkrpc

import (
	"context"
	"errors"
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/master/workers/failedstart"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
)

// errSparkWorkerWithUsers: Spark's own Worker gives every program the secret that it has itself, which
// is that of the cluster.
var errSparkWorkerWithUsers = errors.New("stock Spark Workers do not support the per-user secrets of this cluster: " +
	"start clusterd worker instead")

// BulkMessages returns the classes of the messages that all stock Spark Workers may send at once, for
// example after a failover, and of those that all drivers are sent when many workers fail.
func BulkMessages() (classes []string) {
	for _, m := range []messages.Message{
		&messages.RegisterWorker{}, &messages.WorkerLatestState{}, &messages.WorkerSchedulerStateResponse{},
		&messages.Heartbeat{}, &messages.ExecutorStateChanged{}, &messages.ExecutorUpdated{}, &messages.WorkerRemoved{},
	} {
		classes = append(classes, m.ClassName())
	}
	return classes
}

// registerWorker takes RegisterWorker. Spark's own Worker registers with every master that it
// knows; the leader answers.
func (e *Endpoint) registerWorker(ctx context.Context, p *rpcenv.Peer, msg *messages.RegisterWorker) error {
	refuse := func(reason error) error {
		return p.Send(peers.Worker, &messages.RegisterWorkerFailed{Reason: reason.Error()})
	}
	p.Adopt(rpcenv.Dialect{Ref: e.refs.share(msg.Worker.Template, p.Dialect().Table)})
	if e.hasUsers() {
		return refuse(errSparkWorkerWithUsers)
	}
	labels, err := e.deps.Identifier.WorkerLabels(ctx, p, msg)
	if errors.Is(err, releases.ErrUnknownBuild) {
		return errors.Join(err, refuse(err)) // else it asks every master for minutes, and ends without a reason
	}
	if err != nil {
		return err
	}
	if e.answerRepeated(p, msg) {
		return nil
	}
	cmd, err := workerRegistration(msg, labels)
	if err != nil {
		return err
	}
	cmd.FlapPenalty = e.deps.Health.Died()
	if leader := e.deps.Workers(); leader != nil {
		leader.Dialed(msg.ID, msg.MasterAddress)
	}
	var done fsm.WorkerRegistered
	err = e.deps.Propose(ctx, cmd, &done)
	leader := e.deps.Workers()
	if leader == nil {
		return err
	}
	if fsm.RefusalCode(err) == fsm.CodeAddressTaken {
		if leader.HasLiveHolder(cmd.Worker) {
			return refuse(err)
		}
		cmd.ReplaceAddress = true
		err = e.deps.Propose(ctx, cmd, &done)
	}
	switch {
	case fsm.RefusalCode(err) == fsm.CodeInvalid:
		return refuse(err)
	case err != nil:
		return err
	case done.Duplicate:
		return p.Send(peers.Worker, leader.Registered(msg.ID, msg.MasterAddress))
	}
	return nil // package workers answers it when the worker is in the state
}

// answerRepeated handles the registration of a worker that is alive, and reports whether it was one.
// After a failover every worker sends one to every master, and committing them would change nothing.
// A follower whose state is outdated is corrected by the worker's next attempt.
func (e *Endpoint) answerRepeated(p *rpcenv.Peer, msg *messages.RegisterWorker) bool {
	w, ok := e.deps.State().Worker(msg.ID)
	if !ok || w.State == fsm.WorkerDead || w.Incarnation != msg.ID {
		return false
	}
	if leader := e.deps.Workers(); leader != nil {
		leader.Dialed(msg.ID, msg.MasterAddress)
		_ = p.Send(peers.Worker, leader.Registered(msg.ID, msg.MasterAddress)) // the worker retries
	}
	return true
}

func workerRegistration(msg *messages.RegisterWorker, labels []string) (*fsm.RegisterWorker, error) {
	ref, err := messages.EncodeTree(msg.Worker.Template)
	if err != nil {
		return nil, fmt.Errorf("keep the ref of worker %s: %w", msg.ID, err)
	}
	return &fsm.RegisterWorker{Worker: fsm.Worker{
		ID: msg.ID, Host: msg.Host, Port: msg.Port, Cores: msg.Cores, MemoryMB: msg.MemoryMB, WebUIURL: msg.WebUIURL,
		Kind:     fsm.WorkerJVM,
		Releases: labels, Resources: msg.Resources, Incarnation: msg.ID, Ref: ref, Registered: now(),
	}}, nil
}

func (e *Endpoint) workerLatestState(p *rpcenv.Peer, msg *messages.WorkerLatestState) error {
	report := &fsm.WorkerReport{ID: msg.ID, Drivers: msg.DriverIDs, At: now()}
	for _, x := range msg.Executors {
		report.Executors = append(report.Executors, reportedExecutor(x))
	}
	return e.takeInventory(p, report)
}

func (e *Endpoint) workerSchedulerState(p *rpcenv.Peer, msg *messages.WorkerSchedulerStateResponse) error {
	report := &fsm.WorkerReport{ID: msg.ID, At: now()}
	for _, x := range msg.Executors {
		report.Executors = append(report.Executors, reportedExecutor(x.Executor))
	}
	for _, d := range msg.Drivers {
		report.Drivers = append(report.Drivers, d.DriverID)
	}
	return e.takeInventory(p, report)
}

func reportedExecutor(x messages.ExecutorDescription) fsm.ReportedExecutor {
	return fsm.ReportedExecutor{AppID: x.AppID, ID: x.ExecID, State: convert.FromSparkExecutorState(x.State)}
}

// takeInventory hands on what a worker says it runs, if this master leads. An inventory is neither
// held for the next leader nor forwarded to it, since that one asks for its own: an inventory that
// came late would end what the worker was given since.
func (e *Endpoint) takeInventory(p *rpcenv.Peer, report *fsm.WorkerReport) error {
	if leader := e.deps.Workers(); leader != nil {
		return leader.TakeInventory(p, report)
	}
	return nil
}

func (e *Endpoint) heartbeat(p *rpcenv.Peer, msg *messages.Heartbeat) error {
	if leader := e.deps.Workers(); leader != nil && leader.Heartbeat(msg.WorkerID) {
		return p.Send(peers.Worker, &messages.ReconnectWorker{MasterURL: e.deps.URL()})
	}
	return nil
}

func (e *Endpoint) driverStateChanged(ctx context.Context, p *rpcenv.Peer, msg *messages.DriverStateChanged) error {
	cmd := &fsm.DriverStateChanged{ID: msg.DriverID, State: convert.FromSparkDriverState(msg.State), At: now(),
		Retained: e.deps.Settings.RetainedDrivers}
	if w, ok := e.deps.State().WorkerAt(p.Address().Host, p.Address().Port); ok {
		cmd.WorkerID = w.ID
	}
	if msg.Exception != nil {
		cmd.Exception = msg.Exception.String()
	}
	failedstart.PlanRetry(e.deps.State(), cmd, nil)
	return e.deps.Propose(ctx, cmd, nil)
}

// decommissionHosts answers how many workers the hosts have.
func (e *Endpoint) decommissionHosts(ctx context.Context, msg *messages.DecommissionWorkersOnHosts) (messages.Message,
	error) {
	var done fsm.WorkersDecommissioned
	if err := e.deps.Propose(ctx, &fsm.DecommissionWorkers{Hosts: msg.Hosts, At: now()}, &done); err != nil {
		return nil, err
	}
	e.deps.Log.Info("workers decommissioned by host", "hosts", msg.Hosts, "workers", done.Workers)
	return &messages.Integer{Value: done.Workers}, nil
}
