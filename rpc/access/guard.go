package access

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/token"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Deps is what a Guard needs.
type Deps struct {
	// Identify returns whom a token or a session belongs to; nil on a cluster without authentication,
	// where everybody may do everything. Masters use People.Identify.
	Identify func(ctx context.Context, credential string) (*Caller, error)
	// IdentifyPass returns who reads a path with a pass. It is nil on workers.
	IdentifyPass func(ctx context.Context, pass, path string) (*Caller, error)
	// Barrier returns when Identify knows of all revocations that were committed before. It is nil on
	// workers, where people change nothing.
	Barrier func(ctx context.Context) error
	// State returns the state that Identify reads. It is nil on workers.
	State func() *fsm.State
	// CheckWorker returns why the certificate of a worker with a name has ended; may be nil. Barrier makes its
	// errors final.
	CheckWorker func(name string) error
	Log         *slog.Logger
	Refused     func(port string) // counts a request that was refused; may be nil
}

// Guard refuses requests of those who may not make them.
type Guard struct{ deps Deps }

// New returns a Guard.
func New(d Deps) *Guard {
	if d.Log == nil {
		d.Log = slog.Default()
	}
	return &Guard{deps: d}
}

// Open reports whether the cluster has no authentication.
func (g *Guard) Open() bool { return g == nil || g.deps.Identify == nil }

// Call returns the context for a gRPC call, with its caller, or the status with which it is refused.
// machine and err are those of authority.Peer; credential is the caller's token, if there is one.
func (g *Guard) Call(
	ctx context.Context, method, from, credential string, machine authority.Identity, err error,
) (context.Context, error) {
	if ruleOf(method).expiredWorkers {
		if worker, _, expired := authority.ExpiredWorker(err); expired && g.checkWorker(ctx, worker) == nil {
			return WithCaller(ctx, &Caller{}), nil
		}
	}
	caller, err := g.callerOfCall(ctx, credential, machine, err)
	if errors.Is(err, ErrUnchecked) {
		return nil, status.Error(codes.Unavailable, err.Error()) // another master may know the token
	}
	if err != nil {
		g.refused("grpc", method, from, &Caller{}, err)
		return nil, status.Error(codes.Unauthenticated, err.Error())
	}
	need := ruleOf(method)
	if need.allows(caller) {
		return WithCaller(ctx, caller), nil
	}
	g.refused("grpc", method, from, caller, need.refusal(caller))
	return nil, need.status(caller)
}

// ErrUnchecked means that this master may have missed the creation or revocation of a token.
var ErrUnchecked = errors.New("the token cannot be checked without a leader")

// catchUpTimeout is longer than a failover, and shorter than the 10 s after which spark-submit gives up.
const catchUpTimeout = 8 * time.Second

// CatchUp returns when this master knows of all revocations. A person's credential is checked again
// after it before anything is changed: a master that was restarted or cut off has an older state, and
// the leader trusts what it forwards.
func (g *Guard) CatchUp(ctx context.Context) error {
	if g.Open() || g.deps.Barrier == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	if err := g.deps.Barrier(ctx); err != nil {
		return fmt.Errorf("%w: %w", ErrUnchecked, err)
	}
	return nil
}

// Returned takes the outcome of a call with a context from Call. Methods whose credential is in the
// request refuse callers by themselves, and these refusals are counted too.
func (g *Guard) Returned(ctx context.Context, method, from string, err error) {
	if code := status.Code(err); ruleOf(method).bySecret &&
		(code == codes.Unauthenticated || code == codes.PermissionDenied) {
		g.refused("grpc", method, from, CallerOf(ctx), err)
	}
}

// status returns the status with which a caller is refused.
func (r rule) status(c *Caller) error {
	code := codes.PermissionDenied
	if c.Role == fsm.RoleNone {
		code = codes.Unauthenticated
	}
	return status.Error(code, r.refusal(c).Error())
}

// checkWorker returns an error if a machine is a worker whose certificate has ended. A rejected worker exits, so a
// master that may be behind catches up first.
func (g *Guard) checkWorker(ctx context.Context, machine authority.Identity) error {
	if g.Open() || g.deps.CheckWorker == nil || machine.Role != authority.Worker ||
		g.deps.CheckWorker(machine.ID) == nil {
		return nil
	}
	if err := g.CatchUp(ctx); err != nil {
		return err
	}
	return g.deps.CheckWorker(machine.ID)
}

func (g *Guard) callerOfCall(
	ctx context.Context, credential string, machine authority.Identity, err error,
) (*Caller, error) {
	switch {
	case err == nil:
		return &Caller{Role: machineRoles[machine.Role], User: machine.String()}, g.checkWorker(ctx, machine)
	case errors.Is(err, authority.ErrPlain):
		return unrestricted(), nil
	case !errors.Is(err, authority.ErrNoCertificate):
		return nil, err
	case credential == "" || g.Open():
		return &Caller{}, nil
	case isSession(credential):
		return nil, errSessionElsewhere
	}
	return g.deps.Identify(ctx, credential)
}

// errNoLogin is the refusal of a request without a credential.
var errNoLogin = errors.New("not logged in (no certificate and no token): run clusterctl login, or pass a token " +
	"in FIRESTEEL_TOKEN, --token-file or the HTTP header Authorization: Bearer TOKEN")

// refusal returns why a caller may not do what the rule is for.
func (r rule) refusal(c *Caller) error {
	switch {
	case c.Role == fsm.RoleNone:
		return errNoLogin
	case r.least == fsm.RoleNone && r.workers:
		return errors.New("permission denied: only masters and workers may do this; you are " + c.String())
	case r.least == fsm.RoleNone:
		return errors.New("permission denied: only masters may do this; you are " + c.String())
	case c.hidden && c.Role >= r.least:
		return errors.New("permission denied: spark.ui.view.acls does not include you; you are " + c.String())
	}
	return errors.New("permission denied: this needs the role " + r.least.String() + "; you are " + c.String())
}

// refused counts and logs a refusal. Nothing of it is written through Raft, since an
// unauthenticated client could fill the log.
func (g *Guard) refused(port, what, from string, c *Caller, err error) {
	if g == nil {
		return
	}
	if g.deps.Refused != nil {
		g.deps.Refused(port)
	}
	g.deps.Log.Warn("request refused", "port", port, "request", what, "from", from, "user", c.User, "reason", err)
}

// People finds out whom tokens and sessions belong to, from the state of a master.
type People struct {
	State func() *fsm.State
	// Barrier returns when State has all that was committed before: a token may be newer than what
	// this master has.
	Barrier func(ctx context.Context) error
	// SessionKey returns the key that signs sessions. All masters have the same one.
	SessionKey func() []byte
	ACLs       ACLs
	// CheckClock returns an error while this master cannot tell whether a credential has expired; may be nil.
	CheckClock func() error

	barriers chan struct{} // bounds how many unauthenticated clients can wait for the leader
}

const (
	maxBarriers    = 4
	barrierTimeout = 2 * time.Second
)

// NewPeople returns an initialized copy of p.
func NewPeople(p People) *People {
	p.barriers = make(chan struct{}, maxBarriers)
	return &p
}

// Identify implements Deps.Identify.
func (p *People) Identify(ctx context.Context, credential string) (*Caller, error) {
	c, err := p.IdentifyForWorker(ctx, credential)
	if err == nil && c.workersOnly {
		return nil, ErrSession
	}
	return c, err
}

// IdentifyForWorker is Identify for a credential that was shown to a worker.
func (p *People) IdentifyForWorker(ctx context.Context, credential string) (*Caller, error) {
	if isPass(credential) {
		return nil, ErrSession
	}
	return p.identifyWithACLs(ctx, credential)
}

func (p *People) identifyWithACLs(ctx context.Context, credential string) (*Caller, error) {
	c, err := p.identify(credential)
	if unknown := errors.Is(err, token.ErrUnknown); unknown || errors.Is(err, errUnlinked) {
		if p.catchUp(ctx) {
			c, err = p.identify(credential)
		} else if unknown {
			return nil, ErrUnchecked
		}
	}
	if err != nil {
		return nil, err
	}
	if !c.workersOnly { // the master has applied them to the person for whom it asks
		p.ACLs.apply(c)
	}
	return c, nil
}

func (p *People) catchUp(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, barrierTimeout)
	defer cancel()
	select {
	case p.barriers <- struct{}{}:
		defer func() { <-p.barriers }()
	case <-ctx.Done():
		return false
	}
	return p.Barrier(ctx) == nil
}

func (p *People) clockError() error {
	if p.CheckClock == nil {
		return nil
	}
	return p.CheckClock()
}

// checkClock returns an error if a credential can expire, and this master's clock is wrong.
func (p *People) checkClock(credential string) error {
	skewed := p.clockError()
	if skewed == nil {
		return nil
	}
	if !isSession(credential) {
		if record, err := token.Check(p.State(), credential, time.UnixMilli(0)); err != nil || record.Expires == 0 {
			return nil
		}
	}
	return uncheckedError{skewed}
}

// uncheckedError is [ErrUnchecked] with another cause than a missing leader.
type uncheckedError struct{ error }

func (uncheckedError) Is(target error) bool { return target == ErrUnchecked }

func (p *People) identify(credential string) (*Caller, error) {
	if err := p.checkClock(credential); err != nil {
		return nil, err
	}
	if isSession(credential) {
		return p.callerOfSession(credential, time.Now())
	}
	state := p.State()
	record, err := token.Check(state, credential, time.Now())
	if errors.Is(err, fsm.ErrTokenExpired) {
		if expired, other := token.Check(state, credential, time.UnixMilli(0)); other == nil {
			err = fmt.Errorf("%w (%s): %s", err, expiryOf(expired), renewalOf(expired))
		}
	}
	if err != nil {
		return nil, err
	}
	return callerOfToken(state, record)
}

func callerOfToken(s *fsm.State, k *fsm.Token) (*Caller, error) {
	role, groups, managed := s.Grants(k)
	if role == fsm.RoleNone {
		return nil, fsm.ErrTokenRevoked
	}
	holder, _ := s.UserRecord(k.User)
	return &Caller{Role: role, User: k.User, Groups: groups, Managed: managed, holder: holder, token: k}, nil
}

// machineRoles maps the role in a certificate to that of a caller. An unknown one is RoleNone.
var machineRoles = map[authority.Role]fsm.Role{authority.Master: fsm.RoleMaster, authority.Worker: fsm.RoleWorker}
