//go:build realspark

package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// privateSetting is the value of a Spark setting of the driver that tryPrivacyTable looks at.
const privateSetting = "setting-of-the-owner"

// get is a shell function that prints the response to a request with the job's token.
const get = `get() { "$PYTHON" -c 'import os, sys, urllib.request as r
header = {"Authorization": "Bearer " + os.environ["TOKEN"]}
sys.stdout.buffer.write(r.urlopen(r.Request(sys.argv[1], headers=header)).read())' "$1"; }
ctl() { FIRESTEEL_TOKEN=$TOKEN "$CTL" "$@"; }
`

// job runs a script as a task of the user, who passes on their own token, and returns its output.
func (u *tenant) job(r spark.Release, script string) string {
	u.Helper()
	out, ok := u.sh(r, "clusterctl run --env TOKEN=$FIRESTEEL_TOKEN --env CLUSTERCTL_ADDRESS=$CLUSTERCTL_ADDRESS "+
		"--env CTL="+filepath.Join(u.Cluster.Run.Dir, "clusterctl")+" --env PYTHON="+r.Python+" -- sh -c "+
		shell.Quote(get+script+"; echo done"))
	if !ok {
		u.Fatalf("%s: %s", script, out)
	}
	return out
}

// tryPrivacyTable tries every "no" of the table in docs/operations/threat-model.md with a job of another user.
// The same job of the owner or an operator finds what it looks for, which shows that it looks in the right place.
func tryPrivacyTable(r spark.Release, owner, other, operator *tenant, driver, app string) {
	owner.Helper()
	program, err := os.ReadFile(owner.path)
	owner.must(err)
	owner.must(os.WriteFile(filepath.Join(owner.Cluster.Run.Dir, "clusterctl"), program, 0o755))
	submit := func(script string) string {
		out, ok := owner.sh(r, script)
		if !ok {
			owner.Fatalf("%s: %s", script, out)
		}
		return strings.TrimSpace(out)
	}
	failed := submit("id=$(clusterctl driver submit --name a --class Main file:///missing/jar-of-the-owner.jar); " +
		"clusterctl driver wait $id >/dev/null 2>&1 || echo $id")
	detached := submit("id=$(clusterctl run --detach --name b -- echo output-of-the-owner 2>/dev/null); " +
		"clusterctl run attach $id >/dev/null 2>&1; echo $id")

	c := owner.Cluster
	web, err := url.Parse(c.Masters[0].Web())
	owner.must(err)
	master, worker, work := "http://"+web.Host, c.Workers[0].Web(), c.WorkDir(c.Workers[0]) // without its login
	for _, row := range []struct {
		name, script, found string
		reader              *tenant
	}{
		{"failure messages", "ctl driver show " + failed + "; ctl events " + failed + "; get " + worker + "/json/",
			"jar-of-the-owner", owner},
		{"logs", "cat " + work + "/" + driver + "/stdout; ctl logs " + driver + "; get '" + worker +
			"/log/?logType=stdout&driverId=" + driver + "'", "whoami " + app, owner},
		{"settings", "cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ " + work + "/" + driver + "/.arguments-* " + work +
			"/" + app + "/0/.arguments-*; get " + master + "/v1/drivers/" + driver, privateSetting, owner},
		{"Spark UI", "get " + master + "/proxy/" + app + "/api/v1/applications/" + app + "/environment", privateSetting,
			owner},
		{"detached jobs", "ctl run logs " + detached + "; grep -rsh of-the-owner " + work,
			"output-of-the-owner", owner},
		{"daemon logs", "get '" + worker + "/log/?self&logType=out&byteLength=1000000'; get '" + master +
			"/log/?self&logType=out&byteLength=1000000'", "launching driver", operator},
	} {
		if out := row.reader.job(r, row.script); !strings.Contains(out, row.found) {
			owner.Errorf("%s: the job of %s does not find %q: %.2000q", row.name, row.reader.account, row.found, out)
		}
		if out := other.job(r, row.script); strings.Contains(out, row.found) {
			owner.Errorf("%s: another user's job finds %q", row.name, row.found)
		}
	}
}

// tryClientUI runs whoami.py in client mode from a shell with clusterctl env. Its UI is closed to another user's
// job, and open through the proxy. It returns the submatches of whoami.
func tryClientUI(r spark.Release, owner, other *tenant, arguments string) []string {
	owner.Helper()
	ports, err := proc.Ports(1)
	owner.must(err)
	dir, err := os.MkdirTemp(owner.Cluster.Run.Dir, "client") // a failed test keeps it, so the driver still stops
	owner.must(err)
	output, stop := filepath.Join(dir, "output"), filepath.Join(dir, "stop")
	done := make(chan struct{})
	go func() {
		defer close(done)
		owner.sh(r, `eval "$(clusterctl env)"; spark-submit --total-executor-cores 1 --conf spark.ui.port=`+
			strconv.Itoa(ports[0])+" --conf spark.team="+privateSetting+" "+arguments+" "+stop+" >"+output+
			" 2>&1 || true; echo exited >>"+output)
	}()
	defer func() { owner.must(os.WriteFile(stop, nil, 0o644)); <-done }()
	out, _ := owner.sh(r, "until grep -qsE '^(whoami app-|exited)' "+output+"; do sleep 0.1; done; cat "+output)
	got := whoami.FindStringSubmatch(out)
	if got == nil {
		owner.Fatalf("Spark %s in client mode: %s", r.Version, out)
	}
	path := "/api/v1/applications/" + got[1] + "/environment"
	if out := other.job(r, fmt.Sprint("get http://127.0.0.1:", ports[0], path)); !strings.Contains(out, "403") ||
		strings.Contains(out, privateSetting) {
		owner.Errorf("Spark %s: another user's job gets from the UI of a client-mode driver: %.500q", r.Version, out)
	}
	code, text := owner.get(owner.Cluster.Masters[0].Web() + "/proxy/" + got[1] + path)
	if code != http.StatusOK || !strings.Contains(text, privateSetting) {
		owner.Errorf("Spark %s: the owner gets from the proxy: %d %.500q", r.Version, code, text)
	}
	return got
}
