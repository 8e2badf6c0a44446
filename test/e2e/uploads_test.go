//go:build realspark

package e2e

import (
	"context"
	_ "embed"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
)

//go:embed testdata/uploaded.py
var uploadedProgram []byte

// pandasWarning matches what PySpark prints if the host has a newer pandas than it supports.
var pandasWarning = regexp.MustCompile(`.*FutureWarning: .*pandas.*\n`)

// uploadLocal: a user submits a local script with a module, a file and an archive, and follows it. The local
// files are deleted, the leader is killed and the driver's worker stops. The relaunched driver and its executor
// get all files, under the user's own account.
func (c *team) uploadLocal() {
	t, s, ana := c.T, c.fixture, c.ana
	dir, release := s.exchangeDir(), suite.releases[len(suite.releases)-1]
	code, output, proceed := filepath.Join(ana.home, "code"), filepath.Join(dir, "out"), filepath.Join(dir, "proceed")
	ana.login.Write("etl.py", string(uploadedProgram))

	var said string
	var succeeded bool
	followed := make(chan struct{})
	go func() {
		defer close(followed)
		said, succeeded = ana.sh(release, `mkdir code; mv etl.py code; cd code
echo 'NAME = "module"' >helper.py; printf file >'my data.txt'; printf archive >packed.txt; tar czf env.tgz packed.txt
exec clusterctl driver submit --upload-local --follow --supervise --py-files helper.py --files 'my data.txt' \
  --archives env.tgz#env --total-executor-cores 1 --spark-version `+release.Version+" etl.py "+proceed+" >"+output)
	}()
	printed := func() string {
		text, _ := os.ReadFile(output) // missing at first
		return pandasWarning.ReplaceAllString(string(text), "")
	}
	s.must(client.Poll(s.ctx, "the first output", func(context.Context) error {
		select {
		case <-followed:
			t.Fatalf("clusterctl has exited: %s\n%s", printed(), said)
		default:
		}
		if printed() == "" {
			return errors.New("none yet")
		}
		return nil
	}))
	s.must(os.RemoveAll(code))
	s.killLeader()
	driver := regexp.MustCompile(`driver-\d+-\d+`).FindString(ana.until("RUNNING", "driver", "list"))
	first := slices.IndexFunc(s.Workers, func(w *cluster.Worker) bool {
		_, err := os.Stat(filepath.Join(s.WorkDir(w), driver))
		return err == nil
	})
	s.must(s.Workers[first].Term(s.ctx))
	s.must(os.WriteFile(proceed, nil, 0o644))

	<-followed
	seen := " module file archive " + ana.account + "\n"
	if want := "begins file\nbegins file\ndriver" + seen + "task" + seen; !succeeded || printed() != want {
		t.Errorf("got\n%swant\n%s\n%s", printed(), want, said)
	}
	if left := s.inWorkDirs("driver-*", ".uploads"); len(left) > 0 {
		t.Errorf("workers have kept %v", left)
	}
}
