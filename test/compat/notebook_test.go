//go:build realspark

package compat

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/firesteel/firesteel/test/chaos/gray"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/released"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// countingNotebook fails if its session is replaced, or if a statement is lost or repeated.
const countingNotebook = `import itertools, firesteel
spark = firesteel.session()
spark.sql("DECLARE step = 0")
for step in itertools.count(1):
    spark.sql("SET VAR step = step + 1")
    assert spark.sql("SELECT step FROM VALUES 0").first()[0] == step
    print("STEP", flush=True)
`

// A notebook with the current module begins on masters of the latest release. It continues while each of them is down
// for its upgrade, and while the workers are reloaded.
func TestNotebookSurvivesARollingUpgrade(t *testing.T) {
	old, current := versions(t, released.Latest())
	client, err := spark.FindConnectClient()
	scope.Must(t, err)
	s := gray.On(t, reference.Start(t, reference.Config{Releases: []spark.Release{client.Server},
		Clusterd: old.clusterd, Clusterctl: old.clusterctl, Source: released.Source(t, old.name)}))
	s.Install("clusterctl", current.clusterctl)
	scope.Must(t, os.CopyFS(filepath.Join(s.Ana.Home(), "firesteel"),
		os.DirFS("../../python/firesteel")))
	s.Ana.Write("notebook.py", countingNotebook)
	notebook, err := s.Ana.Start(client.Server, "exec python3 notebook.py")
	scope.Must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	awaitWholeStep := func() {
		for range 2 {
			_, err := notebook.WaitNext(ctx, notebook.Mark(), regexp.MustCompile(`^STEP$`))
			scope.Must(t, err)
		}
	}
	awaitWholeStep()
	s.Install("clusterd", current.clusterd)
	for _, m := range s.Masters {
		scope.Must(t, m.Term(ctx))
		awaitWholeStep()
		scope.Must(t, m.Start())
		s.AwaitHealthy()
	}
	s.Admin.Output("clusterctl worker reload --all; clusterctl masters finish-upgrade")
	awaitWholeStep()
}
