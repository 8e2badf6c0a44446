package executor

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/task/taskpb"
)

func TestUpdateBeforeRegistrationIsDropped(t *testing.T) {
	var log strings.Builder
	p := newProcess(Identity{}, nil, slog.New(slog.NewTextHandler(&log, nil)))
	p.report(&taskpb.StatusUpdate{TaskId: 1})
	if _, updates, _ := p.updates.Take(); len(updates) > 0 || !strings.Contains(log.String(), "WARN") {
		t.Errorf("sent %v, logged %q", updates, log.String())
	}
}

func init() {
	Register("stubborn", func(context.Context, []byte) ([]byte, error) {
		time.Sleep(time.Hour) // in virtual time
		return nil, nil
	})
}

func TestTaskThatIgnoresItsContextEndsTheExecutor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProcess(Identity{Cores: 2}, nil, slog.New(slog.DiscardHandler))
		p.registered = true
		p.execute([]*taskpb.Command{
			{Launch: &taskpb.TaskDescription{TaskId: 1, Function: "stubborn", TimeoutMs: 1000}},
			{Launch: &taskpb.TaskDescription{TaskId: 2, Function: "stubborn"}},
		})
		<-p.ctx.Done()
		p.execute([]*taskpb.Command{{Launch: &taskpb.TaskDescription{TaskId: 3}}})
		p.running.Wait()
		_, updates, _ := p.updates.Take()
		got := ""
		for _, u := range updates {
			got += fmt.Sprint(u.TaskId, strings.TrimPrefix(u.State.String(), "TASK_STATE"), " ")
		}
		if got != "1_RUNNING 2_RUNNING 1_FAILED 2_LOST 3_LOST " {
			t.Errorf("reported %s", got)
		}
	})
}
