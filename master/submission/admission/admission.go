// Package admission is the one step that every submission passes: Spark applications, task applications,
// cluster-mode drivers and detached jobs. It determines the principal and its groups, and checks the
// requested queue, priority, labels, readers and secrets.
//
// The owner, groups, queue, priority and readers are then fixed in the submission's record.
// [Limiter] puts the limits on submissions into the command, because only the state machine can
// count without a race.
package admission

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/master/secrets"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/spark/auth"
)

// Submitter is who submits an application or a driver.
type Submitter struct {
	// User is the user of the token, or the owner of the Spark secret. It is empty without authentication,
	// and for the secret that all users share.
	User string
	// Groups are those of the token or the session. The record of a managed user replaces them.
	Groups []string
	// Claimed is the name that the client gives.
	Claimed string
}

// SubmitterOf returns the submitter of a gRPC or HTTP request. claimed is the name in the request, if it
// has one.
func SubmitterOf(ctx context.Context, claimed string) Submitter {
	by := Submitter{User: access.CheckedUser(ctx), Claimed: claimed}
	if o := history.OriginOf(ctx); o != nil && claimed == "" {
		by.Claimed = o.User
	}
	if c := access.CallerOf(ctx); c != nil && c.Authenticated() {
		by.User, by.Groups = c.User, c.Groups
	}
	return by
}

// Gate admits submissions on one master.
type Gate struct {
	State func() *fsm.State
	// ReadBarrier returns when State has all that was committed before the call. It may be nil.
	ReadBarrier func(context.Context) error
	Auth        auth.Settings
	// WorkerTimeout is spark.worker.timeout, which bounds Request.ReplaceAfter.
	WorkerTimeout time.Duration
}

// Admit returns the admission of a submission. A rejection is an *fsm.Refusal with a message for the
// submitter. Any other error means that this master cannot decide now.
func (g Gate) Admit(ctx context.Context, by Submitter, r Request) (fsm.Admission, error) {
	a, err := g.requested(g.State(), by, r)
	if err != nil {
		return a, reject(err)
	}
	admitted, err := admit(g.State(), by, a, r.Secrets)
	if err != nil && g.ReadBarrier != nil { // the queue, group or secret may be newer than this master's state
		if err := g.ReadBarrier(ctx); err != nil {
			return a, fmt.Errorf("check the queue: %w", err)
		}
		s := g.State()
		a.Principal, a.Groups = g.principal(s, by)
		admitted, err = admit(s, by, a, r.Secrets)
	}
	return admitted, reject(err)
}

// admit completes an admission with what a state allows.
func admit(s *fsm.State, by Submitter, a fsm.Admission, bindings []string) (_ fsm.Admission, err error) {
	if a.Secrets, err = secrets.Admit(s, by.User, bindings); err != nil {
		return a, err
	}
	return s.Admit(a)
}

// Inherit returns the admission of an application that a cluster-mode driver starts. The driver was admitted
// for it, so only its readers and ReplaceAfter count, and fsm adds the rest from the driver.
func (g Gate) Inherit(by Submitter, r Request) (fsm.Admission, error) {
	a, err := g.requested(g.State(), by,
		Request{ViewUsers: r.ViewUsers, ViewGroups: r.ViewGroups, ReplaceAfter: r.ReplaceAfter})
	return a, reject(err)
}

func reject(err error) error {
	if err == nil {
		return nil
	}
	return &fsm.Refusal{Code: fsm.CodeInvalid, Message: err.Error()}
}

// maxName limits the names in a request, in bytes. fsm limits their total size.
const maxName = 256

func (g Gate) requested(s *fsm.State, by Submitter, r Request) (a fsm.Admission, err error) {
	a = fsm.Admission{Queue: r.Queue, Labels: r.Labels}
	a.Principal, a.Groups = g.principal(s, by)
	if r.Priority != "" {
		if a.Priority, err = strconv.Atoi(r.Priority); err != nil {
			return a, fmt.Errorf("invalid priority %.40q: must be an integer between %d and %d", r.Priority,
				fsm.LowestPriority, fsm.HighestPriority)
		}
	}
	a.ReplaceAfterMS, err = g.replaceAfter(r.ReplaceAfter)
	if err != nil {
		return a, err
	}
	if a.ViewUsers, err = readers("user", r.ViewUsers); err != nil {
		return a, err
	}
	a.ViewGroups, err = readers("group", r.ViewGroups)
	return a, err
}

// replaceAfter returns the milliseconds of a Request.ReplaceAfter, or why they cannot be applied.
func (g Gate) replaceAfter(text string) (int64, error) {
	if text == "" {
		return 0, nil
	}
	d, err := config.ParseTime(text, time.Second)
	if err != nil || d < time.Second || d > g.WorkerTimeout {
		return 0, fmt.Errorf("invalid spark.firesteel.replaceAfter %.40q: must be a time between 1s and the "+
			"cluster's spark.worker.timeout, %.0fs", text, g.WorkerTimeout.Seconds())
	}
	return d.Milliseconds(), nil
}

// unverified marks a claimed name that belongs to a user who has credentials.
const unverified = " (unverified)"

// principal returns the principal of a submission and its groups. A client that proves no identity is known by
// the name that it gives, but gets neither the queues nor the share of a user who has credentials.
func (g Gate) principal(s *fsm.State, by Submitter) (name string, groups []string) {
	if by.User != "" {
		if u, ok := s.User(by.User); ok {
			return u.Name, u.Groups()
		}
		return by.User, by.Groups
	}
	name = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return -1
		}
		return r
	}, strings.ToValidUTF8(by.Claimed[:min(len(by.Claimed), maxName)], ""))
	if _, managed := s.UserRecord(name); managed || name != "" && g.Auth.Newest(name) != "" {
		name += unverified
	}
	return name, nil
}

// readers returns the names of users or groups, sorted and without duplicates.
func readers(kind string, names []string) ([]string, error) {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	for _, name := range names {
		if invalidReader(name) {
			return nil, fmt.Errorf("invalid %s %.40q to share with: must be 1 to %d bytes of printable text", kind,
				name, maxName)
		}
	}
	return names, nil
}

func invalidReader(name string) bool {
	return name == "" || len(name) > maxName || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl)
}
