//go:build realspark

package tutorial

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const usersPage = "docs/operations/users.md"

// whoami runs clusterctl whoami with a token. It returns "" if the token is rejected.
func (r *reader) whoami(token string) string {
	r.Helper()
	out, err := r.admin.Try(r.Context(), "FIRESTEEL_TOKEN="+token+" clusterctl whoami")
	if err != nil {
		r.expect(err.Error(), `token (was revoked|not found)`)
	}
	return out
}

func (r *team) manageTokens() {
	commands := r.block(usersPage, "tokens create").Text
	var old [2]struct{ ID, Token string }
	for i := range old { // one to rotate and one to revoke
		created := r.admin.Output("clusterctl -o json tokens create --role viewer --user dashboard")
		scope.Must(r, json.Unmarshal([]byte(created), &old[i]))
		r.expect(r.whoami(old[i].Token), `^dashboard, viewer`)
		commands = strings.Replace(commands, " ID", " "+old[i].ID, 1)
	}
	out := r.runWithInput(r.admin.Host.AddAccount("deputy"), commands, r.adminToken+"\n",
		`worker .* 0 of 20 +valid`, `administrator\n$`)
	alice, rotated := r.find(out, `(fs-user-[-\w]+)`), r.find(out, `(?s).*(fs-\w+-[-\w]+)`)
	r.expect(r.whoami(alice), `^alice, submitter`)
	r.expect(r.whoami(rotated), `^dashboard, viewer`)
	r.expect(r.whoami(old[0].Token)+r.whoami(old[1].Token), `^$`)
	r.stopServers(alice)
}

// linkUser configures SSO on the masters, and links Ana. Nobody logs in, so no provider is needed.
func (r *team) linkUser() {
	settings := "spark.firesteel.ui.oidc.issuer https://id.example/realms/company\n" +
		"spark.firesteel.ui.oidc.clientId firesteel\nspark.firesteel.ui.oidc.roles viewer=*\n"
	for _, host := range masters {
		r.runWithInput(r.root(host), "cat >>/etc/firesteel/spark-defaults.conf\nsystemctl restart firesteel-master",
			settings)
	}
	r.awaitCluster(2)
	var links []string
	for command := range strings.Lines(r.block(usersPage, "users link").Text) {
		r.run(r.admin, command)
		ana := r.admin.Output("clusterctl -o json users show ana")
		links = append(links, r.find(ana, `"link": "(.*)"`)+":"+r.find(ana, `"subject": "(.*)"`))
	}
	if want := []string{"administrator:248289761001", "administrator:", "unlinked:"}; !slices.Equal(links, want) {
		r.Errorf("Ana's links were %q, want %q", links, want)
	}
}

// changeUser runs the commands one by one, to check each effect. The last command removes Ana.
func (r *team) changeUser() {
	token := r.find(r.logins["ana"], userToken)
	for command := range strings.Lines(r.block(usersPage, "users rotate").Text) {
		out := r.run(r.admin, command)
		switch strings.Fields(command)[2] {
		case "list", "show":
			r.expect(out, `(?s)ana.*submitter.*analytics`)
		case "update":
			r.expect(r.whoami(token), `^ana, operator, groups analytics, oncall$`)
		case "rotate":
			r.expect(r.whoami(token), `^$`)
			token = r.find(out, userToken)
			r.expect(r.whoami(token), `^ana, operator`)
		case "remove":
			r.expect(r.whoami(token), `^$`)
			// The name can be added again only after the killed drivers have exited.
			query(r.reader, "users show ana", func(u view.User) bool {
				return u.Name == "ana" && len(u.Apps)+len(u.Drivers) == 0
			})
		default:
			r.Errorf("no check for %s", command)
		}
	}
}

// addUsers runs the blocks that add a user. Two of them add Ana.
func (r *team) addUsers() {
	add := func(page, name string) {
		r.Helper()
		out := r.addWhenFree(r.block(page, "users add "+name).Text)
		r.expect(r.whoami(r.find(out, userToken)), `^`+name+`, submitter, groups analytics$`)
	}
	add(usersPage, "ana")
	r.run(r.admin, "clusterctl users remove ana --kill\nclusterctl queues disable\nclusterctl -o json queues list",
		`"enabled": false`)
	add("README.md", "ana")
	r.run(r.admin, "clusterctl queues enable\nclusterctl -o json queues list", `"enabled": true`)
	add("docs/user-guide/airflow.md", "airflow")
	r.run(r.admin, "clusterctl tokens list", `airflow +submitter +- `) // no expiry
}

// addWhenFree runs a block that adds a user, and returns its output. A removed user's spare server
// holds the name until it has exited, and users show does not list spares.
func (r *team) addWhenFree(commands string) string {
	r.Helper()
	ctx, cancel := context.WithTimeout(r.Context(), patience)
	defer cancel()
	for {
		out, err := r.admin.Try(r.Context(), commands)
		if err == nil {
			return out
		}
		if !strings.Contains(err.Error(), "still has applications or drivers") || !delay.For(ctx, time.Second) {
			r.Fatalf("%s: %v", commands, err)
		}
	}
}
