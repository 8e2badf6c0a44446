// Package pinning writes into existing work the values that it gets from the defaults of releases before 0.10.0, so
// that it reaches the same tables, and users keep their logins, when fsm.SameDefaultsFormat ends those defaults.
//
// The leader does this and not the state machine, because the values depend on the site's files. Every pin is an
// ordinary command of the previous format, and changes nothing while the former defaults apply. The pins therefore
// precede the raise of the format: if the leader fails in between, the next attempt continues, and a rollback is still
// possible. A backup in an earlier format is pinned before it is restored.
package pinning

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/jobconf"
)

// formerFormat is the last state format with the former defaults.
const formerFormat = fsm.SameDefaultsFormat - 1

// pin is a change of one record.
type pin struct {
	command fsm.Command
	note    string // for the operator
}

// conflict is a schedule whose tables no pin can keep.
type conflict struct {
	schedule fsm.ScheduleKey
	reason   string // with the remedy
}

// plan has the pins of a state.
type plan struct {
	site jobconf.Site
	at   int64 // in milliseconds since the epoch

	before *fsm.State
	after  *fsm.State // with the pins so far, and with the new defaults

	pins      []pin
	conflicts []conflict
}

// newPlan returns the plan for a state in formerFormat.
func newPlan(s *fsm.State, master *config.Master, at int64) *plan {
	p := &plan{site: jobconf.SiteOf(s, master), at: at, before: s,
		after: s.Assume(&fsm.RaiseFormat{To: fsm.SameDefaultsFormat})}
	p.pinCatalogs()
	p.pinChoices()
	p.pinSchedules()
	p.pinLinks()
	return p
}

func (p *plan) add(c fsm.Command, format string, args ...any) {
	p.pins = append(p.pins, pin{command: c, note: fmt.Sprintf(format, args...)})
	p.after = p.after.Assume(c)
}

// describeSubmissions returns a note if submitted drivers get other tables. No pin can reach those.
func (p *plan) describeSubmissions() (notes []string) {
	before, after := p.resolve(jobconf.Work{})
	if maps.Equal(before.Tables(), after.Tables()) {
		return nil
	}
	return []string{"Drivers that are submitted from now on use the tables that the masters' spark-defaults.conf " +
		"specifies, like notebooks. To keep them from that, store " + config.KeySparkDefaults + "=false and restart " +
		"the masters."}
}

// Cluster commits the pins of a cluster that still has the former defaults, and returns a sentence for each. It
// commits nothing if the tables of a schedule cannot be kept. After an error, the notes are those of the pins that
// were committed.
func Cluster(ctx context.Context, s *fsm.State, master *config.Master, at int64,
	propose func(ctx context.Context, c fsm.Command, result any) error) (notes []string, err error) {
	if !s.HasFormerDefaults() {
		return nil, nil
	}
	p := newPlan(s, master, at)
	var conflicts []error
	for _, c := range p.conflicts {
		conflicts = append(conflicts, fmt.Errorf("schedule %s cannot keep its settings: %s", c.schedule, c.reason))
	}
	if len(conflicts) > 0 {
		return nil, errors.Join(conflicts...)
	}
	for _, pin := range p.pins {
		if err := propose(ctx, pin.command, nil); err != nil {
			return notes, fmt.Errorf("existing work not upgraded, repeat the command: %w", err)
		}
		notes = append(notes, pin.note)
	}
	return append(notes, p.describeSubmissions()...), nil
}

// Backup returns the state of a backup with its pins, and a sentence for each. A restore must not fail, so it pauses
// the schedules whose tables cannot be kept.
func Backup(s *fsm.State, master *config.Master, at int64) (pinned *fsm.State, notes []string) {
	if !s.HasFormerDefaults() {
		return s, nil
	}
	hadCertificates := len(slices.Collect(s.Tokens())) > 0
	master = master.OfBackup(s.Settings().Values, hadCertificates)
	p := newPlan(s.Assume(&fsm.RaiseFormat{To: formerFormat}), master, at)
	for _, c := range p.conflicts {
		p.add(&fsm.PauseSchedule{Key: c.schedule, Paused: true, At: at},
			"Schedule %s is paused, because it cannot keep its settings: %s.", c.schedule, c.reason)
	}
	for _, pin := range p.pins {
		notes = append(notes, pin.note)
	}
	return p.after, notes
}
