//go:build realspark

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

var errOneCopy = errors.New("fewer than two masters have it")

// TestLogsOutliveTheirWorker kills a worker, and then the leader. What the lost executor has written
// can still be read, since two masters have the end of its log.
func TestLogsOutliveTheirWorker(t *testing.T) {
	f := begin(t)
	o := f.operator()
	j := f.launch(suite.releases[0], rounds())
	f.atRound([]*spark.Job{j}, nil)
	app, err := j.AppID(f.ctx)
	f.must(err)
	var shown struct {
		Executors []struct {
			ID     int32
			Worker string
		}
	}
	f.must(json.Unmarshal([]byte(o.do(0, "app", "executors", app, "-o", "json")), &shown))
	lost := shown.Executors[0]
	log := fmt.Sprintf("%s/%d", app, lost.ID)
	before := o.do(0, "logs", "--stderr", log)
	f.must(client.Poll(f.ctx, "two copies of the log", func(ctx context.Context) error {
		return f.keptTwice(ctx, &clusterpb.LogName{AppId: app, ExecutorId: lost.ID, LogType: "stderr"})
	}))

	i := slices.IndexFunc(f.Workers, func(w *cluster.Worker) bool { return w.ID == lost.Worker })
	f.must(f.Workers[i].Kill())
	o.until("WORKER_LOST", "events", lost.Worker)
	dead, _ := f.killLeader()
	_, err = f.WaitLeader(f.ctx, dead.Term+1)
	f.must(err)
	after, said, code := o.try("logs", "--stderr", log)
	first, _, _ := strings.Cut(before, "\n")
	if code != 0 || first == "" || !strings.Contains(after, first) ||
		!strings.Contains(said, "showing the retained log tail") {
		t.Errorf("the log of the lost executor (exit code %d, %s) is\n%s\nand was\n%s", code, said, after, before)
	}
	o.until("PROCESS_ENDED", "masters", "failovers")
	f.stop(j)
	f.quiet()
}

// keptTwice returns an error unless two masters have the end of a log.
func (f *fixture) keptTwice(ctx context.Context, name *clusterpb.LogName) error {
	copies := 0
	for _, m := range f.Masters {
		conn, err := rpc.NewConn(m.RPC())
		if err != nil {
			return err
		}
		kept, err := clusterpb.NewLogsClient(conn).ReadKeptLog(ctx, &clusterpb.ReadKeptLogRequest{Name: name})
		if err == nil && len(kept.GetText()) > 0 {
			copies++
		}
		_ = conn.Close() // it is only read from
	}
	if copies < 2 {
		return errOneCopy
	}
	return nil
}
