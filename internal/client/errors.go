package client

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/access"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

var (
	// ErrUnavailable means that no master could serve a request. Its outcome is unknown.
	ErrUnavailable = errors.New("no master available")
	// ErrNoLeader means that masters respond, but none of them is the leader.
	ErrNoLeader = errors.New("the cluster has no leader")

	errTimeout = errors.New("timed out; the cluster may have no leader (see clusterctl status)")
	errClosed  = errors.New("the connections to the masters are closed")
)

// notSentError marks an [ErrUnavailable] of a request that no master has received.
type notSentError struct{ error }

func (e notSentError) Unwrap() error { return e.error }

// NotSent reports whether a call of [Client.Invoke] failed before any master received the request, so
// that it certainly had no effect.
func NotSent(err error) bool { return errors.As(err, new(notSentError)) }

// Failure is the reason why one master did not serve a request.
type Failure struct {
	Address string
	Err     error

	unreachable bool // there was no connection
}

func (f *Failure) Error() string { return f.Address + ": " + f.Text() }
func (f *Failure) Unwrap() error { return f.Err }

// Text returns the reason in one line, without the address.
func (f *Failure) Text() string {
	if code := status.Code(f.Err); code == codes.Canceled || code == codes.DeadlineExceeded {
		return errTimeout.Error() // the deadline passed, on the master or here
	}
	return strings.Join(strings.Fields(f.Err.Error()), " ")
}

// hasCause reports whether the master responded with the reason why it cannot serve the request now.
func (f *Failure) hasCause() bool {
	_, notLeader := rpc.NotLeader(f.Err)
	return !f.unreachable && !notLeader && status.Code(f.Err) == codes.Unavailable
}

// tooOld reports whether the master does not have the method.
func (f *Failure) tooOld() bool { return status.Code(f.Err) == codes.Unimplemented }

// needsLogin reports whether the master rejected a plaintext connection. The error then says what to do.
// Released masters report that by the text alone.
func (f *Failure) needsLogin() bool { return strings.HasPrefix(f.Text(), "not logged in") }

// Failures are the failures of one round over the masters.
type Failures []*Failure

func (all Failures) Error() string {
	var texts []string
	for _, f := range all {
		texts = append(texts, f.Error())
	}
	return strings.Join(texts, "; ")
}

// Hopeless reports whether an immediate retry is pointless: every master is unreachable, or too old to
// have the method.
func (all Failures) Hopeless() bool {
	return !slices.ContainsFunc(all, func(f *Failure) bool {
		return !f.unreachable && !f.tooOld()
	})
}

// exhausted returns the masters' error if all that are reachable have responded with ResourceExhausted.
func (all Failures) exhausted() (err error) {
	for _, f := range all {
		if status.Code(f.Err) == codes.ResourceExhausted {
			err = f.Err
		} else if !f.unreachable {
			return nil
		}
	}
	return err
}

// transient reports whether another master, or the same one later, may respond differently.
func (c *Client) transient(err error) bool {
	switch code := status.Code(err); code {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Unimplemented, codes.ResourceExhausted,
		codes.Aborted, codes.Internal, codes.Unknown:
		return !errors.Is(err, errClosed)
	default:
		_, notLeader := rpc.NotLeader(err)
		return notLeader || slices.Contains(c.config.AlsoRetry, code)
	}
}

// Unavailable returns an error with cause [ErrUnavailable] that lists the failures and says what to do.
// waited is the timeout that has passed, or 0. If a master has denied the request, it returns that error instead.
func (c *Client) Unavailable(failed Failures, waited time.Duration) error {
	if i := slices.IndexFunc(failed, (*Failure).needsLogin); i >= 0 {
		return fmt.Errorf("%s (%w at %s)", failed[i].Text(), ErrUnavailable, failed[i].Address)
	}
	denied := func(f *Failure) bool { return status.Code(f.Err) == codes.PermissionDenied }
	if i := slices.IndexFunc(failed, denied); i >= 0 && !c.transient(failed[i].Err) { // that master is available
		return failed[i].Err
	}
	within, advice := "", c.config.Advice
	if waited > 0 {
		within = " within " + waited.String()
	}
	anyTooOld := slices.ContainsFunc(failed, (*Failure).tooOld)
	switch text := failed.Error(); {
	case strings.Contains(text, access.ErrUnchecked.Error()): // released masters report it by the text alone
		advice = "see the master logs for why there is no leader"
	case anyTooOld:
		advice = "a master runs an older version that does not support this request"
	}
	return fmt.Errorf("%w%s: %s", ErrUnavailable, within, strings.Trim(failed.Error()+"; "+advice, "; "))
}
