package pinning

import (
	"maps"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
)

var ofConnect = properties{appconf.ConnectClientKey: "default"}

// withOrphan returns a cluster in formerFormat whose schedule has lost its owner.
func withOrphan(t *testing.T) *cluster {
	c := newCluster(t, 9, config.MasterFlags{}, nil)
	c.store(properties{selection: "site"})
	c.putSchedule("file:/job.py", ofConnect, &fsm.FixedCatalog{})
	c.Do(&fsm.RemoveUser{Name: "ana", At: 3}, nil)
	return c
}

// audit applies a command as a request of a client at a time.
func (c *cluster) audit(command fsm.Command, at int64) {
	request := fsm.Request{Origin: &history.Origin{User: "root", At: at}}
	c.Apply(c.State().Index()+1, 1, [][]byte{request.Encode(command)})
}

// displaceAuditTrail fills the audit trail with entries of a time.
func (c *cluster) displaceAuditTrail(at int64) {
	for range 1000 {
		c.audit(&fsm.RecordAction{Action: fsm.ActionSaveSnapshot}, at)
	}
}

func (c *cluster) finish() *fsm.State {
	c.Helper()
	c.Do(Finish(c.State(), &c.master, fsm.NewestFormat(), 100), nil)
	return c.State()
}

func (c *cluster) awaitsPins() bool {
	sc, _ := c.State().Schedule(etl)
	return AwaitsPins(c.State(), &c.master, sc)
}

func TestOrphanKeepsItsMeaningOnEveryPath(t *testing.T) {
	t.Parallel()
	raise := &fsm.RaiseFormat{To: fsm.SameDefaultsFormat}
	restore := func(c *cluster, format int) *fsm.State {
		s, changes := Backup(c.State(), &c.master, Target{Format: format}, 100)
		if !strings.Contains(textsOf(changes), "Schedule ana/etl, whose owner was removed") || s.Format() != format {
			t.Errorf("restore in format %d has format %d and the changes %v", format, s.Format(), changes)
		}
		return s
	}
	finish := func(c *cluster) *fsm.State {
		if !c.awaitsPins() {
			t.Error("a transfer before the upgrade is finished would be accepted")
		}
		s := c.finish()
		if !strings.Contains(textsOf(s.LastUpgrade()), "Schedule ana/etl, whose owner was removed") || c.awaitsPins() {
			t.Errorf("changes = %v, want the schedule, and that it can be transferred", s.LastUpgrade())
		}
		return s
	}
	for name, upgrade := range map[string]func(*cluster) *fsm.State{
		"conversion": func(c *cluster) *fsm.State {
			c.convert()
			return finish(c)
		},
		"upgrade through 0.10.0": func(c *cluster) *fsm.State {
			c.audit(raise, 10)
			return finish(c)
		},
		"upgrade through 0.10.0, long ago": func(c *cluster) *fsm.State {
			c.audit(raise, 10)
			c.displaceAuditTrail(50)
			return finish(c)
		},
		"restore":                   func(c *cluster) *fsm.State { return restore(c, fsm.NewestFormat()) },
		"restore during an upgrade": func(c *cluster) *fsm.State { return restore(c, fsm.LiveFormat) },
		"restore of a backup of 0.10.0": func(c *cluster) *fsm.State {
			c.audit(raise, 10)
			return restore(c, fsm.NewestFormat())
		},
	} {
		c := withOrphan(t)
		s := upgrade(c)
		sc, _ := s.Schedule(etl)
		want := merged(ofConnect, properties{appconf.JobDirKey: "fresh", appconf.PathBaseKey: "server"})
		if catalog := c.nextRun(s).Catalog.Name; !maps.Equal(sc.Spec.Properties, want) || catalog != "site" {
			t.Errorf("%s: properties = %v in catalog %q, want %v in site", name, sc.Spec.Properties, catalog, want)
		}
	}
}

// inNotebookDir has the properties with which a schedule of ofConnect keeps its directory of 0.10.0.
var inNotebookDir = merged(ofConnect, properties{appconf.JobDirKey: "@notebook"})

// A schedule that was defined under the present defaults may keep files between its runs.
func TestLaterOrphanIsNotPinned(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(*cluster){
		"upgraded cluster": func(c *cluster) { c.audit(&fsm.RaiseFormat{To: fsm.SameDefaultsFormat}, 1) },
		"raise that only the events have": func(c *cluster) {
			c.audit(&fsm.RaiseFormat{To: fsm.SameDefaultsFormat}, 1)
			c.displaceAuditTrail(50)
		},
		"raise before the audit trail": func(c *cluster) {
			c.Do(&fsm.RaiseFormat{To: fsm.SameDefaultsFormat}, nil)
			c.displaceAuditTrail(1)
		},
		"new cluster": nil,
	} {
		created := formerFormat
		if prepare == nil {
			created = fsm.SameDefaultsFormat
		}
		c := newCluster(t, created, config.MasterFlags{}, nil)
		if prepare != nil {
			prepare(c)
		}
		c.putSchedule("file:/job.py", ofConnect, &fsm.FixedCatalog{})
		c.Do(&fsm.RemoveUser{Name: "ana", At: 3}, nil)
		awaitedPins := c.awaitsPins()
		sc, _ := c.finish().Schedule(etl)
		if awaitedPins || !maps.Equal(sc.Spec.Properties, inNotebookDir) {
			t.Errorf("%s: properties = %v, awaited pins = %t; want no pin of 0.9.0", name, sc.Spec.Properties,
				awaitedPins)
		}
	}
}

// If the history does not show which defaults a schedule has last run with, nothing runs until someone has decided.
func TestOrphanOfUnknownAgeIsPinnedAndPaused(t *testing.T) {
	t.Parallel()
	c := withOrphan(t)
	c.Do(&fsm.RaiseFormat{To: fsm.SameDefaultsFormat}, nil) // without a time
	c.displaceAuditTrail(50)
	s := c.finish()
	sc, _ := s.Schedule(etl)
	changes := textsOf(s.LastUpgrade())
	if !sc.Paused || sc.Spec.Properties[appconf.JobDirKey] != "fresh" || !strings.Contains(changes, "no longer know") {
		t.Errorf("paused = %t with %v and the changes %q, want a pause, pins and the reason", sc.Paused,
			sc.Spec.Properties, changes)
	}
}

func TestOrphanThatWasTransferredWithoutPinsIsListed(t *testing.T) {
	t.Parallel()
	c := withOrphan(t)
	c.addUser("bob", fsm.RoleSubmitter)
	c.audit(&fsm.RaiseFormat{To: fsm.SameDefaultsFormat}, 10)
	sc, _ := c.State().Schedule(etl)
	c.audit(&fsm.TransferSchedule{Key: etl, Version: sc.Version, Owner: "bob", At: 20,
		Schedule: fsm.NewSchedule{Name: etl.Name, Spec: sc.Spec}}, 20)
	s := c.finish()
	sc, _ = s.Schedule(fsm.ScheduleKey{Owner: "bob", Name: etl.Name})
	changes := textsOf(s.LastUpgrade())
	isListed := strings.Contains(changes, "bob/etl was transferred from user ana")
	if !isListed || !maps.Equal(sc.Spec.Properties, inNotebookDir) {
		t.Errorf("changes = %q with the properties %v, want the transfer and no fresh directory", changes,
			sc.Spec.Properties)
	}
}
