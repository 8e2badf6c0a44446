package admission

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/units"
)

// Limiter applies the limits on size and number to the submissions of one master, whichever protocol
// they arrive by.
type Limiter struct {
	settings config.SubmissionLimits
	limits   fsm.Limits
	replica  fsm.Replica
}

// NewLimiter returns a Limiter that checks submissions against a replica's state.
func NewLimiter(settings *config.Master, replica fsm.Replica) *Limiter {
	s := settings.Submissions
	return &Limiter{settings: s, replica: replica,
		limits: fsm.Limits{PendingPerUser: s.PendingPerUser, PendingBytesPerUser: s.PendingBytesPerUser,
			PendingBytes: s.PendingBytes, ServersPerUser: settings.ConnectServers.MaxPerUser}}
}

// Wrap returns a replica whose Propose rejects an fsm.Submission over a limit, with an *fsm.Refusal whose message is
// meant for the submitter. It passes other commands on unchanged.
func (l *Limiter) Wrap(r fsm.Replica) fsm.Replica { return limited{Replica: r, limiter: l} }

type limited struct {
	fsm.Replica
	limiter *Limiter
}

func (r limited) Propose(ctx context.Context, c fsm.Command, result any) error {
	submission, ok := c.(fsm.Submission)
	if !ok {
		return r.Replica.Propose(ctx, c, result)
	}
	l := r.limiter
	if err := checkSize(l.settings, submission); err != nil && !l.replica.State().Repeats(submission) {
		return reject(err)
	}
	demand := l.replica.State().DemandOf(submission)
	err := l.check(ctx, submission)
	if err == nil {
		submission.SetLimits(l.limits)
		err = r.Replica.Propose(ctx, submission, result)
	}
	return l.explain(err, demand)
}

// CheckSize returns an error if a submission, or one of its values, is too large.
func (l *Limiter) CheckSize(c fsm.Submission) error { return checkSize(l.settings, c) }

// check rejects what Apply would refuse, so that it takes no space in the log.
func (l *Limiter) check(ctx context.Context, c fsm.Submission) error {
	if s := l.replica.State(); s.CheckLimits(l.limits, s.DemandOf(c)) == nil {
		return nil
	}
	if err := l.replica.ReadBarrier(ctx); err != nil { // the backlog may have shrunk since this master's state
		return fmt.Errorf("check the limits: %w", err)
	}
	s := l.replica.State()
	if err := s.CheckLimits(l.limits, s.DemandOf(c)); err != nil && !s.Repeats(c) {
		return err
	}
	return nil
}

// explain replaces the reason code of a limit with a sentence. It returns other errors unchanged.
func (l *Limiter) explain(err error, d fsm.Demand) error {
	refusal, ok := errors.AsType[*fsm.Refusal](err)
	if !ok {
		return err
	}
	const advice = "wait until some have started, kill some, or ask an administrator to raise"
	switch refusal.Message {
	case fsm.RefusalPendingPerUser:
		return backlogFull(fmt.Errorf("too many pending submissions: user %q has reached the limit of %s pending "+
			"drivers and applications; %s %s", d.User, units.Count(l.limits.PendingPerUser), advice,
			config.KeyMaxPendingPerUser))
	case fsm.RefusalPendingBytesPerUser:
		return backlogFull(fmt.Errorf("too many pending submissions: the pending drivers and applications of user %q "+
			"would exceed %s; %s %s", d.User, units.Bytes(l.limits.PendingBytesPerUser), advice,
			config.KeyMaxPendingSizePerUser))
	case fsm.RefusalPendingBytes:
		return backlogFull(fmt.Errorf("too many pending submissions: the pending drivers and applications of all "+
			"users would exceed %s; %s %s", units.Bytes(l.limits.PendingBytes), advice, config.KeyMaxPendingSize))
	case fsm.RefusalServersPerUser:
		has := "reached the limit"
		if names := l.replica.State().ServersBeside(d.Server); len(names) >= l.limits.ServersPerUser {
			has = strings.Join(names, ", ")
		}
		return reject(fmt.Errorf("too many Spark Connect servers: user %q has %s, and "+
			"spark.firesteel.connect.maxServersPerUser is %d; use one of them, or stop one with "+
			"clusterctl connect stop", d.Server.User, has, l.limits.ServersPerUser))
	}
	return err
}

// backlogError is the refusal of a valid submission that a limit on pending work does not admit now.
type backlogError struct{ error }

func (e backlogError) Unwrap() error { return e.error }

func backlogFull(err error) error { return backlogError{reject(err)} }

// IsBacklogFull reports whether a submission was rejected by a limit on pending work.
func IsBacklogFull(err error) bool { return errors.As(err, new(backlogError)) }
