package detached

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/harness/powerloss"
)

// runOn returns the directory of a run, which its worker has created without a sync.
func runOn(t *testing.T, disk *powerloss.Disk) string {
	must(t, os.Mkdir(disk.Path("run"), 0o700))
	return disk.Path("run")
}

func TestSavedTasksSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	disk, s := powerloss.Mount(t), newChunkStore(t)
	dir := runOn(t, disk)
	j := startJournal(t, s, dir)
	addTask(t, j, 1)
	addTask(t, j, chunkSize)
	j.save()
	disk.Cut(func() error { j.spool.close(); return nil })
	must(t, Deliver(t.Context(), dir, s.masters))
	s.expect(t, 1, chunkSize)

	disk.Cut()
	if Undelivered(dir) {
		t.Error("the manifest is back after its removal")
	}
}

func TestPowerLossLeavesNoManifestWithoutItsChunks(t *testing.T) {
	t.Parallel()
	powerloss.AtEachSync(t, func(disk *powerloss.Disk) (func() error, func()) {
		dir, chunk := runOn(t, disk), chunkFile(clusterpb.JobFile_JOB_FILE_RESULTS, 0)
		s, err := createSpool(dir)
		must(t, err)
		must(t, s.write(chunk, []byte("results")))
		write := func() error {
			defer s.close()
			return s.save(manifest{RunID: "run", Results: spoolFile{Chunks: 1}})
		}
		return write, func() {
			if Undelivered(dir) {
				disk.Holds(filepath.Join("run", spoolDir, chunk), "results")
			}
		}
	})
}
