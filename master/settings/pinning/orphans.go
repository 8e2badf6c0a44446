package pinning

import (
	"cmp"
	"fmt"
	"maps"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/jobconf"
)

// An orphan is a schedule whose owner was removed. It cannot run, but a transfer admits it again, with the defaults of
// that day. No command of fsm.SameDefaultsFormat can change it, so it has passed that format without its pins, both in
// a conversion and in the upgrade to 0.10.0. It gets them when the next upgrade is finished.

// pinOrphans adds the pins of the orphans to a command.
func (p *plan) pinOrphans(c *fsm.FinishUpgrade) {
	raised := raisedAt(p.before)
	for sc := range p.before.Schedules() {
		pinned := p.pinOrphan(sc, raised)
		if pinned == nil {
			continue
		}
		added := maps.Clone(pinned.Spec.Properties)
		maps.DeleteFunc(added, func(key, value string) bool {
			old, had := sc.Spec.Properties[key]
			return had && old == value
		})
		c.Pins.Schedules = append(c.Pins.Schedules, fsm.SchedulePin{Key: sc.Key, Properties: added,
			Catalog: &fsm.PinnedCatalog{Fixed: pinned.Catalog, Admitted: pinned.Admission.Catalog},
			Pause:   pinned.conflict != ""})
		if len(pinned.changes) > 0 {
			c.Changes = append(c.Changes, pinned.describe("Schedule %s, whose owner was removed, gets %s."))
		}
		if pinned.conflict != "" {
			c.Changes = append(c.Changes, pinned.describeConflict())
		}
	}
}

// AwaitsPins reports whether a schedule would lose its meaning if it were transferred before the upgrade is finished.
func AwaitsPins(s *fsm.State, master *config.Master, sc *fsm.Schedule) bool {
	return newPlan(s, master, 0).pinOrphan(sc, raisedAt(s)) != nil
}

// pinOrphan returns nil unless a schedule is an orphan that lacks pins. raised is the result of raisedAt.
func (p *plan) pinOrphan(sc *fsm.Schedule, raised raise) *pinnedSchedule {
	s := p.before
	mayLackPins := s.Format() == fsm.SameDefaultsFormat && !s.CreatedWithSameDefaults() && s.OwnerRemoved(sc)
	if !mayLackPins || raised.precedes(sc) {
		return nil
	}
	orphan := *sc
	if orphan.Catalog == nil && jobconf.GetsDefault(sc.Spec.Properties) {
		orphan.Catalog = jobconf.LastCatalog(sc) // as in a transfer, since its owner has no default any more
	}
	pinned := p.pinSchedule(&orphan)
	if len(pinned.changes) == 0 && pinned.conflict == "" {
		return nil
	}
	if raised.isBound {
		pinned.conflict = cmp.Or(pinned.conflict, "the masters no longer know whether it last ran before 0.10.0; if "+
			"it ran later, unset its new properties after its transfer")
	}
	return pinned
}

// raise is when a state has reached fsm.SameDefaultsFormat.
type raise struct {
	at int64
	// isBound is set if the history does not have the raise. It is then either older than the audit trail, which begins
	// at that time, or it was part of a restore.
	isBound bool
}

func raisedAt(s *fsm.State) raise {
	if _, at := s.Conversion(); at != 0 {
		return raise{at: at}
	}
	trail := s.History().Audit(history.AuditFilter{})
	subject := fmt.Sprint("format ", fsm.SameDefaultsFormat)
	for _, entry := range trail {
		if entry.Action == "masters finish-upgrade" && entry.Subject == subject {
			return raise{at: entry.Origin.At}
		}
	}
	// Events outlast the audit trail. They have no format, but the last raise of a state has led to its present one.
	events := s.History().Events(history.EventFilter{Kinds: []history.Kind{history.FormatRaised}, Limit: 1})
	if len(events) > 0 && events[0].At != 0 && s.RestoredFrom() == "" {
		return raise{at: events[0].At}
	}
	if len(trail) == 0 {
		return raise{isBound: true}
	}
	return raise{at: trail[0].Origin.At, isBound: true}
}

// precedes reports whether a schedule was defined or has run after the raise, and so has the meaning that it has now.
func (r raise) precedes(sc *fsm.Schedule) bool {
	last := max(sc.Created, sc.Updated)
	for _, run := range sc.Runs {
		if run.DriverID() != "" {
			last = max(last, run.Started)
		}
	}
	if !r.isBound {
		return last > r.at
	}
	// Before the raise, only a project could have a lasting directory.
	keepsFiles := sc.Output != nil && sc.Spec.Properties[appconf.PythonProjectKey] == ""
	return keepsFiles || last > max(r.at, sc.Restored)
}
