package view

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

func TestConnectJobHasTheAdviceForItsExecutors(t *testing.T) {
	t.Parallel()
	const heap, direct = "ran out of memory (Java heap space)", "ran out of memory (direct buffer memory)"
	for name, c := range map[string]struct {
		purpose       fsm.ServerPurpose
		message, want string
	}{
		"heap":          {fsm.ForOneRun, heap, "executors ran out of heap: set spark.executor.memory=2g"},
		"other memory":  {fsm.ForOneRun, direct, "executors ran out of memory"},
		"other failure": {fsm.ForOneRun, "exit code 1", ""},
		"shared server": {fsm.ForAllSessions, heap, ""},
	} {
		m := fsmtest.New(t)
		m.Do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
		m.Worker("w")
		var server fsm.DriverSubmittedResult
		service := &fsm.Server{Key: fsm.ServerKey{Kind: fsm.ConnectServer, Name: "default"},
			StoredRole: fsm.ServerRole{Name: "default", Purpose: c.purpose}}
		m.Do(&fsm.SubmitDriver{ID: fsm.IDPattern{Prefix: "driver-"},
			Driver: fsm.Driver{Cores: 1, MemoryMB: 1, Release: fsmtest.Release, Server: service}}, &server)
		m.Do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: server.DriverID, WorkerID: "w"}}}, nil)
		request := m.AppRequest(1)
		request.App.DriverID = server.DriverID
		request.App.Profiles[0].MemoryMB = 1024
		m.Do(request, nil)
		a := Lookup(m.State()).Apps()[0]
		m.Place(a, "w")
		m.Do(&fsm.ExecutorStateChanged{AppID: a.ID, State: fsm.ExecutorExited, ExitStatus: new(1), Message: c.message,
			MaxRetries: -1}, nil)

		want := c.want
		if want != "" {
			want += "; see clusterctl app show " + a.ID
		}
		job := &fsm.Driver{MemoryMB: 512, Client: &fsm.ConnectClient{ServerID: server.DriverID}}
		if got := Lookup(m.State()).Driver(job).GetMemoryAdvice(); got != want {
			t.Errorf("%s: advice = %q, want %q", name, got, want)
		}
	}
}
