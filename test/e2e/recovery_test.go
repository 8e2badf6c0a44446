//go:build realspark

package e2e

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// TestDisasterRecovery follows docs/operations/disaster-recovery.md on a secured cluster: once from a daily backup
// after all masters are lost, and once from the last surviving master.
func TestDisasterRecovery(t *testing.T) {
	s := onReference(t, 2)
	dir := s.exchangeDir()
	job := s.launch(suite.releases[0], spark.JobConfig{Program: "rounds", Args: []string{"until"},
		Conf: map[string]string{"spark.cores.max": "1"}})
	s.atRound([]*spark.Job{job}, nil)
	finished := s.admin.value("run", "--detach", "--each", "1..2", "--", "echo", "result", "{}")
	s.admin.do(0, "run", "attach", finished)
	gate := filepath.Join(dir, "gate")
	running := s.admin.value("run", "--detach", "--shell", "--",
		fmt.Sprintf("touch %[1]s.waiting; until [ -e %[1]s ]; do sleep 0.1; done; echo resumed", gate))
	s.awaitFile(gate + ".waiting")
	revoked := s.admin.value("tokens", "create", "--role", "viewer", "--user", "former")
	s.admin.do(0, "tokens", "revoke", strings.Split(revoked, "-")[3])

	plain, daily := filepath.Join(dir, "plain.snap"), filepath.Join(dir, "daily.snap")
	s.admin.do(0, "snapshot", "save", plain)
	s.admin.do(0, "snapshot", "save", "--keys", daily)
	audit := s.admin.do(0, "audit", "-o", "json")
	if !strings.Contains(audit, "snapshot save --keys") {
		t.Errorf("the export of the keys is not in the audit trail:\n%s", audit)
	}
	s.loseMasters(3)
	if out, err := s.restore(0, plain); err == nil || !strings.Contains(out, "keys not found") {
		t.Errorf("a restore without keys: %v, %s", err, out)
	}
	s.recoverFrom(daily)
	s.atRound([]*spark.Job{job}, marks([]*spark.Job{job}))

	s.loseMasters(2)
	survivor := filepath.Join(dir, "survivor.snap")
	m3 := s.site.Host("m3")
	save := m3.Sudo("root", "clusterctl", "snapshot", "save", "--keys", "--data-dir", m3.Path(reference.MasterDataDir),
		survivor)
	if out, err := save.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	s.recoverFrom(survivor)
	s.atRound([]*spark.Job{job}, marks([]*spark.Job{job}))
	s.undisturbed(job, 1)

	audit, events := s.admin.do(0, "audit", "-o", "json"), s.admin.do(0, "events", "-o", "json")
	for action, want := range map[string]int{`"tokens revoke"`: 1, `"snapshot restore"`: 2} {
		if got := strings.Count(audit, action); got != want {
			t.Errorf("%d audit entries %s, want %d:\n%s", got, action, want, audit)
		}
	}
	if !strings.Contains(events, finished) {
		t.Errorf("no event about %s:\n%s", finished, events)
	}
	status := s.site.Bob.Command(s.ctx, job.Release, "FIRESTEEL_TOKEN="+revoked+" clusterctl status")
	if out, err := status.CombinedOutput(); err == nil || !strings.Contains(string(out), "revoked") {
		t.Errorf("a token that was revoked before the backup: %v, %s", err, out)
	}
	if out := s.admin.do(0, "run", "attach", finished); !strings.Contains(out, "result 1") ||
		!strings.Contains(out, "result 2") {
		t.Errorf("the results of a detached job are %q", out)
	}
	s.must(os.WriteFile(gate, nil, 0o600))
	if out := s.admin.value("run", "attach", running); out != "resumed" {
		t.Errorf("the detached job that was running printed %q", out)
	}
	s.stop(job)
}

// TestDetachedJobContinuesAfterARestore has only one worker, so the job's driver cannot get a new secret by moving
// to another.
func TestDetachedJobContinuesAfterARestore(t *testing.T) {
	t.Parallel()
	s := newSecureCluster(t, 1, nil)
	s.whole()
	dir := t.TempDir()
	restored, gate, backup := s.Masters[0], filepath.Join(dir, "gate"), filepath.Join(dir, "backup.snap")
	job := s.admin.value("run", "--detach", "--shell", "--",
		fmt.Sprintf("touch %[1]s.waiting; until [ -e %[1]s ]; do sleep 0.1; done; echo resumed", gate))
	s.awaitFile(gate + ".waiting")
	s.admin.do(0, "snapshot", "save", "--keys", backup)
	s.loseMasters(0)
	s.must(exec.Command(suite.binary, "restore", "--data-dir", s.DataDir(restored), backup, restored.Gossip()).Run())
	s.must(restored.Start())
	s.admin.masters = restored.RPC()
	s.admin.until("ALIVE", "worker", "list")
	s.must(os.WriteFile(gate, nil, 0o600))
	if out := s.admin.value("run", "attach", job); out != "resumed" {
		t.Errorf("the job printed %q, want resumed", out)
	}
}

// TestReplacedMastersReturn: the old majority comes back after a restore on the third master, while that
// one restarts. The worker stays with the restored cluster, also after its own restart.
func TestReplacedMastersReturn(t *testing.T) {
	t.Parallel()
	s := newSecureCluster(t, 1, nil)
	s.whole()
	restored, worker, file := s.Masters[0], s.Workers[0], filepath.Join(t.TempDir(), "backup.snap")
	s.admin.do(0, "snapshot", "save", "--keys", file)
	s.loseMasters(0)
	s.must(exec.Command(suite.binary, "restore", "--data-dir", s.DataDir(restored), file, restored.Gossip()).Run())
	s.must(restored.Start())
	s.admin.masters = restored.RPC()
	s.admin.until("ALIVE", "worker", "list")
	s.admin.do(0, "run", "--", "true")

	s.must(restored.Kill())
	s.must(errors.Join(s.Masters[1].Start(), s.Masters[2].Start()))
	for range 2 {
		_, err := worker.Process().WaitFor(s.ctx, regexp.MustCompile("which a restore has replaced"))
		s.must(err)
		s.must(errors.Join(worker.Kill(), worker.Start()))
	}
	s.must(restored.Start())
	s.admin.until("ALIVE", "worker", "list")
	if out := s.admin.value("run", "--", "echo", "back"); out != "back" {
		t.Errorf("a task on the restored cluster printed %q", out)
	}
}

func (s *secureCluster) awaitFile(path string) {
	s.Helper()
	for _, err := os.Stat(path); err != nil; _, err = os.Stat(path) {
		if !delay.For(s.ctx, 50*time.Millisecond) { // no event reports a new file
			s.Fatal(err)
		}
	}
}

// loseMasters kills all masters, and deletes the data of the first n.
func (s *secureCluster) loseMasters(n int) {
	s.Helper()
	for i, m := range s.Masters {
		s.must(m.Kill())
		if i < n {
			// As on a new host, on which the package has created the directory.
			files, err := filepath.Glob(filepath.Join(s.DataDir(m), "*"))
			s.must(err)
			for _, file := range files {
				s.must(os.RemoveAll(file))
			}
		}
	}
}

func (s *secureCluster) restore(master int, file string) (string, error) {
	if s.site != nil {
		h := s.site.Host(s.Masters[master].ID)
		args := []string{"clusterd", "restore", "--data-dir", h.Path(reference.MasterDataDir), file}
		out, err := h.Sudo("root", append(args, s.site.MasterNames...)...).CombinedOutput()
		return string(out), err
	}
	args := []string{"restore", "--data-dir", s.DataDir(s.Masters[master]), file}
	for _, m := range s.Masters {
		args = append(args, m.Gossip())
	}
	out, err := exec.CommandContext(s.ctx, suite.binary, args...).CombinedOutput()
	return string(out), err
}

// recoverFrom restores a backup on all masters, and starts them with their unchanged flags.
func (s *secureCluster) recoverFrom(file string) {
	s.Helper()
	for i := range s.Masters {
		if out, err := s.restore(i, file); err != nil {
			s.Fatalf("clusterd restore: %v\n%s", err, out)
		}
	}
	s.must(s.Start())
	s.admin.until("ALIVE", "worker", "list") // until the restore, the token is unknown
	s.whole()
	s.must(s.WaitSameState(s.ctx))
}
