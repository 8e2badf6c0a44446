package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/master"
)

func TestMasterThatIsStoppedWhileStartingSucceeds(t *testing.T) {
	for _, name := range []string{"SPARK_HOME", "SPARK_CONF_DIR", "FIRESTEEL_CONF_DIR"} {
		t.Setenv(name, "") // a spark-env.sh would start this program again
	}
	cfg, err := configOf(t, masterArgs("m1", filepath.Join(t.TempDir(), "data")))
	if err != nil {
		t.Fatal(err)
	}
	stopped, stop := context.WithCancel(t.Context())
	stop()
	if again, err := serveMaster(stopped, cfg.(master.Config), false); again || err != nil {
		t.Errorf("again %t, error %v", again, err)
	}
}

func TestWorkerThatIsStoppedWhileStartingSucceeds(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	script, running := filepath.Join(dir, "find-gpus"), filepath.Join(dir, "running")
	properties := filepath.Join(dir, "properties")
	if err := errors.Join(
		syscall.Mkfifo(running, 0o600),
		os.WriteFile(script, []byte("#!/bin/sh\n: >'"+running+"'\nexec sleep 600\n"), 0o700),
		os.WriteFile(properties, []byte("spark.worker.resource.gpu.amount 1\n"+
			"spark.worker.resource.gpu.discoveryScript "+script+"\n"), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	p := start(t, "worker", "--host", "127.0.0.1", "--webui-port", "0", "--work-dir", "work",
		"--properties-file", properties, "spark://127.0.0.1:"+newPorts(t, 1)[0])
	opened := make(chan error, 1)
	go func() {
		_, err := os.ReadFile(running) // returns once the script has opened and closed the pipe
		opened <- err
	}()
	select {
	case err := <-opened:
		if err != nil {
			t.Fatal(err)
		}
	case <-time.After(patience):
		t.Fatal("the discovery script did not run")
	}
	p.stop(syscall.SIGTERM)
}
