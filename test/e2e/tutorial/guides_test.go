//go:build realspark

package tutorial

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/reference"
)

// team is the reader of the guides, with three masters, two workers and a login host.
type team struct {
	*reader
	accounts   map[string]*reference.Account
	logins     map[string]string // the printed login command by user
	adminToken string
	messages   chan webhookMessage
}

type webhookMessage struct{ Event, Text string }

// TestGuides sets up a cluster whose masters have their own hosts, and gives it the tutorial's
// users, table and schedule. The blocks of the guides then run on it.
func TestGuides(t *testing.T) {
	t.Parallel()
	r := newTeam(t)
	r.installCluster()
	r.addTeam()
	r.addWebhook()
	r.runNightlyJob()
	r.checkFailedRun()

	r.useConnect()
	r.moveApplication()
	r.manageTokens()
	r.runClassicSpark()
	r.linkUser()
	r.changeUser()
	r.addUsers()
	r.checkAllRun(func(page string) bool {
		return page != tutorialPage && page != productionPage && !slices.Contains(manualPages, page)
	})
}

func newTeam(t *testing.T) *team {
	r := &team{reader: newReader(t), accounts: map[string]*reference.Account{}, logins: map[string]string{},
		messages: make(chan webhookMessage, 100)}
	r.site.AddWorkerHost("w1")
	r.site.AddWorkerHost("w2")
	login := r.site.AddHostWithoutJava("login")
	for _, name := range []string{"cluster-admin", "ana", "bob"} {
		r.accounts[name] = login.AddAccount(name)
	}
	r.site.InstallWheel(r.accounts["ana"])
	r.admin = r.accounts["cluster-admin"]
	return r
}

// installCluster uses all three tokens that the first master prints.
func (r *team) installCluster() {
	workers := []string{"w1", "w2"}
	for _, host := range slices.Concat(masters, workers, []string{"login"}) {
		r.run(r.root(host), r.block(tutorialPage, "apt install").Text)
	}
	printed := r.run(r.root("m1"), "clusterd setup m1.example m2.example m3.example --storage "+siteStorage)
	for _, host := range masters[1:] {
		r.run(r.root(host), r.find(printed, `(sudo clusterd setup --join fs-master-[-\w]+@m1\.example.*)`))
	}
	for _, host := range workers {
		r.provideSpark(host)
		r.run(r.root(host), r.find(printed, `(sudo clusterd setup --join fs-worker-[-\w]+@m1\.example.*)`))
	}
	r.adminToken = r.find(printed, `clusterctl login .* (\S+)\n`)
	r.run(r.admin, r.find(printed, `(clusterctl login .*)`)+"\nclusterctl status",
		`(?m)^m1 `, `(?m)^m2 `, `(?m)^m3 `, `(?m)^m\d +leader`, `Workers +2 alive`)
	r.run(r.admin, "clusterctl doctor --no-canary", `in effect:.*separate accounts`, `in effect:.*hidden processes`)
}

func (r *team) addTeam() {
	for _, name := range []string{"ana", "bob"} {
		r.logins[name] = r.find(r.run(r.admin, "clusterctl users add "+name+" --group analytics"), loginCommand)
		r.run(r.accounts[name], r.logins[name], name+`, submitter, groups analytics`)
	}
	r.run(r.admin, strings.TrimPrefix(r.block(tutorialPage, "catalog create").Text, "sudo "))
}

func (r *team) addWebhook() {
	r.run(r.admin, "clusterctl webhook set team-chat "+r.serve(http.HandlerFunc(r.receiveMessage))+
		"\nclusterctl webhook test team-chat")
	r.awaitMessage("test")
}

// runNightlyJob leaves the table with two rows.
func (r *team) runNightlyJob() {
	ana := r.accounts["ana"]
	r.run(ana, activate+r.block(tutorialPage, "notebook.py").Text)
	r.run(ana, r.block(tutorialPage, "schedule create").Text+
		"clusterctl schedule update nightly --notify team-chat\nclusterctl schedule run nightly --follow", `SUCCEEDED`)
}

// checkFailedRun write-protects the table, so that the next run fails.
func (r *team) checkFailedRun() {
	ana := r.accounts["ana"]
	r.run(ana, "clusterctl run -- chmod a-w "+salesPath+"\nclusterctl schedule run nightly")
	r.expect(r.awaitMessage("failed").Text, `ana/nightly`, `permission denied.*`+salesPath)
	r.run(ana, "clusterctl run -- chmod ug+w "+salesPath)
}

func (r *team) receiveMessage(w http.ResponseWriter, request *http.Request) {
	var m webhookMessage
	if err := json.NewDecoder(request.Body).Decode(&m); err != nil || request.Method != http.MethodPost {
		http.Error(w, "want a POST request with JSON", http.StatusBadRequest)
		return
	}
	r.messages <- m
}

// awaitMessage returns the webhook's next message about an event. Earlier messages may be repeated.
func (r *team) awaitMessage(event string) webhookMessage {
	r.Helper()
	for timeout := time.After(2 * patience); ; { // the message follows a whole run
		select {
		case m := <-r.messages:
			r.Logf("webhook: %s", m.Text)
			if m.Event == event {
				return m
			}
		case <-timeout:
			r.Fatalf("the webhook received no %q message", event)
		}
	}
}
