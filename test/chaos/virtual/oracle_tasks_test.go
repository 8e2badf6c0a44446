package virtual

import (
	"context"
	"crypto/tls"
	"net"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/test/bufconn"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/convert"
	taskcluster "github.com/firesteel/firesteel/task/cluster"
	"github.com/firesteel/firesteel/task/driver"
	"github.com/firesteel/firesteel/task/schedule"
	"github.com/firesteel/firesteel/task/taskpb"
)

const taskAppPrefix = "tasks-"

// taskJob connects a real driver of tasks with the oracle's masters. The driver is on their side of every fault.
type taskJob struct {
	o        *oracle
	listener *bufconn.Listener
	told     map[int]fsm.ExecutorState
	killed   sync.Map // by executorName
}

// openTaskJob starts a driver with one task that never completes.
func (o *oracle) openTaskJob() (closeJob func()) {
	o.job = taskJob{o: o, listener: bufconn.Listen(1 << 16), told: map[int]fsm.ExecutorState{}}
	d, err := driver.Open(o.ctx, driver.Config{Source: &o.job, Heartbeat: time.Second, Timeout: taskTimeout})
	if err != nil {
		o.t.Fatal(err)
	}
	set, err := d.Submit(driver.Spec{SetOptions: schedule.SetOptions{Attempts: 10, Cores: 1}})
	if err != nil {
		o.t.Fatal(err)
	}
	set.Add(nil, nil)
	return func() { _ = d.Close(nil) } // taskJob.Close never fails
}

func (j *taskJob) Listen(context.Context) (net.Listener, []string, error) {
	return j.listener, []string{"client:2"}, nil
}

func (j *taskJob) Register(context.Context, taskcluster.Application) (taskcluster.Session, error) {
	return j, nil
}

func (*taskJob) ID() string               { return taskAppPrefix + "0" }
func (*taskJob) Secret() []byte           { return []byte("secret") }
func (*taskJob) SetExecutors(int)         {}
func (*taskJob) Close(bool, string) error { return nil }

func (*taskJob) Accept(ctx context.Context) (net.Conn, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (j *taskJob) Kill(ids ...int) {
	for _, id := range ids {
		j.killed.Store(executorName(fsm.ExecutorKey{AppID: j.ID(), ID: id}), true)
	}
	j.o.commit(&fsm.KillExecutors{AppID: j.ID(), IDs: ids, At: now()}, nil)
}

func (j *taskJob) released(executor string) bool {
	_, killed := j.killed.Load(executor)
	return killed
}

// Next reports the executors that have ended or are decommissioned.
func (j *taskJob) Next(ctx context.Context) (taskcluster.Event, error) {
	for rest(ctx, sampleInterval) == nil {
		s := j.o.state()
		a, registered := s.App(j.ID())
		if !registered {
			continue
		}
		for e := range s.Executors(a) {
			ending := e.State.Finished() || e.State == fsm.ExecutorDecommissioned
			if ending && j.told[e.ID] != e.State {
				j.told[e.ID] = e.State
				return taskcluster.ExecutorEnded{ID: e.ID, State: convert.ToProtoExecutorState(e.State),
					Message: e.Reason(), WorkerFault: e.WorkerAtFault(), MayStillRun: e.MayStillRun}, nil
			}
		}
	}
	return nil, ctx.Err()
}

// serveTasks makes the process of a task executor run the driver's tasks.
func (o *oracle) serveTasks(key fsm.ExecutorKey, p *driverProcess) {
	if p.driver != taskExecutor {
		return
	}
	o.tasks.Go(func() {
		defer p.finish()
		conn, err := grpc.NewClient("passthrough:///driver",
			grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
				return o.job.listener.DialContext(ctx)
			}),
			grpc.WithTransportCredentials(credentials.NewTLS(&tls.Config{InsecureSkipVerify: true})))
		if err != nil {
			o.t.Error(err)
			return
		}
		defer conn.Close()
		ctx := metadata.AppendToOutgoingContext(p.done, "secret-bin", string(o.job.Secret()))
		if stream, err := taskpb.NewDriverClient(conn).Connect(ctx); err == nil {
			o.runTasks(stream, key.ID, p)
		}
	})
}

// runTasks plays package task/executor: it sends heartbeats, and exits if its driver has removed it or is
// silent for the timeout that the driver has specified.
func (o *oracle) runTasks(stream taskpb.Driver_ConnectClient, id int, p *driverProcess) {
	worker, _, _ := strings.Cut(p.at, ".")
	host, driverHost := o.present(worker).addr, o.c.all()[0].id
	o.tasks.Go(func() {
		m := &taskpb.ExecutorMessage{Register: &taskpb.RegisterExecutor{ExecutorId: int32(id), Host: host, Cores: 1}}
		for o.links.open(p.done, host, driverHost) == nil && stream.Send(m) == nil && rest(p.done, time.Second) == nil {
			m = &taskpb.ExecutorMessage{}
		}
	})
	timeout := taskTimeout
	watchdog := time.AfterFunc(timeout, p.finish)
	defer watchdog.Stop()
	for {
		m, err := stream.Recv()
		if o.links.open(p.done, driverHost, host) != nil || err != nil {
			return
		}
		if m.Registered != nil {
			timeout = time.Duration(m.Registered.TimeoutMs) * time.Millisecond
		}
		watchdog.Reset(timeout)
		for _, c := range m.Commands {
			if c.Launch != nil {
				task := o.newProcess(p.killed, commandTask, "task on "+p.run, p.at)
				task.unique = true
				o.tasks.Go(task.main)
			}
		}
	}
}
