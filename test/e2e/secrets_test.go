//go:build realspark

package e2e

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// printDigests prints the SHA-256 of PGPASSWORD in the driver and in a task, and the processes of its host that
// have the value in their command line.
const printDigests = `import glob, hashlib, os
from pyspark import SparkContext
def digest(_):
    return hashlib.sha256(os.environ["PGPASSWORD"].encode()).hexdigest()
def shows(path):
    try:
        return os.environb[b"PGPASSWORD"] in open(path, "rb").read()
    except OSError:
        return False
task = SparkContext().range(1, numSlices=1).map(digest).first()
print("DIGESTS", digest(0), task, [path for path in glob.glob("/proc/*/cmdline") if shows(path)])
`

// queryDigest prints the SHA-256 of PGPASSWORD in the JVM of a Spark Connect server, which folds the constant.
const queryDigest = `from pyspark.sql import SparkSession
spark = SparkSession.builder.config("spark.firesteel.secret.PGPASSWORD", "` + reference.Group + `/db").getOrCreate()
print(spark.sql("SELECT sha2(reflect('java.lang.System', 'getenv', 'PGPASSWORD'), 256)").first()[0])
`

// setSecret gives a secret a random value. It returns that, and its SHA-256, which programs can print.
func (u *tenant) setSecret(reference string) (value, digest string) {
	u.Helper()
	value = rand.Text()
	path := filepath.Join(u.home, "secret-value")
	u.must(os.WriteFile(path, []byte(value+"\r\n"), 0o644))
	dir := u.home
	if u.login != nil {
		dir = "$HOME"
	}
	u.mustSh(suite.releases[0], fmt.Sprintf(`clusterctl secrets set %s <"%s/secret-value"`, reference, dir))
	u.must(os.Remove(path))
	return value, fmt.Sprintf("%x", sha256.Sum256([]byte(value)))
}

// wantInNoFile fails if a file of the deployment has one of the values. That includes the masters' data
// directories, the daemons' logs, work directories and event logs.
func (f *fixture) wantInNoFile(values ...string) {
	f.Helper()
	raftLogs := 0
	f.must(filepath.WalkDir(f.Cluster.Run.Dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return nil // processes remove their files meanwhile
		}
		content, _ := os.ReadFile(path)
		if e.Name() == "raft.db" && len(content) > 0 {
			raftLogs++
		}
		for _, value := range values {
			if bytes.Contains(content, []byte(value)) {
				f.Errorf("%s has the value of a secret", path)
			}
		}
		return nil
	}))
	if raftLogs < len(f.Masters) {
		f.Errorf("only %d Raft logs were searched", raftLogs)
	}
}

// TestSecrets gives secrets to tasks, a driver, its executor and a Spark Connect server.
func TestSecrets(t *testing.T) {
	s, r := onReference(t, 2), suite.releases[0]
	ana, bob := s.admin.tenantOf(s.site.Ana), s.admin.tenantOf(s.site.Bob)
	own, ownDigest := ana.setSecret("db")
	shared, sharedDigest := ana.setSecret(reference.Group + "/db")
	want := func(out, text string) {
		t.Helper()
		if !strings.Contains(out, text) || strings.Contains(out, own) || strings.Contains(out, shared) {
			t.Errorf("want %q and no value in:\n%s", text, out)
		}
	}

	const task = ` -- sh -c 'printf %s "$PGPASSWORD" | sha256sum'`
	want(ana.mustSh(r, "clusterctl run --secret PGPASSWORD=db"+task), ownDigest)
	want(bob.mustSh(r, "clusterctl run --secret PGPASSWORD=db"+task+" || true"), "secret not found: db")
	want(bob.mustSh(r, `id=$(clusterctl run --detach --secret PGPASSWORD=`+reference.Group+"/db"+task+`)
		clusterctl wait "$id"; clusterctl run logs "$id"`), sharedDigest)

	id := ana.failing(r, "job.py", []byte(printDigests), "--wait --secret PGPASSWORD=db", "")
	out := ana.mustSh(r, "id="+id+"; clusterctl driver show $id; clusterctl logs --type stdout $id; "+
		"clusterctl logs --type stderr $id")
	want(out, "DIGESTS "+ownDigest+" "+ownDigest+" []")
	want(out, "set from secrets (PGPASSWORD)")
	_, page := ana.get(s.Masters[0].Web() + "/driver/?driverId=" + id)
	want(page, id)

	if bob.login != nil {
		client, err := spark.FindConnectClient()
		s.must(err)
		bob.login.Write("query.py", queryDigest)
		want(bob.mustSh(client.Server, `eval "$(clusterctl env --connect)"; python3 query.py
			clusterctl connect stop default`), sharedDigest)
	}
	s.wantInNoFile(own, shared)
}
