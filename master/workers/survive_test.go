package workers

import (
	"context"
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
)

// fakeStream is the stream of a session. It receives the messages of in.
type fakeStream struct {
	grpc.ServerStream
	in   []*clusterpb.WorkerMessage
	send func(*clusterpb.MasterMessage) error
}

func (s *fakeStream) Recv() (*clusterpb.WorkerMessage, error) {
	if len(s.in) == 0 {
		return nil, io.EOF
	}
	msg := s.in[0]
	s.in = s.in[1:]
	return msg, nil
}

func (s *fakeStream) Send(m *clusterpb.MasterMessage) error { return s.send(m) }

// A message that causes a panic ends its worker's session, and the master goes on.
func TestReportThatPanics(t *testing.T) {
	goroutines.ExpectPanics(t)
	deps := Deps{Log: slog.New(slog.DiscardHandler), Replica: fsmtest.New(t)} // without the Monitor for each message
	m := New(t.Context(), deps)
	conn := newGoWorkerConn(t.Context(), 1, m.deps.Log, &fakeStream{})
	defer conn.Close()
	if err := m.receive(&fakeStream{in: []*clusterpb.WorkerMessage{{}}}, &clusterpb.Hello{Id: "w"},
		conn); err == nil || !strings.Contains(err.Error(), "worker w") {
		t.Errorf("the session ends with %v", err)
	}
}

// A message that cannot be encoded is left out, and the worker receives the next one.
func TestMessageThatCannotBeWritten(t *testing.T) {
	goroutines.ExpectPanics(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	sent := make(chan string, 2)
	conn := newGoWorkerConn(ctx, 1, slog.New(slog.DiscardHandler), &fakeStream{send: func(
		m *clusterpb.MasterMessage) error {
		run := m.GetKillDriver().GetRunId()
		if run == "bad" {
			panic("over a record")
		}
		sent <- run
		return nil
	}})
	defer conn.Close()
	conn.KillDriver("bad")
	conn.KillDriver("good")
	if run := <-sent; run != "good" {
		t.Errorf("told of %q", run)
	}
}
