package master

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/storage"
	pb "github.com/firesteel/firesteel/rpc/clusterpb"
)

func (c *changeSite) useCatalog(name string) {
	c.must(c.as(c.ownerToken).UseCatalog(c.Context(), &pb.UseCatalogRequest{Name: name}))
}

// followDefault makes the owner's schedules like those of an upgraded cluster.
func (c *changeSite) followDefault() {
	for sc := range c.fsm.State().Schedules() {
		c.must(nil, c.quorum.Propose(c.Context(), &fsm.PutSchedules{Owner: c.owner, Schedules: []fsm.NewSchedule{
			{Name: sc.Key.Name, Spec: sc.Spec, Admission: sc.Admission, Uploads: sc.Uploads}}}, nil))
	}
}

func (c *changeSite) wantScheduleCatalog(name, want string) {
	c.Helper()
	reply, err := c.schedulesAs(c.ownerToken).ShowSchedule(c.Context(), &pb.ShowScheduleRequest{Name: name})
	c.must(nil, err)
	if got := reply.GetSchedule().GetCatalogSource() + " " + reply.GetSchedule().GetCatalog(); got != want {
		c.Errorf("catalog of %s = %q, want %q", name, got, want)
	}
}

func (c *changeSite) wantOutcome(got, want string) {
	c.Helper()
	if !strings.Contains(got, want) {
		c.Errorf("the run is %s, want %s", got, want)
	}
}

func TestScheduleKeepsTheCatalogOfItsCreation(t *testing.T) {
	t.Parallel()
	c := newChangeSite(t, changeTable[0])
	c.wantDependents(dependents.Record{Kind: dependents.GroupDefault, Name: "etl"}, "")
	catalog := c.catalog()
	catalog.GroupDefault = false
	c.must(c.put(catalog))
	c.wantOutdated("")
	c.useCatalog("")
	c.must(nil, c.setRetries(c.exported(), 1))
	for _, name := range []string{"classic", "connect"} {
		c.wantScheduleCatalog(name, "stored sales")
		c.wantOutcome(c.outcome(c.run(name)), inSales)
	}
}

func TestBackfillAndItsRetriesKeepOneCatalog(t *testing.T) {
	t.Parallel()
	define := func(c *changeSite, key string) {
		c.must(c.schedulesAs(c.ownerToken).PutSchedules(c.Context(), &pb.PutSchedulesRequest{Replace: true,
			Schedules: []*pb.ScheduleDefinition{{Name: "leap", Cron: "0 0 29 2 *", Retries: 1, RetryDelayMs: 1000,
				Driver: c.request(key, "")}}}))
	}
	for name, change := range map[string]func(*changeSite){
		"another default":    func(c *changeSite) { c.useCatalog("") },
		"another definition": func(c *changeSite) { define(c, storage.CatalogProperty) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newChangeSite(t, changeTable[0])
			c.removeSchedules()
			define(c, "spark.shop.mode")
			c.followDefault()
			c.wantScheduleCatalog("leap", "default sales")
			c.wantDependents(dependents.Record{Kind: dependents.GroupDefault, Name: "etl"}, "schedule")
			c.must(c.schedulesAs(c.ownerToken).RunSchedule(c.Context(),
				&pb.RunScheduleRequest{Name: "leap", Date: "2020-01-01..2024-12-31"}))
			change(c)
			for _, step := range []struct{ run, attempt int }{{0, 0}, {0, 1}, {1, 0}, {1, 1}} {
				var attempts []string
				eventually(t, c.Master, "the attempt has begun", func(s *fsm.State) bool {
					sc, _ := s.Schedule(fsm.ScheduleKey{Owner: c.owner, Name: "leap"})
					attempts = sc.Runs[step.run].Attempts
					return len(attempts) > step.attempt
				})
				c.wantOutcome(c.outcome(attempts[step.attempt], nil), inSales)
				c.reportDriver(&pb.DriverReport{RunId: attempts[step.attempt],
					State: pb.DriverState_DRIVER_STATE_FAILED})
			}
			c.wantOutcome(c.outcome(c.run("leap")), "launched with no catalog")
		})
	}
}

func TestSessionSettingDoesNotUnfixTheCatalogOfAJob(t *testing.T) {
	t.Parallel()
	c := newChangeSite(t, changedKind{prepare: (*changeSite).createCatalog,
		settings: map[string]string{"spark.sql.defaultCatalog": "other"}})
	c.wantScheduleCatalog("classic", "settings ")
	c.wantScheduleCatalog("connect", "stored sales")
}

func TestScheduleOfARemovedUserIsTransferredWithItsFiles(t *testing.T) {
	t.Parallel()
	c := newChangeSite(t, changeTable[0])
	transfer := func(token, name, owner string) error {
		_, err := c.schedulesAs(token).TransferSchedule(c.Context(),
			&pb.TransferScheduleRequest{Name: name, Owner: owner})
		return err
	}
	c.mustLaunch(c.run("connect"))
	c.wantErrorWith(transfer(c.admin, "ana/connect", "bob"), "runs that have not completed")
	c.wantErrorWith(transfer(c.ana, "classic", "bob"), "permission denied")
	c.removeUser()
	c.wantErrorWith(transfer(c.admin, "ana/classic", "nobody"), "invalid owner")
	c.wantErrorWith(transfer(c.admin, "ana/classic", "eve"), "permission denied for team catalog sales")
	c.must(nil, transfer(c.admin, "ana/classic", "bob"))
	c.wantErrorWith(transfer(c.admin, "ana/classic", "bob"), "not found")

	c.owner, c.ownerToken = "bob", c.bob
	c.must(nil, c.setRetries(c.exported(), 1)) // this needs the script among bob's own uploads
	id, err := c.run("classic")
	c.wantOutcome(c.outcome(id, err), inSales)
	if d, _ := c.fsm.State().Driver(id); d.Owner != "bob" || d.Uploads.Owner != "bob" {
		t.Errorf("the driver belongs to %q, and its script to %q", d.Owner, d.Uploads.Owner)
	}
}
