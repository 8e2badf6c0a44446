//go:build realspark

package reference

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/spark"
)

// Both workers run under one account and share their storage, so bob may use neither, not even an empty one.
func TestUnprivilegedWorkersServeOneUser(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can create the hosts' accounts")
	}
	releases, err := spark.Chosen()
	if err != nil {
		t.Fatal(err)
	}
	d := Start(t, Config{Releases: releases[:1], Unprivileged: true})
	d.must(os.Chmod(filepath.Join(d.SharedOutside(), "firesteel"), 0o777))
	want := func(a *Account, script, text string) {
		t.Helper()
		if got := a.Output("exec 2>&1\n" + script); !strings.Contains(got, text) {
			t.Errorf("%s: got %q, want %q", script, got, text)
		}
	}
	file := d.Shared() + "/firesteel/users/ana/default/salaries.csv"

	// Her upload takes the account, before she has run anything.
	d.Ana.Output("echo 91000 >salaries.csv; clusterctl storage cp salaries.csv 'storage:~/default/'")
	d.Bob.Output("clusterctl run --detach -- cat " + file + " >job")
	const reason = "cannot switch Unix accounts, so it serves only user ana"
	want(d.Bob.Account, `clusterctl explain "$(cat job)"`, reason)
	want(d.Bob.Account, "! clusterctl storage ls users/ana", "its account belongs to another user")
	want(d.Ana.Account, "clusterctl run -- cat "+file, "91000")
	want(d.Admin, "clusterctl doctor || true", "a driver with one executor ran")
	want(d.Bob.Account, `clusterctl explain "$(cat job)"`, reason)

	want(d.Admin, "! clusterctl users remove bob", "user bob still has applications or drivers")
	want(d.Admin, "clusterctl users remove --kill bob", "Killed: driver-")
}
