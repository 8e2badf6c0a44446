//go:build realspark

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/reference"
)

// minutesNotebook creates an empty table in the directory of a group, and stays open.
const minutesNotebook = withSession + `import sys, time
spark.createDataFrame([], "minute string, digest string").write.option("path", sys.argv[1]).saveAsTable("minutes")
print("SAVED", flush=True)
time.sleep(3600)
`

// appendMinute adds the time that it runs for, and the digest of its secret.
const appendMinute = withSession + `import hashlib, os, sys
digest = hashlib.sha256(os.environ["PGPASSWORD"].encode()).hexdigest()
spark.sql("INSERT INTO minutes VALUES (?, ?)", [sys.argv[2], digest])
`

const readMinutes = withSession + `import sys
for row in spark.read.parquet(sys.argv[1]).orderBy("minute").collect():
    print("ROW", *row)
`

// chatServer returns the URL of a webhook that the masters reach, and its messages.
func (s *secureCluster) chatServer() (url string, messages <-chan view.Message) {
	s.Helper()
	ln, err := net.Listen("tcp", net.JoinHostPort(s.site.TestIP(), "0"))
	s.must(err)
	received := make(chan view.Message, 100)
	server := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var m view.Message
		if json.NewDecoder(r.Body).Decode(&m) == nil {
			received <- m
		}
	})}
	go func() { _ = server.Serve(ln) }()
	s.Cleanup(func() { _ = server.Close() })
	return "http://" + ln.Addr().String() + "/hook", received
}

// TestNightlyJob: a schedule that needs a secret extends a notebook's table every minute while leaders are killed,
// and a colleague finds each minute once. On a new server, a broken version of its script reports its exception to
// a webhook and to the colleague who runs it, and the repaired version finds the table.
func TestNightlyJob(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	s := onSharedReference(t)
	ana, bob := s.admin.tenantOf(s.site.Ana), s.admin.tenantOf(s.site.Bob)
	release, table := ana.connectRelease(), path.Join(s.site.Shared(), "firesteel/groups", reference.Group, "minutes")
	const python = `eval "$(clusterctl env --connect)"; python3 `
	hook, messages := s.chatServer()
	s.admin.do(0, "webhook", "set", "team-chat", hook)
	password, digest := ana.setSecret("db-password")
	ana.login.Write("notebook.py", minutesNotebook)
	notebook, err := ana.login.Start(release, `eval "$(clusterctl env --connect)"; exec python3 notebook.py `+table)
	s.must(err)
	defer func() { _ = notebook.Signal(syscall.SIGKILL) }()
	s.said(notebook, regexp.MustCompile(`^SAVED$`))

	create := "clusterctl schedule create minutely --replace --cron '* * * * *' --time-zone Europe/Berlin " +
		"--group analytics --connect --secret PGPASSWORD=db-password --notify team-chat " +
		"etl.py --time '{{time}}'"
	ana.login.Write("etl.py", appendMinute)
	ana.mustSh(release, create)
	show := func() (shown view.Schedule) {
		s.must(json.Unmarshal([]byte(s.admin.do(0, "schedule", "show", "-o", "json", "ana/minutely")), &shown))
		return shown
	}
	// The leader dies just before a due time, just after one, and while a script is running.
	first := time.UnixMilli(int64(show().Next[0]))
	offsets := []time.Duration{-50 * time.Millisecond, 5 * time.Millisecond, 1500 * time.Millisecond}
	for i, offset := range offsets {
		time.Sleep(time.Until(first.Add(time.Duration(i)*time.Minute + offset))) // due times are the wall clock's
		s.failover()
	}
	// A run waits for its predecessor, which has to start a server. A pause would make it miss its time.
	s.must(client.Poll(s.ctx, "the start of the last run", func(context.Context) error {
		runs := show().Runs
		if len(runs) < len(offsets) || runs[len(runs)-len(offsets)].Attempts == 0 {
			return fmt.Errorf("the runs are %+v", runs)
		}
		return nil
	}))
	bob.mustSh(release, "clusterctl schedule pause ana/minutely")
	ana.mustSh(release, "while clusterctl schedule show minutely | grep -qE 'PENDING|RUNNING'; do sleep 0.2; done")
	shown := show()
	t.Log(ana.mustSh(release, "clusterctl schedule show minutely"))
	berlin, err := time.LoadLocation("Europe/Berlin")
	s.must(err)
	var want []string
	oldest := time.UnixMilli(int64(shown.Runs[len(shown.Runs)-1].Due))
	for i := range max(len(shown.Runs), len(offsets)) {
		want = append(want, "ROW "+oldest.Add(time.Duration(i)*time.Minute).In(berlin).Format(time.RFC3339)+" "+digest)
	}
	bob.login.Write("read.py", readMinutes)
	got := slices.DeleteFunc(strings.Split(bob.mustSh(release, python+"read.py "+table), "\n"),
		func(line string) bool { return !strings.HasPrefix(line, "ROW ") })
	if !slices.Equal(got, want) {
		t.Errorf("bob finds %q, want %q", got, want)
	}

	ana.mustSh(release, "clusterctl connect stop default\n"+
		"while clusterctl connect list | grep -q '^ana  *default '; do sleep 0.2; done")
	for _, version := range []struct{ script, event, reason string }{
		{strings.Replace(appendMinute, "INTO minutes", "INTO mintues", 1), "failed", "TABLE_OR_VIEW_NOT_FOUND"},
		{appendMinute, "recovered", ""},
	} {
		ana.login.Write("etl.py", version.script)
		out := ana.mustSh(release, "clusterctl schedule update minutely etl.py")
		if !strings.Contains(out, "app: etl") {
			t.Errorf("the update does not show the new script:\n%s", out)
		}
		out, succeeded := bob.sh(release, "clusterctl schedule run --follow ana/minutely")
		logs := bob.mustSh(release, "clusterctl logs --stderr ana/minutely")
		if succeeded != (version.reason == "") || !strings.Contains(out, version.reason) ||
			!strings.Contains(logs, version.reason) {
			t.Errorf("want %q; the run has succeeded: %t\n%s\n%s", version.reason, succeeded, out, logs)
		}
		select {
		case m := <-messages:
			if t.Log(m.Text); m.Event != version.event || !strings.Contains(m.Text, version.reason) {
				t.Errorf("want a message %q with %q, got %+v", version.event, version.reason, m)
			}
		case <-s.ctx.Done():
			t.Fatalf("the webhook has no message %q", version.event)
		}
	}
	s.wantInNoFile(password)
}
