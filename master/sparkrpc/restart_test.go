package sparkrpc

import (
	"bytes"
	"context"
	"errors"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/master/submission"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
)

// receiver is an endpoint that passes one-way messages to a function.
type receiver struct {
	silent
	receive func(*rpcenv.Peer, messages.Message)
}

func (r receiver) Receive(p *rpcenv.Peer, m messages.Message) { r.receive(p, m) }

// A master that has restarted and finds no leader rejects a submission in the client's own dialect.
func TestRestartedMasterWithoutALeaderRejectsASubmission(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	for _, table := range releases.Tables() {
		tried := map[int64]bool{}
		for _, release := range table.Releases() {
			if tried[release.ProbeSUID] {
				continue
			}
			tried[release.ProbeSUID] = true
			identifier := peers.NewIdentifier(fsmtest.Logger(), m.State)
			identifier.AwaitCaughtUp = func(context.Context) error { return errors.New("no leader") }
			s := submission.New(submission.Deps{Log: fsmtest.Logger(), Replica: &fsmtest.Replica{OnState: m.State},
				Identifier: identifier,
				Ref:        func() messages.Ref { return messages.Ref{Name: "Master", Host: "m", Port: 7077} }})
			done := make(chan struct{})
			_, master := serve(t, "Master", receiver{receive: func(p *rpcenv.Peer, in messages.Message) {
				defer close(done)
				response, err := s.SubmitDriver(t.Context(), p, in.(*messages.RequestSubmitDriver), nil)
				if !errors.Is(err, driverspec.ErrUnavailable) {
					t.Errorf("Spark %s gets the error %v", release.Version, err)
				}
				got, err := rpcenv.Encode(response, p.Dialect())
				want, _ := rpcenv.Encode(response, rpcenv.Dialect{Table: table})
				if err != nil || !bytes.Equal(got, want) {
					t.Errorf("Spark %s for Scala %s gets the classes of %s (%v)", release.Version, table.Scala(),
						p.Dialect().Table.Newest().Version, err)
				}
			}}, 0)
			client, _ := serve(t, peers.SubmissionClient, silent{}, release.ProbeSUID)
			p, err := client.Dial(t.Context(), master, rpcenv.Dialect{Table: table})
			if err == nil {
				err = p.Send("Master", &messages.RequestSubmitDriver{Driver: &messages.DriverDescription{
					JarURL: "file:/a.jar", Cores: 1, MemoryMB: 1, Command: messages.Command{MainClass: "M"}}})
			}
			if err != nil {
				t.Fatal(err)
			}
			select {
			case <-done:
			case <-time.After(time.Minute):
				t.Fatal("the submission is not handled")
			}
			p.Close()
		}
	}
}
