package backup

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/lib/datadir"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/token"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// securedMaster returns the data directory, credentials and state of a master with one detached job.
func securedMaster(t *testing.T) (string, *authority.Credentials, *fsm.State) {
	dir := t.TempDir()
	issuer, err := authority.New()
	must(t, err)
	credentials, err := issuer.Credentials(authority.Master, "m1")
	must(t, err)
	must(t, credentials.Store(filepath.Join(dir, CredentialsDir)))
	must(t, writeFile(dir, "jobs/job-1/chunk", []byte("result")))
	must(t, writeFile(dir, "raft.db", []byte("log")))
	_, admin, err := token.New(token.Spec{Role: fsm.RoleAdministrator, User: "admin", At: time.Now(),
		Fingerprint: issuer.Fingerprint()})
	must(t, err)
	m := fsm.New(fsm.Config{})
	m.Apply(1, 1, [][]byte{fsm.Encode(&fsm.SetCluster{ID: "old", Format: fsm.NewestFormat()}, ""),
		fsm.Encode(&fsm.CreateToken{Token: admin, First: true}, "")})
	return dir, credentials, m.State()
}

func save(t *testing.T, s *fsm.State, files snapfile.Attachments) []byte {
	var b bytes.Buffer
	must(t, snapfile.WriteWith(&b, snapfile.Meta{ClusterID: s.ClusterID(), Index: s.Index(), Term: s.Term()}, s, files))
	return b.Bytes()
}

func names(t *testing.T, dir string) (all []string) {
	entries, err := os.ReadDir(dir)
	must(t, err)
	for _, e := range entries {
		all = append(all, e.Name())
	}
	return all
}

func TestPrepare(t *testing.T) {
	t.Parallel()
	source, credentials, state := securedMaster(t)
	withKeys, without := save(t, state, Files(source, state, credentials)), save(t, state, Files(source, state, nil))
	masters := []string{"a:7946", "b:7946", "c:7946"}
	for _, c := range []struct {
		name    string
		backup  []byte
		options Options
	}{
		{"keys in the backup", withKeys, Options{DataDir: filepath.Join(t.TempDir(), "new")}},
		{"copy of the security directory", without,
			Options{DataDir: t.TempDir(), KeysDir: filepath.Join(source, CredentialsDir)}},
		{"surviving master", without, Options{DataDir: source}},
	} {
		dir := c.options.DataDir
		c.options.Masters = masters
		done, err := Prepare(bytes.NewReader(c.backup), c.options)
		must(t, err)
		if log, _ := os.ReadFile(filepath.Join(done.Previous, "raft.db")); (dir == source) != (string(log) == "log") {
			t.Errorf("%s: the previous log is %q", c.name, log)
		}
		if got, _ := os.ReadFile(filepath.Join(dir, "jobs/job-1/chunk")); string(got) != "result" {
			t.Errorf("%s: the job's file is %q", c.name, got)
		}
		pending, err := ReadPending(dir)
		must(t, err)
		must(t, pending.IssueCredentials("other-id"))
		issued, err := authority.Load(filepath.Join(dir, CredentialsDir))
		must(t, err)
		must(t, credentials.Accepts(issued))
		b := issued.Bundle()
		if issued.Identity().ID != "other-id" || b.Masters != 3 || !slices.Equal(b.Seeds, masters) {
			t.Errorf("%s: credentials of %s for %d masters at %v", c.name, issued.Identity(), b.Masters, b.Seeds)
		}
		restored, err := pending.State()
		must(t, err)
		if restored.Digest() != state.Digest() || !pending.Obsolete(state) {
			t.Errorf("%s: the state differs, or would be restored into its own cluster", c.name)
		}
		must(t, pending.Remove())
		if pending, err = ReadPending(dir); pending != nil || err != nil {
			t.Errorf("%s: after Remove: %v, %v", c.name, pending, err)
		}
	}
}

// The first restore moves the master's keys away. An operator repeats it, such as to correct a host.
func TestPrepareTwiceWithKeysOfTheDataDirectory(t *testing.T) {
	t.Parallel()
	dir, credentials, state := securedMaster(t)
	backup := save(t, state, Files(dir, state, nil))
	for _, host := range []string{"typo:7946", "a:7946"} {
		_, err := Prepare(bytes.NewReader(backup), Options{DataDir: dir, Masters: []string{host}})
		must(t, err)
	}
	pending, err := ReadPending(dir)
	must(t, err)
	if !slices.Equal(pending.Keys.Keys, credentials.Bundle().Keys) || pending.Masters[0] != "a:7946" {
		t.Errorf("the second restore has other keys, or the masters %v", pending.Masters)
	}
}

func TestFailedPrepareChangesNothing(t *testing.T) {
	t.Parallel()
	source, credentials, state := securedMaster(t)
	good := save(t, state, Files(source, state, credentials))
	dir := t.TempDir()
	must(t, writeFile(dir, "raft.db", []byte("log")))
	for want, backup := range map[string][]byte{
		"keys not found": save(t, state, Files(source, state, nil)),
		"truncated":      good[:len(good)-1],
		"newer release":  save(t, state, func(add snapfile.Visit) error { return add("queues", nil) }),
	} {
		if _, err := Prepare(bytes.NewReader(backup), Options{DataDir: dir}); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
	lock, err := datadir.Lock(dir)
	must(t, err)
	defer lock.Close()
	if _, err := Prepare(bytes.NewReader(good), Options{DataDir: dir}); !errors.Is(err, datadir.ErrInUse) {
		t.Errorf("beside a running master: %v", err)
	}
	if got := names(t, dir); !slices.Equal(got, []string{"raft.db"}) {
		t.Errorf("the directory has %v", got)
	}
}

func TestPrepareRejectsWrongDirectories(t *testing.T) {
	t.Parallel()
	source, credentials, state := securedMaster(t)
	secured := save(t, state, Files(source, state, credentials))
	m := fsm.New(fsm.Config{})
	m.Apply(1, 1, [][]byte{fsm.Encode(&fsm.SetCluster{ID: "plain"}, "")})
	parent, worker := t.TempDir(), t.TempDir()
	must(t, writeFile(parent, "master/raft.db", nil))
	must(t, errors.Join(writeFile(worker, "worker-id", nil), writeFile(worker, "security/cluster.json", nil)))
	other, _, _ := securedMaster(t)
	for _, c := range []struct {
		dir    string
		backup []byte
		want   string
	}{
		{parent, secured, "not a master's data directory"},
		{worker, secured, "not a master's data directory"},
		{other, secured, "different clusters"},
		{source, save(t, m.State(), nil), "different clusters"},
	} {
		before := names(t, c.dir)
		_, err := Prepare(bytes.NewReader(c.backup), Options{DataDir: c.dir})
		if err == nil || !strings.Contains(err.Error(), c.want) || !slices.Equal(names(t, c.dir), before) {
			t.Errorf("%v became %v: error %v, want %q", before, names(t, c.dir), err, c.want)
		}
	}
}

func TestFilesBelongToTheOwnerOfTheDirectory(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("only root can give files to other users")
	}
	source, credentials, state := securedMaster(t)
	dir := t.TempDir()
	must(t, os.Chown(dir, 4321, 4321))
	_, err := Prepare(bytes.NewReader(save(t, state, Files(source, state, credentials))), Options{DataDir: dir})
	must(t, err)
	for _, name := range []string{pendingDir, planFile, stateFile, JobsDir, "jobs/job-1/chunk"} {
		info, err := os.Stat(filepath.Join(dir, name))
		must(t, err)
		if uid := info.Sys().(*syscall.Stat_t).Uid; uid != 4321 || info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has the owner %d and the mode %v", name, uid, info.Mode())
		}
	}
}

func TestPlanOfNewerRelease(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	must(t, writeFile(dir, planFile, []byte(`{"version": 2, "masters": {}}`)))
	if _, err := ReadPending(dir); err == nil || !strings.Contains(err.Error(), "newer release") {
		t.Errorf("error %v", err)
	}
}
