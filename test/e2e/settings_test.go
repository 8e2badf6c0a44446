//go:build realspark

package e2e

import (
	"context"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/reference"
)

// epochJob has an executor format the start of the epoch in the session's time zone.
const epochJob = `from pyspark.sql import SparkSession
rows = SparkSession.builder.getOrCreate().range(1).selectExpr("string(timestamp_seconds(id))")
print("EPOCH", rows.first()[0])
`

func TestStoredTimeZoneThroughEveryMaster(t *testing.T) {
	stopSharedSite(t)
	site := reference.Start(t, reference.Config{Releases: suite.releases, OneWorker: true})
	site.Ana.Write("epoch.py", epochJob)
	check := func(command, want string) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), 2*testTimeout)
		defer cancel()
		out, err := site.Ana.Try(ctx, command+" epoch.py")
		if err != nil || !strings.Contains(out, "EPOCH 1970-01-01 "+want) {
			t.Fatalf("%s: %v; want the time %s in:\n%s", command, err, want, out)
		}
	}
	const setZone = "clusterctl settings set spark.sql.session.timeZone="
	if out := site.Ana.Output("! " + setZone + "UTC 2>&1"); !strings.Contains(out, "permission denied") {
		t.Errorf("a submitter's change was not denied: %s", out)
	}
	site.Admin.Output(setZone + "Asia/Tokyo")
	for i, m := range site.Masters { // clusterctl prefers the leader
		if err := site.TransferLeadership(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		check("clusterctl -a "+site.MasterNames[i]+" submit", "09:00:00")
	}
	check("clusterctl submit --connect", "09:00:00")
	site.Admin.Output(setZone + "Asia/Kolkata")
	check("clusterctl submit --connect", "05:30:00")
	check("clusterctl submit --conf spark.sql.session.timeZone=Europe/Berlin", "01:00:00")
	if out := site.Admin.Output("clusterctl status; clusterctl settings"); strings.Contains(out, "differ") {
		t.Errorf("the masters of a fresh cluster differ:\n%s", out)
	}
}
