//go:build realspark

package compat

import (
	"context"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/chaos/gray"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/released"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// sendAndDelete is a script whose clean-up takes the files of whoever shares its directory.
const sendAndDelete = `import glob, os
open("part.csv", "w").write("1\n")
print("SENT", *sorted(glob.glob("*.csv")))
for scratch in glob.glob("*.csv"):
    os.remove(scratch)
`

const neverDue = " --cron '0 0 29 2 *' "

// startReference starts the reference deployment with a release, and with the newest Spark of the test.
func startReference(t *testing.T, v version) *projectSite {
	t.Helper()
	releases, err := spark.Chosen()
	scope.Must(t, err)
	r := releases[len(releases)-1]
	site := reference.Start(t, reference.Config{Releases: []spark.Release{r}, Clusterd: v.clusterd,
		Clusterctl: v.clusterctl, Source: released.Source(t, v.name)})
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	t.Cleanup(cancel)
	return &projectSite{Site: gray.On(t, site), t: t, ctx: ctx, spark: r}
}

// expectMatch runs a script that must succeed, and returns the last group of a pattern in its output.
func (s *projectSite) expectMatch(a *reference.Account, script, pattern string) string {
	s.t.Helper()
	out, err := a.Try(s.ctx, "{ "+script+"\n} 2>&1")
	match := regexp.MustCompile(pattern).FindStringSubmatch(out)
	if err != nil || match == nil {
		s.t.Fatalf("%s: %v; want %s in:\n%s", script, err, pattern, out)
	}
	return match[len(match)-1]
}

// A cluster of 0.9.0 has a submitter with only a token, the schedule of a removed user, and a --connect job. The dry
// run names each step, and its commands are all that the operator needs.
func TestDryRunNamesEveryStep(t *testing.T) {
	old, current := versions(t, releaseWith(formatOfFormerDefaults))
	s := startReference(t, old)
	token := s.expectMatch(s.Admin, "clusterctl tokens create --role submitter --user alice", `fs-user-\S+`)
	alice := s.Admin.Host.AddAccount("alice")
	alice.Output("echo " + token + " | clusterctl login --address " + strings.Join(s.MasterNames, ","))
	for _, a := range []*reference.Account{alice, s.Ana.Account, s.Bob.Account} {
		a.Write("send.py", sendAndDelete)
		a.Output("echo 1 >sales.csv; clusterctl storage cp sales.csv storage:~/default/")
	}
	alice.Output("clusterctl schedule create report --connect" + neverDue + "send.py")
	s.Ana.Output("clusterctl schedule create export --connect" + neverDue + "send.py")
	s.expectMatch(s.Bob.Account, "clusterctl submit --connect send.py", "SENT part.csv\n")
	s.Admin.Output("clusterctl users remove ana --kill --yes")

	s.Install("clusterd", current.clusterd)
	s.Install("clusterctl", current.clusterctl)
	s.restartAllMasters()
	s.restartWorkers()
	const dryRun = "clusterctl masters finish-upgrade --dry-run"
	s.expectMatch(s.Admin, "clusterctl status", "cannot be finished yet: .*"+dryRun)
	s.expectMatch(s.Admin, "clusterctl doctor --no-canary || true", "(?s)cannot be finished yet.*"+dryRun)
	s.expectMatch(s.Admin, "! clusterctl masters finish-upgrade", "clusterctl users add alice")
	s.expectMatch(s.Admin, "! clusterctl schedule transfer ana/export bob", "finish-upgrade first")
	plan := s.expectMatch(s.Admin, "! "+dryRun, "(?s).*")
	t.Log(plan)
	remedy := func(text string) string {
		t.Helper()
		match := regexp.MustCompile(text + ".* Run: (.*)").FindStringSubmatch(plan)
		if match == nil {
			t.Fatalf("the dry run has no line with %s:\n%s", text, plan)
		}
		return match[1]
	}
	s.expectMatch(s.Admin, remedy("User bob has submitted --connect jobs"), "send.py")
	s.expectMatch(alice, remedy("Schedule alice/report now has"), "pathBase.*server")
	remedy("Schedule ana/export, whose owner was removed, gets")

	choice := s.expectMatch(s.Admin, "! "+dryRun, `Schedule alice/report has Spark's files .*? runs (.*?=job)\.`)
	alice.Output(choice)

	chown := s.expectMatch(s.Admin, remedy("Submitter alice is not a managed user"), `Run: (chown -R \S+ \S+/alice)`)
	plan = s.expectMatch(s.Admin, dryRun, "(?s).*can be finished.*")
	if listed := remedy("Directory .*/alice belongs to another account"); listed != chown {
		t.Errorf("remedy = %s, want %s", listed, chown)
	}
	s.expectMatch(alice, "! clusterctl storage cp sales.csv storage:~/default/more.csv", regexp.QuoteMeta(chown))
	s.expectMatch(alice, "! clusterctl submit --job-dir etl send.py", regexp.QuoteMeta(chown))
	s.RunAsRoot(s.Host("w2"), chown)
	s.expectMatch(s.Admin, dryRun+" >plan; ! grep chown plan; clusterctl status", "can be finished")
	s.expectMatch(s.Admin, "clusterctl masters finish-upgrade", "(?s)Schedule alice/report.*Schedule ana/export")

	s.Admin.Output("clusterctl schedule transfer ana/export bob")
	for range 2 {
		s.expectMatch(s.Bob.Account, "clusterctl submit --connect send.py", "SENT part.csv\n")
		s.expectMatch(alice, "clusterctl schedule run report --follow", "SENT part.csv\n")
		s.expectMatch(s.Bob.Account, "clusterctl schedule run export --follow", "SENT part.csv\n")
	}
	for _, a := range []*reference.Account{alice, s.Bob.Account} {
		s.expectMatch(a, "clusterctl storage cp storage:~/default/sales.csv kept.csv >&2; cat kept.csv", "(?m)^1$")
	}
}
