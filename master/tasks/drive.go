package tasks

import (
	"context"
	"errors"
	"io"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// conn is the connection of a driver.
type conn struct {
	app      uint64 // App.Seq
	notices  *mailbox.Box[notice]
	replaced chan struct{} // closed when the driver has another connection
	waitsFor string        // the cause that the driver was told last; only Leader.Run uses it
	synced   uint64        // the driver has been told everything up to this index
}

// notice is what a driver is told: a committed change, or a message.
type notice struct {
	fsm.Event
	message *clusterpb.DriverNotice
}

var (
	errReplaced = status.Error(codes.Aborted, "the driver has opened another connection")
	errEnded    = errors.New("the application has ended")
)

// drive registers an application and serves its driver until the application, the term or the
// stream ends.
func (l *Leader) drive(ctx context.Context, r *clusterpb.RegisterApplication, stream driverStream) error {
	registered, err := l.register(ctx, r)
	if err != nil {
		return err
	}
	c := &conn{app: registered.Seq, notices: mailbox.New[notice](), replaced: make(chan struct{})}
	l.connected(c)
	defer l.disconnected(c)

	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	defer context.AfterFunc(l.ctx, func() { end(l.deps.NotLeader()) })()
	go func() { end(l.receive(ctx, registered, stream)) }()
	if err = l.tell(ctx, c, registered.AppID, stream); err == nil {
		err = context.Cause(ctx)
	}
	if errors.Is(err, errEnded) || errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// tell sends a driver the state of its application, then every change. It returns nil when ctx
// ends.
func (l *Leader) tell(ctx context.Context, c *conn, appID string, stream driverStream) error {
	s := l.deps.State()
	a, live := s.AppWithSeq(c.app)
	if !live {
		return l.tellEnd(s, c.app, appID, stream)
	}
	c.synced = s.Index()
	if err := stream.Send(l.registeredNotice(s, a)); err != nil {
		return err
	}
	for {
		notices, ok := c.notices.Take(ctx, c.replaced)
		if !ok {
			if ctx.Err() == nil {
				return errReplaced
			}
			return nil
		}
		for _, n := range notices {
			if n.Kind == fsm.AppEnded {
				return sendEnd(stream, n.App)
			}
			m := n.message
			if m == nil && n.Index > c.synced {
				m = l.executorNotice(n.Event)
			}
			if m == nil {
				continue
			}
			if err := stream.Send(m); err != nil {
				return err
			}
		}
	}
}

// tellEnd tells a driver of an application that has ended since it registered, or while the driver was
// away.
func (l *Leader) tellEnd(s *fsm.State, seq uint64, appID string, stream driverStream) error {
	end := &fsm.App{ID: appID, State: fsm.AppFailed, DriverGone: true,
		Message: "it has ended, and nothing more is known of it"}
	for c := range s.CompletedApps() {
		if c.App.Seq == seq {
			end = c.App
		}
	}
	return sendEnd(stream, end)
}

// sendEnd tells a driver why its application has ended, unless it has finished it.
func sendEnd(stream driverStream, a *fsm.App) error {
	if a.State == fsm.AppFinished {
		return errEnded
	}
	return errors.Join(stream.Send(removed(a)), errEnded)
}

// receive carries out what a driver asks for. It returns why it ended, never nil.
func (l *Leader) receive(ctx context.Context, app fsm.TaskAppRegistered, stream driverStream) error {
	for {
		m, err := stream.Recv()
		if err != nil {
			return err
		}
		c := l.command(app, m)
		if c == nil {
			return status.Errorf(codes.InvalidArgument, "unexpected message %T from a driver", m.GetMessage())
		}
		// Not with the context of the stream: a driver may unregister and go at once.
		err = l.deps.Propose(l.ctx, c, nil)
		switch {
		case fsm.RefusalCode(err) == fsm.CodeUnknownApp:
			// It has ended, which the driver is told.
		case fsm.IsRefusal(err):
			return status.Error(codes.InvalidArgument, err.Error())
		case err != nil:
			return status.Error(codes.Unavailable, err.Error())
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
}

// command returns what a message of a driver means; nil for one that has no place here.
func (l *Leader) command(app fsm.TaskAppRegistered, m *clusterpb.DriverMessage) fsm.Command {
	switch m := m.GetMessage().(type) {
	case *clusterpb.DriverMessage_RequestExecutors:
		return &fsm.RequestExecutors{AppID: app.AppID, AppSeq: app.Seq,
			Targets: []fsm.Profile{{Target: target(m.RequestExecutors.GetTotal())}}}
	case *clusterpb.DriverMessage_KillExecutors:
		c := &fsm.KillExecutors{AppID: app.AppID, AppSeq: app.Seq, At: now()}
		for _, id := range m.KillExecutors.GetExecutorIds() {
			c.IDs = append(c.IDs, int(id))
		}
		return c
	case *clusterpb.DriverMessage_Unregister:
		c := &fsm.FinishApplication{AppID: app.AppID, AppSeq: app.Seq, State: fsm.AppFinished,
			Message: m.Unregister.GetMessage(), At: now(), Retained: l.deps.Settings.RetainedApplications,
			FlapPenalty: l.deps.Health.FailedStart()}
		if m.Unregister.GetFailed() {
			c.State = fsm.AppFailed
		}
		return c
	}
	return nil
}

// target returns the number of executors wanted.
func target(total int32) int {
	if total < 0 {
		return fsm.Unlimited
	}
	return int(total)
}
