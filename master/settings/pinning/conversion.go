package pinning

import (
	"context"
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

// step is a command of a conversion.
type step struct {
	command fsm.Command
	change  fsm.UpgradeChange
}

// conversion is the plan for a state in formerFormat.
type conversion struct {
	*plan
	steps  []step
	paused []fsm.ScheduleKey // the schedules whose tables no pin can keep
}

// add adds a command, and reports whether the state accepts it. A refusal would stop every leader before an operator
// could correct the record, so such a command is replaced by a change that reports it.
func (p *conversion) add(c fsm.Command, change fsm.UpgradeChange) (accepted bool) {
	if refusal := p.after.CheckCommand(c); refusal != nil {
		change.Text = fmt.Sprintf("This change was rejected with %q, so make it yourself: %s", refusal, change.Text)
		change.OfDefault = true
		p.note(change)
		return false
	}
	p.steps = append(p.steps, step{command: c, change: change})
	p.after = p.after.Assume(c)
	return true
}

// note adds a change that needs no pin.
func (p *conversion) note(change fsm.UpgradeChange) {
	p.add(&fsm.RecordReply{Attempt: *fsm.ConversionAttempt(change, p.at)}, change)
}

// planConversion returns the plan for a state in formerFormat. origin is the first change, which says where the data
// comes from.
func planConversion(s *fsm.State, master *config.Master, origin fsm.UpgradeChange, at int64) *conversion {
	p := &conversion{plan: newPlan(s, master, at)}
	if earlier, _ := s.Conversion(); len(earlier) == 0 {
		p.note(origin)
	}
	p.pinCatalogs()
	p.pinChoices()
	p.pinSchedules()
	p.pinLinks()
	p.noteSiteTables()
	return p
}

// Leader commits the commands of a conversion.
type Leader struct {
	State func() *fsm.State
	// Commit returns when State has the effect of a command. attempt may be nil.
	Commit func(ctx context.Context, c fsm.Command, attempt *fsm.Attempt) error
}

// Convert raises a cluster from an earlier format to fsm.SameDefaultsFormat. It can be repeated after an error.
func Convert(ctx context.Context, l Leader, master *config.Master, origin fsm.UpgradeChange, at int64) error {
	if l.State().Format() >= fsm.SameDefaultsFormat {
		return nil
	}
	if err := l.Commit(ctx, &fsm.RaiseFormat{To: formerFormat}, nil); err != nil {
		return err
	}
	p := planConversion(l.State(), master, origin, at)
	for _, s := range p.steps {
		if err := l.Commit(ctx, s.command, fsm.ConversionAttempt(s.change, at)); err != nil {
			return fmt.Errorf("%s not converted: %w", s.change.Subject, err)
		}
	}
	for _, key := range p.paused {
		if err := l.failWaitingRuns(ctx, key, at); err != nil {
			return fmt.Errorf("schedule %s not converted: %w", key, err)
		}
	}
	return l.Commit(ctx, &fsm.RaiseFormat{To: fsm.SameDefaultsFormat}, nil)
}

// failWaitingRuns fails the runs of a paused schedule that would start in spite of the pause, and reach other tables.
func (l Leader) failWaitingRuns(ctx context.Context, key fsm.ScheduleKey, at int64) error {
	for {
		s := l.State()
		rejection := nextRejection(s, key, at)
		if rejection == nil {
			return nil
		}
		if err := l.Commit(ctx, rejection, nil); err != nil {
			return err
		}
	}
}

// nextRejection returns the command that fails one attempt of a waiting run, or nil if none can start.
func nextRejection(s *fsm.State, key fsm.ScheduleKey, at int64) *fsm.AdvanceSchedule {
	sc, _ := s.Schedule(key)
	for _, run := range sc.Runs {
		c := &fsm.AdvanceSchedule{Rejection: "the upgrade could not keep the settings of the schedule", At: at,
			Step: fsm.ScheduleStep{Key: key, Version: sc.Version, Through: sc.Through, LastDue: sc.LastDue,
				Run: run.Number}}
		if run.State == fsm.RunWaiting && s.CheckCommand(c) == nil {
			return c
		}
	}
	return nil
}
