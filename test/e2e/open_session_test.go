//go:build realspark

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// TestSessionStaysOpenUntilItsClientExits: neither a rejected call of firesteel.session() nor the
// exit of the server's Python process for foreachBatch ends a notebook's session.
func TestSessionStaysOpenUntilItsClientExits(t *testing.T) {
	client, err := spark.FindConnectClient()
	scope.Must(t, err)
	stopSharedSite(t)
	s := onSite(t, reference.Start(t, reference.Config{Releases: []spark.Release{client.Server}, OneWorker: true}))
	ana := s.site.Ana
	source, err := os.ReadFile("testdata/open_session.py")
	s.must(err)
	module := os.DirFS("../../python/firesteel")
	s.must(os.CopyFS(filepath.Join(ana.Home(), "firesteel"), module))
	ana.Write("notebook.py", string(source))
	ana.Write("helpers.py", "def save(batch, number):\n    batch.count()\n")
	out, err := ana.Try(s.ctx, `eval "$(clusterctl env --connect)"; python3 notebook.py`)
	if err != nil || !strings.Contains(out, "PASSED") {
		t.Errorf("the notebook has failed: %v\n%s", err, out)
	}
}
