package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A log is read from its worker while that has it, and else from the masters, with the reason.
func TestKeptLog(t *testing.T) {
	t.Parallel()
	page := "==== Bytes 0-4 of 4 of x ====\nlive"
	pages := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, page) }))
	defer pages.Close()
	m := fsmtest.New(t)
	m.Do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: "w1", Host: "127.0.0.1", Port: 1, Cores: 8, MemoryMB: 8192,
		Kind: fsm.WorkerFiresteel, Releases: []string{fsmtest.Release}, Incarnation: "1", WebUIURL: pages.URL}}, nil)
	app := m.App(1)
	m.Place(app, "w1")
	kept := map[string]*clusterpb.ReadKeptLogReply{
		app.ID + "/0": {Start: 100, Text: []byte("0123456789"), KeptMs: 5, WorkerId: "w1"},
		"app-old/7":   {Text: []byte("old"), KeptMs: 6, WorkerId: "w9"},
	}
	a := New(Deps{
		Replica: &fsmtest.Replica{OnReadBarrier: func(context.Context) error { return nil }, OnState: m.State},
		KeptLog: func(_ context.Context, n *clusterpb.LogName) (*clusterpb.ReadKeptLogReply, error) {
			if k := kept[n.GetAppId()+"/"+strconv.Itoa(int(n.GetExecutorId()))]; k != nil &&
				n.GetLogType() == "stderr" {
				return k, nil
			}
			return nil, errors.New("nothing")
		},
	})
	read := func(app string, executor int32, offset int64, length int32) (*clusterpb.ReadLogReply, error) {
		return a.ReadLog(t.Context(), &clusterpb.ReadLogRequest{AppId: app, ExecutorId: executor, LogType: "stderr",
			Offset: offset, Length: length})
	}
	want := func(what, reason, text string, start, end int64, got *clusterpb.ReadLogReply, err error) {
		t.Helper()
		if err != nil || string(got.GetText()) != text || got.GetStart() != start || got.GetEnd() != end ||
			got.GetKeptReason() != reason || (got.GetKeptMs() != 0) != (reason != "") {
			t.Errorf("%s: %v, %v", what, got, err)
		}
	}
	got, err := read(app.ID, 0, 0, 0)
	want("the worker has it", "", "live", 0, 4, got, err)

	page = "==== Bytes 0-0 of 0 of x ====\nError: invalid log directory"
	got, err = read(app.ID, 0, 0, 0)
	want("the worker has removed it", "its worker has removed it", "0123456789", 100, 110, got, err)
	pages.Close()
	got, err = read(app.ID, 0, 0, 0)
	want("no answer", "its worker does not answer", "0123456789", 100, 110, got, err)
	m.Do(&fsm.WorkerLost{ID: "w1", Reason: "gone", Retained: 10}, nil)
	for _, c := range []struct {
		offset     int64
		length     int32
		text       string
		start, end int64
	}{{0, 4, "0123", 100, 104}, {104, 4, "4567", 104, 108}, {-1, 4, "6789", 106, 110}, {-1, 99, "0123456789", 100, 110},
		{110, 4, "", 110, 110}, {500, 4, "", 500, 500}} {
		got, err = read(app.ID, 0, c.offset, c.length)
		want(fmt.Sprint("from ", c.offset), "its worker is gone", c.text, c.start, c.end, got, err)
		if got.GetKeptStart() != 100 {
			t.Errorf("from %d: kept from %d on", c.offset, got.GetKeptStart())
		}
	}
	got, err = read("app-old", 7, 0, 0)
	want("forgotten", "the cluster no longer remembers its worker", "old", 0, 3, got, err)
	if got.GetSubject() != "app-old/7" || !got.GetEnded() {
		t.Errorf("got %v", got)
	}
	if _, err := read("app-old", 8, 0, 0); status.Code(err) != codes.NotFound {
		t.Errorf("a log that no master has: %v", err)
	}
}
