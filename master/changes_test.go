package master

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/view"
	pb "github.com/firesteel/firesteel/rpc/clusterpb"
)

// independentKinds are the kinds of records that no later run, launch or session relies on.
var independentKinds = []string{"worker", "application", "executor of application", "driver", "completed application",
	"completed driver", "request", "idempotency key", "piece of a restore", "key of a submission", "usage record",
	"event", "audit entry", "failover", "message of webhook", "revoked certificate", "logouts of user"}

// changeNames are the rows of each kind in changeTable.
var changeNames = []string{"removed", "re-created", "updated", "updated twice at once", "loses its user"}

// changedKind is one way in which work relies on a kind of record.
type changedKind struct {
	kind     string // as in fsm.RecordKinds; queues are in the state's header, and uploads are files
	variant  string
	record   dependents.Record
	listed   string            // the kinds of the dependents; "" for all work
	settings map[string]string // of all work
	prepare  func(*changeSite)
	rows     [5]changeRow
	// followsDefault gives the schedules no catalog of their own.
	followsDefault bool
}

// changeRow is a change, and a part of the outcome that each kind of work then has; see changeSite.outcome.
type changeRow struct {
	change func(*changeSite)
	all    string
	// These override all: for the runs of both schedules, the relaunch of a supervised driver, and a new server.
	run, relaunch, session string
	outdated               string // what the running driver and server are marked with
}

const (
	inSales       = "launched with s3a://lake/sales [" + password + "]"
	anyLaunch     = "launched"
	wasLost       = "no longer available"
	notInSales    = "permission denied for team catalog sales"
	bothSchedules = "schedule schedule"
)

func catalogRows(removed, left changeRow) [5]changeRow {
	removed.change, removed.relaunch, removed.outdated = (*changeSite).removeCatalog, wasLost, "catalog sales"
	left.change, left.relaunch = (*changeSite).leaveGroup, wasLost
	return [5]changeRow{
		removed,
		{change: steps((*changeSite).removeCatalog, (*changeSite).createCatalog), all: inSales,
			outdated: "catalog sales"},
		{change: func(c *changeSite) { c.must(nil, c.rotateKey(c.catalog(), "new")) }, all: "sales [new]",
			outdated: "catalog sales"},
		{change: func(c *changeSite) {
			read := c.catalog()
			c.must(nil, c.rotateKey(read, "first"))
			c.wantErrorWith(c.rotateKey(read, "second"), "changed by another request")
		}, all: "sales [first]", outdated: "catalog sales"},
		left,
	}
}

var changeTable = []changedKind{
	{kind: "team catalog", variant: "default", record: dependents.Record{Kind: dependents.Catalog, Name: "sales"},
		prepare: (*changeSite).createCatalog,
		rows: catalogRows(
			changeRow{run: "team catalog sales was removed", session: "no longer your default, because it was removed"},
			changeRow{run: notInSales, session: "no longer your default, because you are not a member"})},
	{kind: "team catalog", variant: "selected", record: dependents.Record{Kind: dependents.Secret, Name: "etl/key"},
		prepare: (*changeSite).createCatalog, settings: map[string]string{storage.CatalogProperty: "sales"},
		// A new server looks for a directory of that name, and TeamCatalog.java fails without one.
		rows: catalogRows(changeRow{run: "team catalog sales was removed", session: "launched with no catalog"},
			changeRow{all: notInSales})},
	{kind: "team catalog", variant: "followed", record: dependents.Record{Kind: dependents.GroupDefault, Name: "etl"},
		prepare: (*changeSite).createCatalog, followsDefault: true, listed: bothSchedules,
		rows: catalogRows(changeRow{all: "no longer your default, because it was removed"},
			changeRow{all: "no longer your default, because you are not a member"})},
	{kind: "secret", record: dependents.Record{Kind: dependents.Secret, Name: "etl/key"},
		settings: map[string]string{"spark.firesteel.secret.KEY": "etl/key"},
		rows: [5]changeRow{
			{change: (*changeSite).removeKey, all: "secret not found: etl/key", outdated: "secret etl/key"},
			{change: steps((*changeSite).removeKey, setKey("again")), all: "[again]", outdated: "secret etl/key"},
			{change: setKey("new"), all: "[new]", outdated: "secret etl/key"},
			{change: atOnce(setKey("new-1"), setKey("new-2")), all: "[new-", outdated: "secret etl/key"},
			{change: (*changeSite).leaveGroup, all: "not a member of its group"},
		}},
	{kind: "queue", record: dependents.Record{Kind: dependents.Queue, Name: "etl"},
		prepare: withQueue("groups: [etl]"), settings: map[string]string{"spark.firesteel.queue": "etl"},
		rows: [5]changeRow{
			{change: withQueue(""), all: `"etl"; available queues`, relaunch: "in queue default"},
			{change: steps(withQueue(""), withQueue("groups: [etl]")), all: "in queue etl", relaunch: anyLaunch},
			{change: withQueue("weight: 2"), all: "in queue etl"},
			{change: atOnce(withQueue("weight: 2"), withQueue("weight: 3")), all: "in queue etl"},
			{change: (*changeSite).leaveGroup, all: "cannot submit to queue etl", relaunch: anyLaunch},
		}},
	{kind: "user", record: dependents.Record{Kind: dependents.User, Name: "ana"},
		prepare: (*changeSite).createCatalog,
		rows: [5]changeRow{
			{change: (*changeSite).removeUser, run: "removed user", relaunch: wasLost, session: "token"},
			{change: func(c *changeSite) {
				c.removeUser()
				_, err := c.users.AddUser(c.Context(), &pb.AddUserRequest{Name: "ana", Role: "submitter"})
				c.wantErrorWith(err, "still has applications") // a new holder of the name would inherit the work
			}, run: "removed user", relaunch: wasLost, session: "token"},
			{change: updateUser(&pb.UpdateUserRequest{Role: "viewer"}), run: "now has the role viewer",
				relaunch: inSales, session: "permission denied"},
			{change: func(c *changeSite) {
				atOnce(updateUser(&pb.UpdateUserRequest{AddGroups: []string{"a"}}),
					updateUser(&pb.UpdateUserRequest{AddGroups: []string{"b"}}))(c)
				if u, _ := c.fsm.State().User("ana"); !slices.Equal(u.Groups(), []string{"a", "b", "etl"}) {
					c.Errorf("groups = %q, want both new ones", u.Groups())
				}
			}, all: inSales},
			{change: (*changeSite).leaveGroup, run: notInSales, session: "not a member", relaunch: wasLost},
		}},
	{kind: "token", record: dependents.Record{Kind: dependents.Token}, listed: bothSchedules,
		prepare: (*changeSite).newRobotToken,
		rows: [5]changeRow{
			{change: (*changeSite).revokeToken, run: "has no valid token", relaunch: anyLaunch, session: "revoked"},
			{change: steps((*changeSite).revokeToken, (*changeSite).newRobotToken), all: anyLaunch},
			{change: (*changeSite).newRobotToken, all: anyLaunch},
			{change: steps((*changeSite).newRobotToken, (*changeSite).newRobotToken), all: anyLaunch},
			{change: func(c *changeSite) {
				c.revokeToken()
				c.ownerToken = c.token("robot", fsm.RoleViewer)
			}, run: "has no valid token", relaunch: anyLaunch, session: "permission denied"},
		}},
	{kind: "webhook", record: dependents.Record{Kind: dependents.Webhook, Name: "chat"}, listed: bothSchedules,
		rows: [5]changeRow{
			{change: (*changeSite).tryToRemoveWebhook, all: anyLaunch},
			{change: steps((*changeSite).tryToRemoveWebhook, setWebhook(""), wantWebhook("slack")), all: anyLaunch},
			{change: steps(setWebhook("teams"), wantWebhook("teams")), all: anyLaunch},
			{change: steps(atOnce(setWebhook("teams"), setWebhook("")), wantWebhook("teams")), all: anyLaunch},
			{change: steps((*changeSite).removeUser, wantWebhook("slack")), run: "removed user", relaunch: anyLaunch,
				session: "token"},
		}},
	// An upload changes only through the schedules that retain it. Every outcome checks that the script is retained.
	{kind: "schedule", variant: "with its upload", record: dependents.Record{Kind: dependents.User, Name: "ana"},
		rows: [5]changeRow{
			{change: (*changeSite).removeSchedules, all: anyLaunch, run: "not found"},
			{change: steps((*changeSite).removeSchedules, (*changeSite).createSchedules), all: anyLaunch},
			{change: func(c *changeSite) { c.must(nil, c.setRetries(c.exported(), 1)) }, all: anyLaunch},
			{change: func(c *changeSite) {
				read := c.exported()
				errs := make([]error, 2)
				atOnce(func(c *changeSite) { errs[0] = c.setRetries(read, 1) },
					func(c *changeSite) { errs[1] = c.setRetries(read, 2) })(c)
				sc, _ := c.fsm.State().Schedule(fsm.ScheduleKey{Owner: "ana", Name: "classic"})
				c.must(nil, errs[sc.Spec.Retries-1])
				c.wantErrorWith(errs[2-sc.Spec.Retries], "changed by another request")
			}, all: anyLaunch},
			{change: (*changeSite).removeUser, run: "removed user", relaunch: anyLaunch, session: "token"},
		}},
}

func steps(all ...func(*changeSite)) func(*changeSite) {
	return func(c *changeSite) {
		for _, step := range all {
			step(c)
		}
	}
}

func atOnce(first, second func(*changeSite)) func(*changeSite) {
	return func(c *changeSite) {
		var other sync.WaitGroup
		other.Go(func() { first(c) })
		second(c)
		other.Wait()
	}
}

func TestEveryKindOfRecordIsInTheChangeTable(t *testing.T) {
	for _, kind := range fsm.RecordKinds() {
		hasRows := slices.ContainsFunc(changeTable, func(k changedKind) bool { return k.kind == kind })
		if hasRows == slices.Contains(independentKinds, kind) {
			t.Errorf("the record kind %q needs either rows in changeTable, or an entry in independentKinds", kind)
		}
	}
	for _, kind := range dependents.Kinds {
		if !slices.ContainsFunc(changeTable, func(k changedKind) bool { return k.record.Kind == kind }) {
			t.Errorf("changeTable lists no dependents of a %s", kind)
		}
	}
}

// TestChangesUnderWork changes each kind of record under two schedules, a supervised driver and a Connect server.
// They are listed beforehand. Afterwards each gets what the change has stored, or fails with the cause.
func TestChangesUnderWork(t *testing.T) {
	t.Parallel()
	for _, k := range changeTable {
		for i, row := range k.rows {
			t.Run(strings.TrimSpace(k.kind+" "+k.variant)+"/"+changeNames[i], func(t *testing.T) {
				t.Parallel()
				c := newChangeSite(t, k)
				c.wantDependents(k.record, cmp.Or(k.listed, bothSchedules+" driver server"))
				row.change(c)
				c.wantOutdated(row.outdated)
				for _, work := range []struct{ name, got, want string }{
					{"a classic run", c.outcome(c.run("classic")), row.run},
					{"a Connect run", c.outcome(c.run("connect")), row.run},
					{"a relaunch", c.outcome(c.relaunch(), nil), row.relaunch},
					{"a new server", c.outcome(c.startServer("next")), row.session},
				} {
					if want := cmp.Or(work.want, row.all); want == "" || !strings.Contains(work.got, want) {
						t.Errorf("%s: %s; want %q", work.name, work.got, want)
					}
				}
			})
		}
	}
}

func TestWithdrawnDefaultMustBeChosenAgain(t *testing.T) {
	t.Parallel()
	c := newChangeSite(t, changeTable[0])
	c.followDefault()
	catalog := c.catalog()
	catalog.GroupDefault = false
	c.must(c.put(catalog))
	_, err := c.run("classic")
	c.wantErrorWith(err, "its group no longer has it as the default")
	c.must(c.as(c.ana).UseCatalog(t.Context(), &pb.UseCatalogRequest{Name: "sales"}))
	if got := c.outcome(c.run("classic")); !strings.Contains(got, inSales) {
		t.Errorf("the run is %s, want %s", got, inSales)
	}
}

func TestOnlyMembersListTheDependentsOfASecret(t *testing.T) {
	t.Parallel()
	c := newCatalogCluster(t)
	request := &pb.ListDependentsRequest{Kind: "secret", Name: "etl/key"}
	c.must(pb.NewAdminClient(c.conn(c.bob)).ListDependents(t.Context(), request))
	_, err := pb.NewAdminClient(c.conn(c.eve)).ListDependents(t.Context(), request)
	c.wantErrorWith(err, "permission denied")
}

// A worker repeats its last report after a failover, and counts from the beginning after a reload.
func TestFailedStreamIsOneEvent(t *testing.T) {
	t.Parallel()
	c := newChangeSite(t, changedKind{})
	for i, count := range []int32{1, 1, 0, 1, 2, 2} {
		c.reportDriver(&pb.DriverReport{RunId: c.serverID, State: pb.DriverState_DRIVER_STATE_RUNNING,
			FailedStreams: count, StreamFailure: fmt.Sprint("query ", count), LibrariesChanged: i == 5})
	}
	eventually(t, c.Master, "the server has outdated libraries", func(s *fsm.State) bool {
		d, _ := s.Driver(c.serverID)
		return slices.Equal(dependents.Outdated(s, d), []string{"libraries"})
	})
	for token, want := range map[string][]string{c.ana: {"query 1", "query 2"},
		c.eve: {view.Withheld, view.Withheld}} {
		reply, err := pb.NewAdminClient(c.conn(token)).ListEvents(t.Context(), &pb.ListEventsRequest{})
		c.must(nil, err)
		var got []string
		for _, e := range reply.GetEvents() {
			if e.GetKind() == "STREAM_FAILED" {
				got = append(got, e.GetReason())
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("failed streams = %q, want %q", got, want)
		}
	}
}

func TestMyWorkShowsOwnCatalogs(t *testing.T) {
	t.Parallel()
	c := newCatalogCluster(t)
	c.must(c.put(teamCatalog("sales", "etl")))
	for token, want := range map[string]bool{c.ana: true, c.eve: false} {
		code, page := c.read(http.DefaultClient, c.WebURL()+"/me/", token)
		if got := strings.Contains(page, "s3a://lake/sales"); code != http.StatusOK || got != want {
			t.Errorf("status %d; the catalog is shown: %t, want %t", code, got, want)
		}
	}
}
