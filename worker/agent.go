package worker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/validtext"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/disk/logs"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/process/supervisor"
	"golang.org/x/sys/unix"
)

// Supervisor is an agent's connection to its parent process, which keeps executors and drivers running
// while the agent is replaced.
type Supervisor = supervisor.Client

// SupervisorConfig configures Supervise.
type SupervisorConfig = supervisor.Config

// AgentName is the argv[0] and the process name of an agent.
const AgentName = supervisor.AgentName

// Supervise makes this process a supervisor, and returns the worker's exit code when it has stopped. The
// agents are this binary or the installed one, which must call ConnectSupervisor first thing.
func Supervise(cfg SupervisorConfig) (code int, err error) { return supervisor.Run(cfg) }

// ConnectSupervisor returns the connection for Config.Supervisor, or nil if this process is not an agent.
func ConnectSupervisor() (*Supervisor, error) { return supervisor.Connect() }

// InheritedProperties returns the properties with which the previous agent ran, after a crash or a rollback:
// the files may be invalid by now. It returns nil if the files are to be read, as at a start or a reload.
func InheritedProperties(c *Supervisor) *config.Properties {
	var p config.Properties
	if c == nil || c.Settings == nil || supervisor.Decode(c.Settings, &p) != nil {
		return nil
	}
	return &p
}

// ErrReplaced means that the next agent is waiting. The process must exit without calling Close.
var ErrReplaced = errors.New("the agent is being replaced")

// Serve returns nil when ctx ends or the supervisor asks the worker to stop, an error from Done, or
// ErrReplaced. It calls drainSignal when the supervisor has received Config.DrainSignal.
func (w *Worker) Serve(ctx context.Context, drainSignal func()) error {
	var events <-chan supervisor.Event
	if w.cfg.Supervisor != nil {
		events = w.cfg.Supervisor.Events()
	}
	for {
		select {
		case <-ctx.Done():
			return nil
		case err := <-w.failed:
			return err
		case e := <-events:
			switch e.Type {
			case supervisor.Stop:
				return nil
			case supervisor.Detach:
				w.detach()
				return ErrReplaced
			case supervisor.Drain:
				drainSignal()
				w.cfg.Supervisor.Drained()
			case supervisor.ReloadFailed:
				w.outbox.Put(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_ReloadRefused{
					ReloadRefused: &clusterpb.ReloadRefused{Reason: validtext.Of(e.Detail)},
				}})
			}
		}
	}
}

// detachTimeout bounds how long an agent that is being replaced waits for the masters.
const detachTimeout = 500 * time.Millisecond

// detach prepares for the exit of this process. Everything that the next agent needs is in the supervisor
// at all times, except for log text on its way from a pipe to a file.
func (w *Worker) detach() {
	w.log.Info("handing over to the next agent", "worker", w.id)
	ctx, cancel := context.WithTimeout(w.ctx, detachTimeout)
	defer cancel()
	w.leader.leaving.Store(true)
	if s := w.leader.session(); s.welcome != nil {
		w.outbox.Put(&clusterpb.WorkerMessage{
			Message: &clusterpb.WorkerMessage_Restarting{Restarting: &clusterpb.Restarting{}},
		})
		w.copies.Tails.Flush(ctx) // the next agent does not know processes whose end is acknowledged
		select {
		case <-s.ended: // the leader closes the session once it has recorded the restart
		case <-ctx.Done():
		}
	}
	logs.StopCopying()
}

// detachWatchers keeps executors and drivers from exiting with the agent. Spark's WorkerWatcher exits when
// its connection to the worker breaks, but ignores a worker URL that refuses connections. So they get the URL
// of a port that the supervisor has bound and never listens on. They still die with the supervisor.
func (w *Worker) detachWatchers() error {
	c := w.cfg.Supervisor
	if c == nil {
		return nil
	}
	if !c.Resumed() {
		socket, port, err := bindLoopback()
		if err != nil {
			return fmt.Errorf("reserve a port on 127.0.0.1: %w", err)
		}
		defer socket.Close()
		if err := c.Hold(closedPortKey, socket); err != nil {
			return err
		}
		w.inherited.ClosedPort = port
	}
	w.identity.WorkerURL = launch.WorkerURL("127.0.0.1", w.inherited.ClosedPort)
	return nil
}

// bindLoopback returns a TCP socket that is bound to a free port of 127.0.0.1, or of all addresses if the
// loopback interface is down.
func bindLoopback() (socket *os.File, port int, err error) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, 0, err
	}
	socket = os.NewFile(uintptr(fd), "closed port")
	if err = unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		err = unix.Bind(fd, &unix.SockaddrInet4{})
	}
	var bound unix.Sockaddr
	if err == nil {
		bound, err = unix.Getsockname(fd)
	}
	if err != nil {
		return nil, 0, errors.Join(err, socket.Close())
	}
	return socket, bound.(*unix.SockaddrInet4).Port, nil
}

// becomeAgent is the last step of a start under a supervisor: it adopts what is running, before the first
// session lists it.
func (w *Worker) becomeAgent(ctx context.Context) error {
	c := w.cfg.Supervisor
	if c == nil {
		w.session.Worker = embedded{commands{w}}
		return nil
	}
	a := agent{commands{w}}
	w.session.Worker, w.session.Agent = a, a
	if c.Resumed() {
		if w.addsShuffleService && w.shuffle != nil {
			w.saveInheritance()
		}
		w.restoreSession()
		a.replay()
		w.isolation.Memory.Groups.Prune()
		w.restoreDrain() // after the replay, which a drained worker would refuse
		w.log.Info("agent took over", "generation", c.Generation, "reason", c.Reason.String(), "detail", c.Detail,
			"executors", len(w.executors.Running()), "drivers", len(w.drivers.Running()))
	} else {
		w.saveInheritance()
		w.saveDrain()
	}
	return c.Ready(ctx, supervisor.Readiness{Listener: listenerKey, Greeting: rpc.RestartGreeting(w.incarnation),
		Farewell: &supervisor.Farewell{Address: w.sparkPort.address.String(), Text: rpc.ExitGreeting(w.incarnation)},
		Drain:    w.cfg.DrainSignal, Settings: supervisor.Encode(w.cfg.Spark.Conf.Properties())})
}
