//go:build realspark

package reference

import (
	"fmt"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/spark"
)

// TestDeployment checks that the deployment gives no help that a site lacks, and that a first
// installation has its protections there. It also fills the cache of class data archives.
func TestDeployment(t *testing.T) {
	releases, err := spark.Chosen()
	if err != nil {
		t.Fatal(err)
	}
	d := Start(t, Config{Releases: releases})
	d.AwaitClassData()
	if got := d.Ana.Output("clusterctl run -- id -un"); got != d.Ana.RunsAs {
		t.Errorf("ana's task runs as %s, want %s", got, d.Ana.RunsAs)
	}
	if !d.Isolated() {
		return
	}
	for _, p := range d.Processes() {
		if status := d.read(fmt.Sprintf("/proc/%d/status", p.PID())); strings.Contains(status, "\nUid:\t0\t") {
			t.Errorf("%s runs as root", p.Name)
		}
	}
	for _, c := range []struct{ script, want string }{
		{"getent hosts m2.example", d.Host("m2").IP},
		{"getent hosts w1 || getent hosts w2 || echo unknown", "unknown"},
		{"touch /tmp/here; clusterctl run -- test ! -e /tmp/here && echo separate", "separate"},
		{"clusterctl run -- grep CapEff /proc/self/status", "0000000000000000"},
		{"clusterctl run -- test -w /mnt/shared/firesteel/groups/" + Group + " && echo member", "member"},
	} {
		if got := d.Ana.Output(c.script); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.script, got, c.want)
		}
	}
	report := d.Admin.Output("clusterctl doctor --no-canary | grep '  in effect:'")
	for _, protection := range []string{"separate accounts", "private temporary directories", "hidden processes",
		"CPU weights", "total memory limit", "memory borrowing"} {
		if !strings.Contains(report, protection) {
			t.Errorf("%s is missing from: %s", protection, report)
		}
	}
}
