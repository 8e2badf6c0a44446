package worker

import (
	"context"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/validtext"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/process/supervisor"
	"google.golang.org/protobuf/proto"
)

// agent carries out the leader's commands under a supervisor. It stores each launch command there until the
// leader has acknowledged the end of the process. The next agent replays them, see package launch.
type agent struct{ commands }

// savedApplication is what the executors of an application share. It is stored once, and until the
// application has finished: the shuffle service's relay needs the owner after the last executor.
type savedApplication struct {
	Description      []byte
	Owner, Secret    string
	SecretGeneration int32
}

// embedded carries out the leader's commands without a supervisor.
type embedded struct{ commands }

func (e embedded) Hello() *clusterpb.Hello {
	h := e.commands.Hello()
	h.ReloadProblem = "it runs inside another process, such as clusterd dev"
	return h
}

func (a agent) Hello() *clusterpb.Hello {
	c, h := a.cfg.Supervisor, a.commands.Hello()
	h.Agent = &clusterpb.Agent{Generation: c.Generation, Detail: validtext.Of(c.Detail),
		Start: map[supervisor.Reason]clusterpb.AgentStart{
			supervisor.First:      clusterpb.AgentStart_AGENT_START_FIRST,
			supervisor.Reloaded:   clusterpb.AgentStart_AGENT_START_RELOADED,
			supervisor.Crashed:    clusterpb.AgentStart_AGENT_START_CRASHED,
			supervisor.RolledBack: clusterpb.AgentStart_AGENT_START_ROLLED_BACK,
		}[c.Reason]}
	return h
}

func (a agent) AwaitSupervisor(ctx context.Context) error { return a.cfg.Supervisor.Ping(ctx) }

func (a agent) Welcomed(*clusterpb.Welcome) {
	a.saveSession()
	a.saveDrain()
}

func (a agent) LearnMasters(list *clusterpb.MasterList) {
	a.commands.LearnMasters(list)
	a.saveSession()
}

func (a agent) Reload(r *clusterpb.ReloadAgent) {
	if c := a.cfg.Supervisor; r.GetGeneration() == c.Generation {
		c.Reload()
	}
}

func executorKeyOf(l *clusterpb.LaunchExecutor) fsm.ExecutorKey {
	return fsm.ExecutorKey{AppID: l.GetAppId(), ID: int(l.GetExecutorId())}
}

func (a agent) LaunchExecutor(l *clusterpb.LaunchExecutor) {
	c, key := a.cfg.Supervisor, executorKeyOf(l)
	c.Save(applicationsKey+key.AppID, savedApplication{Description: l.GetApplicationDescription(),
		Owner: l.GetOwner(), Secret: l.GetOwnerSecret(), SecretGeneration: l.GetOwnerSecretGeneration()})
	short := proto.CloneOf(l)
	short.ApplicationDescription = nil
	a.saveCommand(launch.ExecutorKey(key), short)
	a.commands.LaunchExecutor(l)
	if !a.executors.Listed(key) { // refused, or repeated after its end
		c.Delete(launch.ExecutorKey(key))
	}
}

func (a agent) LaunchDriver(l *clusterpb.LaunchDriver) {
	a.saveCommand(launch.DriverKey(l.GetRunId()), l)
	a.commands.LaunchDriver(l)
	if !a.drivers.Listed(l.GetRunId()) {
		a.cfg.Supervisor.Delete(launch.DriverKey(l.GetRunId()))
	}
}

func (a agent) ApplicationFinished(appID string) {
	a.cfg.Supervisor.Delete(applicationsKey + appID)
	a.commands.ApplicationFinished(appID)
}

func (a agent) saveCommand(key string, command proto.Message) {
	raw, _ := proto.Marshal(command) // it was received like this
	a.cfg.Supervisor.Save(key+commandKey, raw)
}

// loadCommand reads the launch command under a key, and reports whether the key is that of one.
func (a agent) loadCommand(key string, command proto.Message) bool {
	var raw []byte
	return strings.HasSuffix(key, commandKey) && a.cfg.Supervisor.Load(key, &raw) &&
		proto.Unmarshal(raw, command) == nil
}

// restoreApplications restores the owners and secrets of applications, before the relay accepts connections.
func (w *Worker) restoreApplications() {
	for _, key := range w.cfg.Supervisor.Keys(applicationsKey) {
		var app savedApplication
		if w.cfg.Supervisor.Load(key, &app) {
			id := strings.TrimPrefix(key, applicationsKey)
			w.secrets.add(workKey{appID: id}, app.Owner, app.Secret, app.SecretGeneration)
		}
	}
}

// replay repeats the launch commands of earlier agents, in their order.
func (a agent) replay() {
	c := a.cfg.Supervisor
	for _, key := range c.Keys(launch.ExecutorsKey) {
		if l := new(clusterpb.LaunchExecutor); a.loadCommand(key, l) {
			a.replayExecutor(l)
		}
	}
	for _, key := range c.Keys(launch.DriversKey) {
		if l := new(clusterpb.LaunchDriver); a.loadCommand(key, l) {
			a.replayDriver(l)
		}
	}
	// The leader reports the end only of applications that a hello lists.
	for _, key := range c.Keys(applicationsKey) {
		id := strings.TrimPrefix(key, applicationsKey)
		if !a.executors.InUse(id) {
			a.ApplicationFinished(id)
		}
	}
}

func (a agent) replayExecutor(l *clusterpb.LaunchExecutor) {
	key := executorKeyOf(l)
	if !a.executors.Inherited(key) { // it was refused, and the leader may know that
		a.cfg.Supervisor.Delete(launch.ExecutorKey(key))
		return
	}
	var app savedApplication
	if a.cfg.Supervisor.Load(applicationsKey+key.AppID, &app) {
		l.ApplicationDescription = app.Description
		if _, err := a.executorSpec(l); err == nil {
			a.commands.LaunchExecutor(l)
		}
	}
	if a.executors.Inherited(key) { // its application has finished
		a.executors.Start(launch.ExecutorSpec{AppID: key.AppID, ExecID: key.ID, Cores: int(l.GetCores()),
			MemoryMiB: int(l.GetMemoryMb()), Owner: l.GetOwner()})
	}
}

func (a agent) replayDriver(l *clusterpb.LaunchDriver) {
	if !a.drivers.Inherited(l.GetRunId()) {
		a.cfg.Supervisor.Delete(launch.DriverKey(l.GetRunId()))
		return
	}
	if _, err := a.driverSpec(l); err == nil {
		a.commands.LaunchDriver(l)
	}
	if a.drivers.Inherited(l.GetRunId()) { // this version cannot read its description
		a.drivers.Adopt(launch.DriverSpec{ID: l.GetDriverId(), RunID: l.GetRunId(), Attempt: int(l.GetAttempt()),
			Program: l.GetProgram(), AppName: l.GetAppName(), User: l.GetUser(), Owner: l.GetOwner(),
			MemoryMiB: int(l.GetMemoryMb()), Supervise: isSupervised(l), Leased: l.GetLeased(),
			Secrets: l.GetSecretVariables()})
	}
}

// isSupervised reports whether a Spark driver's description asks for supervision.
func isSupervised(l *clusterpb.LaunchDriver) bool {
	d, err := messages.DecodeDriverDescription(l.GetDriverDescription(), javaser.DefaultLimits())
	return err == nil && d.Supervise
}
