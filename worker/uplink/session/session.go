package session

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/job/lease"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// ErrRefused is returned if the leader refuses this worker: another one has its id or address, or
// it offers no resources.
var ErrRefused = errors.New("the master refused this worker")

var (
	// ErrStaleLeader means that the worker has accepted a leader of a later term.
	ErrStaleLeader = errors.New("the leader's term has ended")
	errNoWelcome   = errors.New("no answer")
)

// Commands carries out the commands of the leader.
type Commands interface {
	Hello() *clusterpb.Hello // the first message of a session
	LaunchExecutor(l *clusterpb.LaunchExecutor)
	KillExecutor(k *clusterpb.KillExecutor)
	ExecutorAcknowledged(a *clusterpb.ExecutorAck)
	ApplicationFinished(appID string)
	LaunchDriver(l *clusterpb.LaunchDriver)
	KillDriver(runID string)
	DriverAcknowledged(runID string)
	Decommission()
	Recommission()
	LearnMasters(list *clusterpb.MasterList)
	ExamineMachine(r *clusterpb.ExamineMachine)
}

// Session is a connection to one leader. It starts with a hello, which lists everything that runs
// here, then sends reports and heartbeats and carries out the leader's commands.
type Session struct {
	Log    *slog.Logger
	Worker Commands
	Terms  *Terms
	Outbox *Outbox
	Lease  *lease.Lease
	Dial   rpc.Dial // opens connections to masters; nil: plain ones
	// Usage returns the last measurement of this worker, see package measure; nil if there is none.
	// Without Usage nothing is sent.
	Usage func() *clusterpb.WorkerUsage
	// Storage lists or removes files without blocking. If it is nil, such commands get no response.
	Storage func(*clusterpb.StorageCommand)
	// Agent is nil for a worker without a supervisor.
	Agent Agent
	// LeaderTerm asks the masters for the term of the current leader, and returns 0 if none is known.
	// It is called while heartbeats are not acknowledged. Optional.
	LeaderTerm func(ctx context.Context) uint64
	// Marked receives each log mark before the message that carries it. Optional.
	Marked func(*clusterpb.LogMark)

	reconnectWindow time.Duration // after the last session that was open
}

// Agent is what a session needs of a worker that has a supervisor.
type Agent interface {
	// AwaitSupervisor returns when the supervisor has responded. No hello or heartbeat is sent before that,
	// since a worker with a hung supervisor can neither start nor stop anything.
	AwaitSupervisor(ctx context.Context) error
	// Welcomed is called when a session is open, before its first command.
	Welcomed(welcome *clusterpb.Welcome)
	Reload(r *clusterpb.ReloadAgent)
}

func (s *Session) awaitSupervisor(ctx context.Context) error {
	if s.Agent == nil {
		return nil
	}
	return s.Agent.AwaitSupervisor(ctx)
}

// Terms fences off deposed leaders: no message is accepted from a lower term than the highest one
// seen.
type Terms struct {
	mu   sync.Mutex
	term uint64
}

// Accept reports whether a message of this term may be carried out, and remembers the term.
func (t *Terms) Accept(term uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if term < t.term {
		return false
	}
	t.term = term
	return true
}

// Reset forgets the terms seen, which mean nothing in another cluster.
func (t *Terms) Reset() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.term = 0
}

// Highest returns the highest term seen.
func (t *Terms) Highest() uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.term
}

// connectTimeout bounds the time from the dial to the welcome.
const connectTimeout = 5 * time.Second

// receiveWindow is the size of the HTTP/2 windows in bytes. To adapt them, grpc-go would send a ping
// after each message from the leader, and so double the cost of heartbeats.
const receiveWindow = 1 << 20

// Run runs a session with the master at addr until it ends. It calls welcomed once the session is
// open.
func (s *Session) Run(ctx context.Context, addr string, welcomed func(*clusterpb.Welcome, uint64)) error {
	conn, err := rpc.NewConnTo(s.Dial, addr,
		grpc.WithStaticStreamWindowSize(receiveWindow), grpc.WithStaticConnWindowSize(receiveWindow))
	if err != nil {
		return err
	}
	defer conn.Close()
	return s.RunWith(ctx, clusterpb.NewWorkersClient(conn), addr, welcomed)
}

// RunWith is Run with a client of the master at addr.
func (s *Session) RunWith(ctx context.Context, client clusterpb.WorkersClient, addr string,
	welcomed func(*clusterpb.Welcome, uint64)) error {
	if err := s.awaitSupervisor(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timeout := time.AfterFunc(connectTimeout,
		func() { cancel(fmt.Errorf("%w within %s", errNoWelcome, connectTimeout)) })
	defer timeout.Stop()
	stream, err := client.Session(ctx)
	if err != nil {
		return s.reason(ctx, nil, addr, err)
	}
	s.Outbox.Take() // older messages are covered by the hello
	helloSent := time.Now()
	hello := &clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Hello{Hello: s.Worker.Hello()}}
	if err := stream.Send(hello); err != nil {
		return s.reason(ctx, stream, addr, err)
	}
	first, err := stream.Recv()
	if err != nil {
		return s.reason(ctx, stream, addr, err)
	}
	if !timeout.Stop() {
		return s.reason(ctx, stream, addr, context.Cause(ctx))
	}
	welcome := first.GetWelcome()
	if welcome == nil || !s.Terms.Accept(first.GetTerm()) {
		return fmt.Errorf("session with %s: %w", addr, ErrStaleLeader)
	}
	s.takeMark(first)
	s.Lease.SessionStarted(helloSent)
	welcomed(welcome, first.GetTerm())
	if s.Agent != nil {
		s.Agent.Welcomed(welcome)
	}
	heartbeat := newHeartbeatTicker(welcome.GetHeartbeatMs())
	defer heartbeat.Stop()
	var tasks sync.WaitGroup
	tasks.Go(func() { s.send(ctx, stream, heartbeat) })
	tasks.Go(func() {
		if s.LeaderTerm != nil && s.awaitReplacement(ctx, first.GetTerm(), heartbeat) {
			cancel(ErrStaleLeader)
		}
	})
	err = s.receive(stream, heartbeat)
	cancel(err)
	tasks.Wait()
	s.reconnectWindow = reconnectWindow(heartbeat.wantedMS.Load(), s.Lease.Left())
	return s.reason(ctx, stream, addr, err)
}

type clientStream = grpc.BidiStreamingClient[clusterpb.WorkerMessage, clusterpb.MasterMessage]

// reason returns why a session has ended: the status that the master closed the stream with, else
// the cause of ctx.
func (s *Session) reason(ctx context.Context, stream clientStream, addr string, err error) error {
	if cause := context.Cause(ctx); cause != nil && status.Code(err) == codes.Canceled {
		err = cause
	}
	if stream != nil && errors.Is(err, io.EOF) { // from Send on a closed stream: Recv returns the status
		_, err = stream.Recv()
	}
	switch status.Code(err) {
	case codes.AlreadyExists, codes.InvalidArgument:
		return fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return fmt.Errorf("session with %s: %w", addr, err)
}

func (s *Session) receive(stream clientStream, heartbeat *heartbeatTicker) error {
	for {
		m, err := stream.Recv()
		if err != nil {
			return err
		}
		if !s.Terms.Accept(m.GetTerm()) {
			return ErrStaleLeader
		}
		s.takeMark(m)
		switch m := m.GetMessage().(type) {
		case *clusterpb.MasterMessage_LaunchExecutor:
			s.Worker.LaunchExecutor(m.LaunchExecutor)
		case *clusterpb.MasterMessage_KillExecutor:
			s.Worker.KillExecutor(m.KillExecutor)
		case *clusterpb.MasterMessage_ApplicationFinished:
			s.Worker.ApplicationFinished(m.ApplicationFinished.GetAppId())
		case *clusterpb.MasterMessage_ExecutorAck:
			s.Worker.ExecutorAcknowledged(m.ExecutorAck)
		case *clusterpb.MasterMessage_LaunchDriver:
			s.Worker.LaunchDriver(m.LaunchDriver)
		case *clusterpb.MasterMessage_KillDriver:
			s.Worker.KillDriver(m.KillDriver.GetRunId())
		case *clusterpb.MasterMessage_DriverAck:
			s.Worker.DriverAcknowledged(m.DriverAck.GetRunId())
		case *clusterpb.MasterMessage_HeartbeatAck:
			s.Lease.Acknowledged(m.HeartbeatAck.GetSequence())
			heartbeat.acks.acknowledged()
			heartbeat.want(m.HeartbeatAck.GetHeartbeatMs())
		case *clusterpb.MasterMessage_Decommission:
			s.Worker.Decommission()
		case *clusterpb.MasterMessage_Recommission:
			s.Worker.Recommission()
		case *clusterpb.MasterMessage_Masters:
			s.Worker.LearnMasters(m.Masters)
		case *clusterpb.MasterMessage_Examine:
			s.Worker.ExamineMachine(m.Examine)
		case *clusterpb.MasterMessage_Storage:
			if s.Storage != nil {
				s.Storage(m.Storage)
			}
		case *clusterpb.MasterMessage_Reload:
			if s.Agent != nil {
				s.Agent.Reload(m.Reload)
			}
		}
	}
}

func (s *Session) takeMark(m *clusterpb.MasterMessage) {
	if mark := m.GetLogMark(); mark != nil && s.Marked != nil {
		s.Marked(mark)
	}
}

func (s *Session) usage() *clusterpb.WorkerUsage {
	if s.Usage == nil {
		return nil
	}
	return s.Usage()
}

// send writes reports and heartbeats until the session ends. What it does not send is in the next
// hello.
func (s *Session) send(ctx context.Context, stream clientStream, heartbeat *heartbeatTicker) {
	var told *clusterpb.WorkerUsage
	for sequence := uint64(1); ; {
		var msgs []*clusterpb.WorkerMessage
		select {
		case <-s.Outbox.wake:
			msgs = s.Outbox.Take()
		case <-heartbeat.C:
			usage := s.usage()
			heartbeat.ticked(usage)
			if s.awaitSupervisor(ctx) != nil {
				return
			}
			s.Lease.HeartbeatSent(sequence)
			heartbeat.acks.sent(heartbeat.interval())
			m := &clusterpb.Heartbeat{Sequence: sequence}
			if usage != told {
				m.Usage, told = usage, usage
			}
			msgs = []*clusterpb.WorkerMessage{{Message: &clusterpb.WorkerMessage_Heartbeat{Heartbeat: m}}}
			sequence++
		case <-ctx.Done():
			return
		}
		for _, m := range msgs {
			if err := stream.Send(m); err != nil {
				return // receive returns the reason
			}
		}
	}
}
