package main

import (
	"os"
	"testing"

	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func TestInitSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	n := &newCluster{dataDir: disk.Path("new/data"), id: "m1", user: "admin", hosts: []string{"127.0.0.1"}}
	scope.Must(t, n.make())
	disk.Cut()
	credentials, err := authority.Load(credentialsDir(n.dataDir))
	scope.Must(t, err)
	if records, err := token.ReadFirst(n.dataDir); err != nil || len(records) != 2 {
		t.Errorf("first tokens = %d, %v; want those of an administrator and of workers", len(records), err)
	}
	disk.Holds("new/data/security/spark-defaults.conf", n.sparkDefaults(credentials.Bundle().SparkSecret))
}

// A worker with a token creates the directory for its certificate before it joins.
func TestDirectoryOfAJoiningWorkerSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	dir := disk.Path("new/data")
	p := start(t, "worker", "--host", "127.0.0.1", "--data-dir", dir, "--work-dir", t.TempDir(), "--token", "invalid",
		"spark://127.0.0.1:1")
	<-p.ended // it rejects the token, and contacts no master
	disk.Cut()
	if _, err := os.Stat(dir); err != nil {
		t.Error(err)
	}
}
