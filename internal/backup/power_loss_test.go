package backup

import (
	"bytes"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/test/harness/powerloss"
)

func TestPreparedRestoreSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	source, credentials, state := securedMaster(t)
	must(t, writeFile(source, QueueFile, []byte("history")))
	saved := save(t, state, Files(source, state, credentials))
	disk := powerloss.Mount(t)
	dir := disk.Path("new/data")
	restore := func() Prepared {
		prepared, err := Prepare(bytes.NewReader(saved), Options{DataDir: dir, Masters: []string{"a:7946"}})
		must(t, err)
		disk.Cut()
		pending, err := ReadPending(dir)
		if err != nil || pending == nil {
			t.Fatalf("no pending restore after the power loss (error: %v)", err)
		}
		restored, err := pending.State()
		must(t, err)
		if restored.ClusterID() != "old" || pending.Keys.SparkSecret != credentials.Bundle().SparkSecret {
			t.Errorf("the pending restore has another state or other keys: cluster %q", restored.ClusterID())
		}
		disk.Holds("new/data/jobs/job-1/chunk", "result")
		disk.Holds("new/data/"+QueueFile, "history")
		if copies, _ := filepath.Glob(dir + "/.restore-*/*"); len(copies) > 0 {
			t.Errorf("staged files are back: %v", copies)
		}
		return prepared
	}
	restore()

	disk.Prepare(func() error { return writeFile(dir, "raft.db", []byte("former log")) })
	previous := filepath.Base(restore().Previous)
	disk.Holds(filepath.Join("new/data", previous, "raft.db"), "former log")
	disk.Lacks("new/data/raft.db")
}
