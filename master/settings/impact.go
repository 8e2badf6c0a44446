// Package settings finds the work and the workers that a change of the stored settings would stop or redirect.
//
// It has no rules of its own about settings. Each piece of work is resolved by package jobconf and
// prepared by package submission, once with the present settings and once with the changed ones.
// Only what becomes worse is reported, so a change that repairs a mistake needs no confirmation.
package settings

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/scheduler"
)

// Deps is what the package needs of its master.
type Deps struct {
	Settings   config.Master
	Scheduling scheduler.Settings
	// Secured is set if the cluster authenticates its users, and ServesConnect if it has a Spark Connect gateway.
	Secured, ServesConnect bool
	// Examine returns the report of a worker's host.
	Examine func(ctx context.Context, workerID string) (*clusterpb.MachineReport, error)
}

// timeLimit applies to the work and to the workers each. Together they stay below the timeout of clusterctl.
const timeLimit = 5 * time.Second

// Of returns the effects of a valid change, including those that begin when the masters restart. What it cannot check
// in time is an effect too.
func (d Deps) Of(ctx context.Context, s *fsm.State, change *fsm.ChangeSettings) *clusterpb.SettingsImpact {
	var found effects
	next := s.Assume(change)
	d.addWork(ctx, &found, s, next)
	d.addWorkers(ctx, &found, s, next.Settings().Values)
	return &clusterpb.SettingsImpact{Effects: found}
}

// effects groups dependents by what happens to them.
type effects []*clusterpb.SettingsEffect

// add adds a dependent to an effect, unless it has just been added.
func (e *effects) add(d *clusterpb.Dependent, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	i := slices.IndexFunc(*e, func(effect *clusterpb.SettingsEffect) bool { return effect.GetText() == text })
	if i < 0 {
		*e = append(*e, &clusterpb.SettingsEffect{Text: text, Dependents: []*clusterpb.Dependent{d}})
	} else if effect := (*e)[i]; effect.Dependents[len(effect.Dependents)-1] != d {
		effect.Dependents = append(effect.Dependents, d)
	}
}

func (d Deps) addWork(ctx context.Context, found *effects, s, next *fsm.State) {
	ctx, cancel := context.WithTimeout(ctx, timeLimit)
	defer cancel()
	before, after := d.newTrial(s), d.newTrial(next)
	for _, w := range d.workOf(s) {
		if ctx.Err() != nil {
			found.add(w.dependent, "The effect on this work is unknown, because the check has timed out.")
			continue
		}
		old, changed := before.outcomeOf(ctx, w), after.outcomeOf(ctx, w)
		switch {
		case changed.rejection != "" && old.rejection == "":
			found.add(w.dependent, "This work would be rejected: %s", changed.rejection)
			continue
		case changed.unplaced != "" && old.unplaced == "" && old.rejection == "":
			found.add(w.dependent, "This work would fit on no worker: %s", changed.unplaced)
		}
		if moves := movedTables(old, changed); moves != "" {
			found.add(w.dependent, "This work would use other tables or files, and none are copied: %s", moves)
		}
	}
}
