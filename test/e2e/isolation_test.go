//go:build realspark

package e2e

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// reachable is a clusterd whose workers, and all that they start, see this user's home directory as one
// that others may enter: the Spark releases are in it. Only their own view of the files changes.
const reachable = `#!/bin/sh
[ "$1" = worker ] || exec CLUSTERD "$@"
exec unshare --mount sh -c '
mkdir -p VIEW && mount -t tmpfs -o mode=755 none VIEW || exit 1
for dir in "$HOME"/* "$HOME"/.[a-z]*; do
  [ -d "$dir" ] || continue
  mkdir "VIEW/${dir##*/}" && mount --rbind "$dir" "VIEW/${dir##*/}" || exit 1
done
mount --rbind VIEW "$HOME" && exec CLUSTERD "$@"' sh "$@"
`

// account returns the number of one of the system's accounts, which nothing else uses.
func account(t *testing.T, name string) int {
	t.Helper()
	u, err := user.Lookup(name)
	if err != nil {
		t.Skip(err)
	}
	uid, err := strconv.Atoi(u.Uid)
	if err != nil {
		t.Fatal(err)
	}
	return uid
}

// TestProgramsOfUsers: programs of two users run as the accounts of each, also in cluster mode, and
// cannot read each other's files. Nothing of them outlives a killed worker. At its limit of memory a
// process is killed, and the driver's log says why.
func TestProgramsOfUsers(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can run programs as others")
	}
	accounts := map[string]int{"alice": account(t, "games"), "bob": account(t, "nobody")}
	dir := t.TempDir()
	users := filepath.Join(dir, "users")
	secrets := map[string]string{"alice": "secret-of-alice-0123", "bob": "secret-of-bob-0123456"}
	text := "* shared-0123456789abc\n"
	for name, secret := range secrets {
		text += name + " " + secret + "\n"
	}
	binary := filepath.Join(dir, "clusterd")
	script := strings.NewReplacer("CLUSTERD", suite.binary, "VIEW", filepath.Join(dir, "home")).Replace(reachable)
	err := errors.Join(os.WriteFile(users, []byte(text), 0o600), os.WriteFile(binary, []byte(script), 0o755))
	if err != nil {
		t.Fatal(err)
	}
	s := newMasters(t, cluster.Config{Workers: 1, Cores: 8, Memory: 8192, Homes: suite.releases, Binary: binary,
		Properties: map[string]string{
			"spark.authenticate": "true", "spark.firesteel.authenticate.usersFile": users,
			"spark.firesteel.worker.runAs":          "alice=games,bob=nobody",
			"spark.firesteel.worker.memoryOverhead": "1g",
		}})
	s.must(os.Chmod(s.Cluster.Run.Dir, 0o755))
	s.must(s.Start())
	_, err = s.WaitWhole(s.ctx)
	s.must(err)

	start := func(owner, program string, r spark.Release) *spark.Job {
		return s.launch(r, spark.JobConfig{Program: program, Args: []string{"until"}, Name: "-" + owner,
			Conf: authenticated("spark.authenticate.secret", secrets[owner], "spark.cores.max", "1")})
	}
	var jobs []*spark.Job
	owners := map[string]string{} // by application
	for i, r := range suite.releases {
		owner := []string{"alice", "bob"}[i%2]
		j := start(owner, "rounds", r)
		id, err := j.AppID(s.ctx)
		s.must(err)
		jobs, owners[id] = append(jobs, j), owner
	}
	s.atRound(jobs, nil)
	s.runAs(accounts, owners)

	hungry := start("alice", "hungry", suite.releases[0])
	s.await(hungry, regexp.MustCompile(`is now EXITED \(Command exited with code \d+: a process ran out of memory `+
		`\(killed by the OOM killer\) at the limit of 1536 MiB`))
	s.must(hungry.Close())

	s.driverOf("alice", accounts["alice"], secrets["alice"])

	from := marks(jobs)
	s.must(s.Workers[0].Kill())
	s.must(s.Cluster.Run.WaitGone(s.ctx, cluster.IsExecutor))
	s.must(s.Workers[0].Start())
	s.atRound(jobs, from)
	s.stop(jobs...)
}

// driverOf submits a driver with a user's secret, whose application runs a job, and checks the account of
// its files.
func (s *masterSet) driverOf(owner string, uid int, secret string) {
	s.Helper()
	r, df := suite.releases[0], s.driverFixture()
	s.must(os.Chmod(filepath.Dir(df.Path), 0o755))
	s.must(os.Chmod(df.Path, 0o666))
	jar, err := scriptedDriverJar(df, r)
	s.must(err)
	args := []string{"--master", s.URL(), "--deploy-mode", "cluster", "--driver-memory", "512m"}
	for key, value := range authenticated("spark.authenticate.secret", secret, "spark.executor.memory", "512m",
		"spark.cores.max", "1", "spark.ui.enabled", "false") {
		args = append(args, "--conf", key+"="+value)
	}
	args = append(append(args, "--class", spark.ScriptedDriverClass, jar), df.Args(owner, "app", "work", "exit 0")...)
	id := s.said(s.program(r, sparkSubmit, args...), submitted)
	s.oneDriver(spark.ScriptedDriverClass, id, "FINISHED")
	info, err := os.Stat(filepath.Join(s.WorkDir(s.Workers[0]), id, "stdout"))
	s.must(err)
	if got := int(info.Sys().(*syscall.Stat_t).Uid); got != uid {
		s.Errorf("the driver of %s ran as %d", owner, got)
	}
}

// runAs checks the accounts of all executors, and of all files of their applications.
func (s *masterSet) runAs(accounts map[string]int, owners map[string]string) {
	s.Helper()
	executors, err := s.Executors()
	s.must(err)
	for app, owner := range owners {
		found := 0
		for _, e := range executors {
			if !strings.Contains(e.Command, app) {
				continue
			}
			found++
			status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", e.PID))
			s.must(err)
			uid := accounts[owner]
			want := fmt.Sprintf("\nUid:\t%d\t%d\t%d\t%d\n", uid, uid, uid, uid)
			if !strings.Contains(string(status), want) {
				s.Errorf("executor %s of %s runs as another account:\n%s", e, owner, status)
			}
		}
		if found == 0 {
			s.Errorf("no executor of %s runs", app)
		}
		executor := filepath.Join(s.WorkDir(s.Workers[0]), app, "0")
		info, err := os.Stat(executor)
		s.must(err)
		if info.Mode().Perm() != 0o700 {
			s.Errorf("others can enter %s: %s", executor, info.Mode())
		}
		s.must(filepath.WalkDir(executor, func(path string, e fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			info, err := e.Info()
			if err == nil && int(info.Sys().(*syscall.Stat_t).Uid) != accounts[owner] {
				s.Errorf("%s does not belong to the account of %s", path, owner)
			}
			return err
		}))
	}
}
