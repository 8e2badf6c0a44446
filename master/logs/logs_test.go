package logs

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/master/admin"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestLogPages(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	m.Worker("w1")
	m.Do(m.AppRequest(4040), nil)
	var app *fsm.App
	for a := range m.State().Apps() {
		app = a
	}
	mux := http.NewServeMux()
	var asked *clusterpb.ReadLogRequest
	New(Deps{
		MasterID: "m1",
		State:    m.State,
		Read: func(_ context.Context, r *clusterpb.ReadLogRequest) (*clusterpb.ReadLogReply, error) {
			asked = r
			if r.GetDriverId() != "" {
				return nil, status.Error(codes.NotFound, "there is no such driver")
			}
			if r.GetExecutorId() == 4 {
				return &clusterpb.ReadLogReply{Start: 2, End: 5, Total: 5, Text: []byte("abc"), Ended: true,
					KeptMs: 1797504127000, KeptStart: 2, KeptReason: "its worker is gone"}, nil
			}
			return &clusterpb.ReadLogReply{Start: 2, End: 5, Total: 5, Text: []byte("abc"), Ended: true}, nil
		},
		Write: func(w http.ResponseWriter, r *http.Request, status int, nav string, f layout.Frame) {
			f.Nav = []layout.Link{{Text: nav}}
			layout.Write(w, status, f)
		},
	}).Add(mux)
	for path, want := range map[string][]string{
		"/logPage/?appId=" + app.ID + "&executorId=3&logType=stderr": {">apps/<", "Executor 3", "of <a href=",
			">test<", ">abc<", "2 - 5 of 5"},
		"/logPage/?appId=app-x&executorId=3&logType=stderr": {"of app-x<"},
		"/logPage/?appId=app-x&executorId=4&logType=stderr": {">abc<",
			"since its worker is gone. Output after 2026-12-17 10:42:07 UTC is missing."},
		"/logPage/?self&logType=out":                        {">masters/<", "Log of master m1"},
		"/logPage/?appId=app-x&executorId=y&logType=stderr": {"invalid executor ID"},
		"/logPage/?driverId=driver-1&logType=stderr": {">drivers/<", "Driver driver-1",
			"there is no such driver"},
		"/log/?appId=a&executorId=3&logType=stderr&offset=2": {"==== Bytes 2-5 of 5 of a/3/stderr ====\nabc"},
	} {
		w := httptest.NewRecorder()
		mux.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
		for _, text := range want {
			if !strings.Contains(w.Body.String(), text) {
				t.Errorf("%s: %q is missing in %s", path, text, w.Body)
			}
		}
		if strings.HasPrefix(path, "/log/") && (asked.GetExecutorId() != 3 || asked.GetOffset() != 2) {
			t.Errorf("asked for %v", asked)
		}
	}
}

// The page of each run of a driver has the log, the worker and the end of that run.
func TestLogsOfEarlierRuns(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	var submitted fsm.DriverSubmittedResult
	m.Do(&fsm.SubmitDriver{Driver: fsm.Driver{Cores: 1, MemoryMB: 1, Release: fsmtest.Release, Supervise: true},
		ID: fsm.IDPattern{Prefix: "driver-", Width: 4}}, &submitted)
	want := map[string][]string{}
	for i, worker := range []string{"w1", "w2", "w3"} {
		pages := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			text := r.FormValue("driverId") + " on " + worker
			fmt.Fprintf(w, "==== Bytes 0-%d of %[1]d of x ====\n%s", len(text), text)
		}))
		t.Cleanup(pages.Close)
		m.Do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: worker, Host: "127.0.0.1", Port: i + 1, Cores: 1, MemoryMB: 1,
			Kind: fsm.WorkerFiresteel, Releases: []string{fsmtest.Release}, Incarnation: "1", WebUIURL: pages.URL}},
			nil)
		m.Do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: submitted.DriverID, WorkerID: worker}}}, nil)
		d, _ := m.State().Driver(submitted.DriverID)
		want[d.RunID] = []string{d.RunID + " on " + worker, "=" + worker + `"`}
		if worker != "w3" {
			m.Do(&fsm.DriverLost{ID: d.RunID, WorkerID: worker, Reason: "cut off from " + worker}, nil)
			want[d.RunID] = append(want[d.RunID], "cut off from "+worker)
		}
	}
	if len(want) != 3 {
		t.Fatalf("the runs are %v", want)
	}
	mux := http.NewServeMux()
	New(Deps{State: m.State, Read: admin.New(admin.Deps{Replica: &fsmtest.Replica{OnState: m.State}}).ReadLogHere,
		Write: func(w http.ResponseWriter, _ *http.Request, status int, _ string, f layout.Frame) {
			layout.Write(w, status, f)
		}}).Add(mux)
	for run, texts := range want {
		w := httptest.NewRecorder()
		mux.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/logPage/?logType=stderr&driverId="+run, nil))
		for _, text := range texts {
			if !strings.Contains(w.Body.String(), text) {
				t.Errorf("%s: %q is missing in %s", run, text, w.Body)
			}
		}
	}
}
