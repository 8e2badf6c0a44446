package worker

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

// The preStop hook of a pod must wait for running work, and for a drain that the leader has not granted yet.
func TestBusyFileOutlastsTheWork(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path, release := filepath.Join(dir, "busy"), filepath.Join(dir, "release")
	s, grant := make(seen, 100), make(chan struct{})
	lead := startLeader(t, func(x *served) error {
		x.welcome(1)
		for {
			m, err := x.stream.Recv()
			if err != nil {
				return err
			}
			if m.GetDecommissioning() != nil {
				s <- "requested"
				<-grant
				x.decommission()
			}
		}
	})
	w := newWorker(t, "until [ -e "+release+" ]; do sleep 0.05; done", startCluster(t, lead.addr), func(w *Worker) {
		w.cfg.BusyFile = path
		w.startBusyFile()
	})
	exists := func() bool { _, err := os.Stat(path); return err == nil }
	await := func(what string, done func() bool) {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); !done(); delay.For(t.Context(), 10*time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatal("timed out waiting for " + what)
			}
		}
	}
	if !exists() {
		t.Error("a new worker has no busy file")
	}
	await("the session", func() bool { return w.figures().Connected })
	granted := w.requestDrain()
	s.want(t, "requested")
	if !w.mayHaveWork() {
		t.Error("the worker is done although the leader may still launch a driver")
	}
	w.executors.Start(executorSpec(t))
	close(grant)
	<-granted
	if !w.mayHaveWork() || !exists() {
		t.Error("the worker is done although an executor is running")
	}
	if err := os.WriteFile(release, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	await("the deletion", func() bool { return !exists() })
	commands{w}.Recommission()
	await("the file of an undrained worker", exists)
}
