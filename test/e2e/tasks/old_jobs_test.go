package tasks

import (
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
)

// The new masters start from a snapshot that no longer has the job.
func TestOldJobSurvivesTheReplacementOfAllMasters(t *testing.T) {
	u := newUser(t, cluster.Config{Properties: map[string]string{"spark.deploy.retainedDrivers": "1"},
		MasterArgs: strings.Fields("--snapshot-threshold 1 --snapshot-interval 1s --trailing-logs 4")})
	id := u.sh(`run --detach --each 1..3 --collect 'r*.txt' -- sh -c 'echo {} >r{}.txt'`)
	u.sh(`run attach ` + id + ` >/dev/null 2>&1
		for i in 1 2 3; do run attach $(run --detach -- true) >/dev/null 2>&1; done`)
	for _, old := range slices.Clone(u.Masters) {
		added, err := u.AddMaster("new-" + old.ID)
		u.must(err)
		u.must(added.Start())
		_, err = u.WaitCluster(u.ctx, len(u.Masters), len(u.Workers))
		u.must(err)
		old.Process().ExpectExit()
		u.sh(`await "clusterctl -a ` + added.RPC() + ` --timeout 1m masters remove ` + old.ID + `"`)
		u.must(old.Kill())
		u.must(u.Wipe(old))
		u.must(u.DropMaster(old.ID))
	}
	for _, m := range u.Masters {
		u.expect(`clusterctl -a `+m.RPC()+` run results --into `+m.ID+` `+id+` 2>/dev/null; cat `+m.ID+`/r*.txt`,
			"1|2|3")
	}
}
