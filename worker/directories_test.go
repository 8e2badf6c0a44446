package worker

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/worker/sandbox/mountcall"
	"github.com/firesteel/firesteel/worker/storage/hoststorage"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestLocalDirectoryOfTheRunAsAccount(t *testing.T) {
	workertest.OtherUsers(t)
	dir := filepath.Join(t.TempDir(), "spark")
	if err := errors.Join(os.Chmod(filepath.Dir(dir), 0o777|fs.ModeSticky), os.Mkdir(dir, 0o755),
		os.Chown(dir, 70001, 70001)); err != nil {
		t.Fatal(err)
	}
	w := startSupervised(t, "spark.firesteel.worker.runAs=70001", "SPARK_LOCAL_DIRS="+dir)
	w.launchExecutor(w.session(first), 0)
	if log := workertest.ReadFile(t, filepath.Join(w.dir, "log")); !strings.Contains(log, "applications can tamper") {
		t.Errorf("the log has no warning:\n%s", log)
	}
}

func TestReloadWhileStorageHangs(t *testing.T) {
	mount := t.TempDir()
	dir := filepath.Join(mount, "firesteel")
	w := startSupervised(t, storage.Setting+"="+dir, "spark.firesteel.worker.privateView=true")
	s := w.session(first)
	defer workertest.HangMount(t, mount)()
	s.reload()
	problem := hoststorage.New(hoststorage.Deps{Spark: &config.Worker{StorageDir: dir}}).Examine(t.Context(), nil).
		GetStorage().GetProblem()
	if !strings.Contains(problem, mountcall.ErrHung.Error()) || !strings.HasSuffix(problem, "the fuse mount "+mount) {
		t.Errorf("doctor would report %q", problem)
	}
	w.session(reloaded)
}
