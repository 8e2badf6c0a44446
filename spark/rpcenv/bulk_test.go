package rpcenv

import (
	"log/slog"
	"runtime"
	"testing"
	"testing/synctest"

	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/wire"
)

func TestOnlyBulkMessagesWaitForTheirLane(t *testing.T) {
	tab := table(t, "3.5.9", "2.12")
	bulk, other := &messages.WorkerRemoved{ID: "w", Host: "h"}, &messages.UnregisterApplication{AppID: "a"}
	synctest.Test(t, func(t *testing.T) {
		env := New(Config{Bulk: []string{bulk.ClassName()}, Logger: slog.New(slog.DiscardHandler)})
		p := newPeer(env, nil, Dialect{Table: tab})
		lane, places := env.lanes[bulk.ClassName()], max(1, runtime.GOMAXPROCS(0)/2)
		for range places {
			lane.Enter()
		}
		done := make(chan error, 4)
		for _, m := range []messages.Message{bulk, other} {
			payload := encoded(t, m, tab)
			go func() { _, err := p.encode(m); done <- err }()
			go func() { _, err := env.decode(p, wire.Envelope{Payload: payload}); done <- err }()
		}
		if synctest.Wait(); len(done) != 2 {
			t.Errorf("%d operations finished beside a full lane, want 2", len(done))
		}
		lane.Leave()
		for range cap(done) {
			if err := <-done; err != nil {
				t.Error(err)
			}
		}
	})
}
