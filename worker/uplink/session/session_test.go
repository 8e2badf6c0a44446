package session

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/internal/job/lease"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
)

// testLeader is the leader's end of a session, in virtual time.
type testLeader struct {
	clusterpb.WorkersClient
	grpc.ClientStream
	ctx      context.Context
	commands chan *clusterpb.MasterMessage
	received chan *clusterpb.WorkerMessage
	ended    chan error
}

func (l *testLeader) Session(ctx context.Context, _ ...grpc.CallOption) (clientStream, error) {
	l.ctx = ctx
	return l, nil
}

func (l *testLeader) Send(m *clusterpb.WorkerMessage) error { l.received <- m; return nil }

func (l *testLeader) Recv() (*clusterpb.MasterMessage, error) {
	select {
	case m := <-l.commands:
		return m, nil
	case <-l.ctx.Done():
		return nil, context.Cause(l.ctx)
	}
}

// tell returns when the worker has handled a message of a term.
func (l *testLeader) tell(term uint64, m *clusterpb.MasterMessage) {
	m.Term = term
	l.commands <- m
	synctest.Wait()
}

func (l *testLeader) welcome(term uint64) {
	l.tell(term, &clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_Welcome{
		Welcome: &clusterpb.Welcome{HeartbeatMs: 1000}}})
}

// recorder is a worker that lists the commands that it gets.
type recorder struct{ calls []string }

func (r *recorder) add(words ...any) { r.calls = append(r.calls, fmt.Sprint(words...)) }

func (r *recorder) Hello() *clusterpb.Hello { return &clusterpb.Hello{Id: "w1"} }
func (r *recorder) LaunchExecutor(l *clusterpb.LaunchExecutor) {
	r.add("launch executor ", l.GetAppId())
}
func (r *recorder) KillExecutor(k *clusterpb.KillExecutor) { r.add("kill executor ", k.GetAppId()) }
func (r *recorder) ExecutorAcknowledged(a *clusterpb.ExecutorAck) {
	r.add("ack executor ", a.GetAppId())
}
func (r *recorder) ApplicationFinished(appID string)         { r.add("finished ", appID) }
func (r *recorder) LaunchDriver(l *clusterpb.LaunchDriver)   { r.add("launch driver ", l.GetRunId()) }
func (r *recorder) KillDriver(runID string)                  { r.add("kill driver ", runID) }
func (r *recorder) DriverAcknowledged(runID string)          { r.add("ack driver ", runID) }
func (r *recorder) Decommission()                            { r.add("decommission") }
func (r *recorder) Recommission()                            { r.add("recommission") }
func (r *recorder) LearnMasters(*clusterpb.MasterList)       { r.add("masters") }
func (r *recorder) ExamineMachine(*clusterpb.ExamineMachine) { r.add("examine") }

func newSession() (*Session, *recorder) {
	r := &recorder{}
	return &Session{Worker: r, Terms: &Terms{}, Outbox: NewOutbox(), Lease: lease.New(time.Minute, nil),
		Storage: func(*clusterpb.StorageCommand) { r.add("storage") },
		Marked:  func(*clusterpb.LogMark) { r.add("mark") }}, r
}

// connect returns when the leader has the hello.
func connect(t *testing.T, s *Session) *testLeader {
	l := &testLeader{commands: make(chan *clusterpb.MasterMessage), received: make(chan *clusterpb.WorkerMessage, 100),
		ended: make(chan error, 1)}
	go func() { l.ended <- s.RunWith(t.Context(), l, "leader", func(*clusterpb.Welcome, uint64) {}) }()
	if m := <-l.received; m.GetHello().GetId() != "w1" {
		t.Fatalf("first message = %v, want the hello", m)
	}
	return l
}

// A response may be delayed, during which another leader could have begun to wait for the lease.
func TestLeaseCountsFromWhatTheWorkerHasSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := newSession()
		time.Sleep(30 * time.Second) // all sleeps are in virtual time
		l := connect(t, s)
		time.Sleep(4 * time.Second)
		l.welcome(5)
		if got := s.Lease.Left(); got != 56*time.Second {
			t.Errorf("4 s after the hello, the lease has %v left, want 56s", got)
		}
		<-l.received
		second := (<-l.received).GetHeartbeat()
		time.Sleep(2500 * time.Millisecond)
		l.tell(5, &clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_HeartbeatAck{
			HeartbeatAck: &clusterpb.HeartbeatAck{Sequence: second.GetSequence()}}})
		if got := s.Lease.Left(); got != 57500*time.Millisecond {
			t.Errorf("2.5 s after the acknowledged heartbeat, the lease has %v left, want 57.5s", got)
		}
	})
}

func TestEachCommandReachesTheWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, r := newSession()
		l := connect(t, s)
		l.welcome(5)
		type message = clusterpb.MasterMessage
		for want, m := range map[string]*message{
			"launch executor a": {Message: &clusterpb.MasterMessage_LaunchExecutor{
				LaunchExecutor: &clusterpb.LaunchExecutor{AppId: "a"}}},
			"kill executor a": {Message: &clusterpb.MasterMessage_KillExecutor{
				KillExecutor: &clusterpb.KillExecutor{AppId: "a"}}},
			"ack executor a": {Message: &clusterpb.MasterMessage_ExecutorAck{
				ExecutorAck: &clusterpb.ExecutorAck{AppId: "a"}}},
			"finished a": {Message: &clusterpb.MasterMessage_ApplicationFinished{
				ApplicationFinished: &clusterpb.ApplicationFinished{AppId: "a"}}},
			"launch driver r": {Message: &clusterpb.MasterMessage_LaunchDriver{
				LaunchDriver: &clusterpb.LaunchDriver{RunId: "r"}}},
			"kill driver r": {Message: &clusterpb.MasterMessage_KillDriver{
				KillDriver: &clusterpb.KillDriver{RunId: "r"}}},
			"ack driver r": {Message: &clusterpb.MasterMessage_DriverAck{DriverAck: &clusterpb.DriverAck{RunId: "r"}}},
			"decommission": {Message: &clusterpb.MasterMessage_Decommission{}},
			"recommission": {Message: &clusterpb.MasterMessage_Recommission{}},
			"masters":      {Message: &clusterpb.MasterMessage_Masters{}},
			"examine":      {Message: &clusterpb.MasterMessage_Examine{}},
			"storage":      {Message: &clusterpb.MasterMessage_Storage{}},
			"mark":         {LogMark: &clusterpb.LogMark{}},
		} {
			r.calls = nil
			if l.tell(5, m); !slices.Equal(r.calls, []string{want}) {
				t.Errorf("calls = %q, want %q", r.calls, want)
			}
		}
	})
}

func TestDeposedLeaderIsNotObeyed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, r := newSession()
		l := connect(t, s)
		l.welcome(5)
		s.Terms.Accept(6)
		l.tell(5, &clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_Decommission{}})
		if err := <-l.ended; !errors.Is(err, ErrStaleLeader) || len(r.calls) > 0 {
			t.Errorf("session ended with %v after %q, want %v and no command", err, r.calls, ErrStaleLeader)
		}
		time.Sleep(10 * time.Second) // virtual time
		l = connect(t, s)
		l.welcome(5)
		if err := <-l.ended; !errors.Is(err, ErrStaleLeader) || s.Lease.Left() != 50*time.Second {
			t.Errorf("session ended with %v and a lease of %v, want %v and 50s", err, s.Lease.Left(), ErrStaleLeader)
		}
	})
}

func TestHelloReplacesEarlierReports(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		report := func(run string) *clusterpb.WorkerMessage {
			return &clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Driver{
				Driver: &clusterpb.DriverReport{RunId: run}}}
		}
		s, _ := newSession()
		s.Outbox.Put(report("before"))
		l := connect(t, s)
		s.Outbox.Put(report("after"))
		l.welcome(5)
		if m := <-l.received; m.GetDriver().GetRunId() != "after" {
			t.Errorf("message after the hello = %v, want the later report", m)
		}
	})
}
