package worker

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/worker/workertest"
)

// store sends the cluster's settings.
func (s *testSession) store(values map[string]string) {
	s.send(5, &clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_Masters{
		Masters: &clusterpb.MasterList{Settings: &clusterpb.StoredSettings{Values: values}}}})
}

// wantRejection launches a driver, which must not start, and must be left to another worker.
func (w *supervisedWorker) wantRejection(s *testSession, run, reason string) {
	w.Helper()
	w.launchDriver(s, run, "", false)
	if r := s.driverEnd(run); !r.GetInstallationFault() || !strings.Contains(r.GetMessage(), reason) {
		w.Fatalf("driver report = %v, want an installation fault with %q", r, reason)
	}
}

func TestNoWorkWithoutTheClustersLibraries(t *testing.T) {
	w := startSupervised(t)
	s := receive(t, w.sessions, "a session")
	settings := &clusterpb.StoredSettings{Values: map[string]string{config.KeyLibraries: "delta"}}
	s.send(5, &clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_Welcome{Welcome: &clusterpb.Welcome{
		LeaderId: "m1", HeartbeatMs: 20, ClusterId: "c", Masters: &clusterpb.MasterList{Settings: settings}}}})
	w.wantRejection(s, "right-after-the-welcome", "lacks the cluster's library sets delta")

	s.reload()
	s = w.session(reloaded)
	w.wantRejection(s, "after-a-reload", "library sets delta")

	jars, err := releases.FindJars(filepath.Join(w.dir, "spark", "jars"))
	w.must(err)
	set, err := libraries.For("delta", jars.Version, jars.Scala)
	w.must(err)
	for _, jar := range set.Jars {
		w.must(os.WriteFile(filepath.Join(jars.Dir, jar.File()), nil, 0o644))
	}
	w.launchExecutor(s, 0)
}

func TestNoWorkWithoutTheClustersStorage(t *testing.T) {
	w := startSupervised(t)
	s := w.session(first)
	s.store(nil)
	running := w.launchExecutor(s, 0)
	stored := map[string]string{storage.Setting: filepath.Join(w.dir, "shared")}
	s.store(stored)
	w.wantRejection(s, "before-the-reload", "storage directory has changed")

	w.killAgent() // its successor has the same settings
	s = w.session(crashed)
	w.wantRejection(s, "after-a-crash", "storage directory has changed")

	s.reload()
	s = w.session(reloaded)
	w.wantRejection(s, "without-the-directory", "storage directory not found")
	w.must(os.Mkdir(stored[storage.Setting], 0o755))
	w.wantAlive(running, w.launchExecutor(s, 1))
}

func TestStorageOfTheHostTakesPrecedence(t *testing.T) {
	w := startSupervised(t, storage.Setting+"="+t.TempDir())
	s := w.session(first)
	s.store(nil)
	s.store(map[string]string{storage.Setting: "/absent", config.KeyNFSExport: "files:/a"})
	w.launchExecutor(s, 0)
}

func TestStartAppliesTheCurrentSettings(t *testing.T) {
	w := startSupervised(t)
	stored := map[string]string{storage.Setting: t.TempDir()}
	w.session(first).store(stored)
	s := w.session(reloaded)
	if got, want := s.hello.GetSettingsDigest(), config.WorkerDigest(stored); got != want {
		t.Errorf("settings digest = %q, want %q", got, want)
	}
	w.launchExecutor(s, 0)
}

func TestReloadStartsTheStoredShuffleService(t *testing.T) {
	w := startSupervised(t)
	const port = "spark.shuffle.service.port"
	stored := map[string]string{"spark.shuffle.service.enabled": "true", port: fmt.Sprint(workertest.FreePort(t))}
	w.session(first).store(stored)
	s := w.session(reloaded)
	if !s.hello.GetShuffleService() || s.hello.GetSettingsDigest() != config.WorkerDigest(stored) {
		t.Fatalf("hello = %v, want a shuffle service and the current settings", s.hello)
	}
	service := w.nextPID()

	stored[port] = fmt.Sprint(workertest.FreePort(t))
	s.store(stored)
	s.reload()
	s = w.session(reloaded)
	if !s.hello.GetShuffleService() || s.hello.GetSettingsDigest() == config.WorkerDigest(stored) {
		t.Errorf("with another port, hello = %v, want a shuffle service and outdated settings", s.hello)
	}
	w.wantAlive(service)
}

func TestStoredShuffleServiceNeverStopsAWorker(t *testing.T) {
	w := startSupervised(t, "spark.firesteel.worker.shuffle.service.sparkHome=/nowhere")
	w.session(first).store(map[string]string{"spark.shuffle.service.enabled": "true"})
	s := w.session(reloaded)
	if s.hello.GetShuffleService() {
		t.Error("the worker reports a shuffle service that has not started")
	}
	w.launchExecutor(s, 0)
}

// The masters report a stored setting as effective after a reload. TestReloadStartsTheStoredShuffleService covers the
// shuffle service.
func TestReloadCanApplyEveryStoredSetting(t *testing.T) {
	new(fixedSettings).exchange(&config.Worker{}, func(name string, _, _ reflect.Value) {
		if config.ScopeOf(name).Workers && !appconf.ConfiguresShuffleService(name) {
			t.Errorf("%s can be stored, but needs a restart", name)
		}
	})
}
