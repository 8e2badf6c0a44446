//go:build realspark

package tutorial

import (
	"context"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/testutil/codeblock"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const (
	tutorialPage = "docs/getting-started/tutorial.md"
	salesPath    = "/mnt/shared/firesteel/groups/analytics/catalogs/analytics/warehouse/sales"
	userToken    = `FIRESTEEL_TOKEN=(fs-user-[-\w]+) clusterctl`
	loginCommand = `(?m)^(FIRESTEEL_TOKEN=.*)`
	// activate restores the state of the terminal in which a user has installed the wheel.
	activate = "source ~/venv/bin/activate\n"
)

// learner is the reader of the tutorial.
type learner struct {
	*reader
	ana, bob  *reference.Account
	leader    string            // as the reader has seen it
	remaining []codeblock.Block // the marked blocks that have not run
	samples   []string          // the blocks of output that have not been compared
}

// terminal is a place where the reader types.
type terminal struct {
	account *reference.Account
	state   string // the commands whose effect the shell still has
}

// TestTutorial follows the tutorial, and checks the output that it shows. It repeats the steps that
// a reader may repeat. The reader waits only for what the page says.
func TestTutorial(t *testing.T) {
	t.Parallel()
	r := newLearner(t)
	r.setUpCluster()
	r.addTeam()
	r.scheduleJob()
	r.killLeaderDuringRun()
	r.shows(r.next("report.py", `orders\|\n[-+]+\n\|2026-01-01\| +700\|\n\|\d{4}-\d\d-\d\d\| +1000\|\n\+-`))

	r.run(r.admin, "clusterctl doctor --no-canary", `in effect:.*separate accounts`, `in effect:.*hidden processes`)
	r.run(r.ana, activate+"clusterctl explain ana/default\nclusterctl explain nightly\n"+
		"clusterctl schedule remove nightly", `(?m)^driver-.*FINISHED`)
	r.checkAllRun(func(page string) bool { return page == tutorialPage })
	if len(r.samples) > 0 {
		t.Errorf("the output %q of %s was not compared: update the test", r.samples, tutorialPage)
	}
}

var sampleBlock = regexp.MustCompile("(?s)```text\n(.*?)```")

// newLearner provides the hosts and laptops of "Before you begin", and installs the wheel.
func newLearner(t *testing.T) *learner {
	r := &learner{reader: newReader(t)}
	for _, name := range masters {
		r.site.RemovePySpark(r.site.Host(name))
	}
	r.admin = r.root("m1")
	r.ana = r.site.AddHostWithoutJava("laptop1").AddAccount("ana")
	r.bob = r.site.AddHostWithoutJava("laptop2").AddAccount("bob")
	r.site.InstallWheel(r.ana)
	r.site.InstallWheel(r.bob)
	for _, b := range r.blocks {
		if b.Page == tutorialPage && b.OnReference {
			r.remaining = append(r.remaining, b)
		}
	}
	page, err := os.ReadFile(top + tutorialPage)
	scope.Must(t, err)
	for _, m := range sampleBlock.FindAllStringSubmatch(string(page), -1) {
		r.samples = append(r.samples, m[1])
	}
	return r
}

func (r *learner) setUpCluster() {
	r.next("apt install")
	for _, host := range masters {
		r.provideSpark(host)
	}
	printed := r.next("clusterd setup m1", `warning .*no failure tolerance`)
	r.shows(printed)
	r.repeat("clusterd setup m1", `Nothing to change`, `--join fs-master-`)
	join := r.find(printed, `On m2 and m3, .*\n\n(.*)`)
	for _, host := range masters[1:] {
		r.run(r.root(host), join, `This host is set up`)
	}
	r.shows(r.next("clusterctl status", `(?m)^m1 `, `(?m)^m2 `, `(?m)^m3 `, `(?m)^m\d +leader`, `1 of 3 voters`,
		`Workers +3 alive`))
	r.run(r.root("m3"), join, `Nothing to change`)
}

func (r *learner) addTeam() {
	printed := r.next("users add")
	r.shows(printed)
	logins := regexp.MustCompile(loginCommand).FindAllString(printed, -1)
	if len(logins) != 2 {
		r.Fatalf("want two login commands in:\n%s", printed)
	}
	for i, user := range []*reference.Account{r.ana, r.bob} {
		for range 2 {
			r.run(user, activate+logins[i], user.Name+`, submitter, groups analytics`)
		}
	}
	r.next("catalog create", `created`)
	r.run(r.admin, "! sudo clusterctl users add ana --group analytics", `already exists.*users rotate`)
}

func (r *learner) scheduleJob() {
	r.shows(r.next("notebook.py"))
	r.repeat("notebook.py", `Rows: 1\n`)
	r.run(r.ana, activate+"clusterctl connect list", `ana +default@analytics +READY`)
	r.next("schedule create", `02:30 CES?T`)
	r.repeat("schedule create", `02:30 CES?T`)
}

func (r *learner) killLeaderDuringRun() {
	ctx, cancel := context.WithTimeout(r.Context(), 2*patience)
	defer cancel()
	b := r.take("--follow")
	first := r.terminalsOf(b)[0]
	follow, err := first.account.Start(r.release, first.state+b.Text)
	scope.Must(r, err)
	_, err = follow.WaitFor(ctx, samplePattern(r.samples[0]))
	scope.Must(r, err)
	r.shows(outputOf(follow))

	printed := r.next("grep Leader")
	r.shows(printed)
	r.leader = r.find(printed, `Leader +(m\d);`)
	r.next("systemctl kill")
	if before := outputOf(follow); !follow.Running() || strings.Contains(before, "Saved") {
		r.Fatalf("the run has not waited for the kill:\n%s", before)
	}
	r.next("masters failovers", r.leader+` +m\d `)
	code, err := follow.Wait(ctx)
	scope.Must(r, err)
	if code != 0 {
		r.Errorf("exit code of schedule run = %d, want 0", code)
	}
	r.shows(outputOf(follow))
	r.checkFailoverInsideRun()
	r.awaitCluster(3) // the killed master has rejoined
}

func outputOf(p *proc.Process) string { return p.Tail(p.Mark()) + "\n" }

// checkFailoverInsideRun checks by the cluster's own records that one attempt has spanned the failover.
func (r *learner) checkFailoverInsideRun() {
	r.run(r.ana, activate+"clusterctl schedule show nightly", `SUCCEEDED +1 `)
	runs := query(r.reader, "schedule show ana/nightly", func(s struct{ Runs []view.ScheduleRun }) bool {
		return len(s.Runs) > 0
	}).Runs
	run := runs[len(runs)-1]
	type failover struct {
		From               string
		LastContact, Ready view.Time
	}
	all := query(r.reader, "masters failovers", func(struct{ Failovers []failover }) bool { return true }).Failovers
	if !slices.ContainsFunc(all, func(f failover) bool {
		return f.From == r.leader && run.Started < f.LastContact && f.Ready < run.Ended
	}) {
		r.Errorf("failovers = %+v, want one from %s during the run %+v", all, r.leader, run)
	}
}

// take returns the tutorial's next block, which must contain a text. The caller must run it.
func (r *learner) take(text string) codeblock.Block {
	r.Helper()
	if len(r.remaining) == 0 || !strings.Contains(r.remaining[0].Text, text) {
		r.Fatalf("the next block of %s does not contain %q: update the test", tutorialPage, text)
	}
	b := r.remaining[0]
	r.remaining, r.used[b] = r.remaining[1:], true
	return b
}

// next runs the tutorial's next block. The block must contain a text, and its output must match
// some regular expressions.
func (r *learner) next(text string, want ...string) string {
	r.Helper()
	return r.paste(r.take(text), want...)
}

// repeat is next for a block that has run.
func (r *learner) repeat(text string, want ...string) {
	r.Helper()
	r.paste(r.block(tutorialPage, text), want...)
}

// paste runs a block wherever its bold phrase says.
func (r *learner) paste(b codeblock.Block, want ...string) (out string) {
	r.Helper()
	for _, t := range r.terminalsOf(b) {
		out += r.run(t.account, t.state+b.Text)
	}
	r.expect(out, want...)
	return out
}

var placePhrase = regexp.MustCompile(`\*\*([^*]+),\*\*`)

// terminalsOf returns the places that the last bold phrase before a block specifies.
func (r *learner) terminalsOf(b codeblock.Block) (all []terminal) {
	r.Helper()
	phrases := placePhrase.FindAllStringSubmatch(b.Intro, -1)
	if phrases == nil {
		r.Fatalf("%v: missing phrase **On HOST,**", b)
	}
	switch phrase := phrases[len(phrases)-1][1]; phrase {
	case "On each host":
		for _, host := range masters {
			all = append(all, terminal{account: r.root(host)})
		}
	case "On `m1`":
		all = []terminal{{account: r.root("m1")}}
	case "On the leader's host":
		all = []terminal{{account: r.root(r.leader)}}
	case "On Ana's laptop":
		all = []terminal{{account: r.ana, state: activate}}
	case "In a second terminal on Ana's laptop":
		all = []terminal{{account: r.ana}}
	case "On Bob's laptop":
		all = []terminal{{account: r.bob, state: activate}}
	default:
		r.Fatalf("%v: unknown place %q: update the test", b, phrase)
	}
	return all
}

// shows checks that an output has the lines of the tutorial's next sample.
func (r *learner) shows(out string) {
	r.Helper()
	if len(r.samples) == 0 {
		r.Fatalf("%s shows no further output: update the test", tutorialPage)
	}
	r.expect(out, samplePattern(r.samples[0]).String())
	r.samples = r.samples[1:]
}

var number = regexp.MustCompile(`\d+`)

// samplePattern matches the lines of a sample in their order, with any numbers, and any text for "...".
func samplePattern(sample string) *regexp.Regexp {
	var lines []string
	for line := range strings.SplitSeq(strings.TrimSpace(sample), "\n") {
		if line != "" {
			line = strings.ReplaceAll(regexp.QuoteMeta(line), `\.\.\.`, `.*`)
			lines = append(lines, number.ReplaceAllLiteralString(line, `\d+`))
		}
	}
	return regexp.MustCompile(strings.Join(lines, `(?s:.*)`))
}
