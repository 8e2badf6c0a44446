package access

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Remote finds out whom tokens and sessions belong to by asking a master. Workers use it. It asks for
// each request, so that a revocation takes effect at once.
type Remote struct {
	// Ask has a master identify a credential.
	Ask func(ctx context.Context, r *clusterpb.IdentifyRequest) (*clusterpb.Person, error)

	// viewer is the digest of the last token with the role viewer. While no master responds, that can still read
	// the metrics, which report the outage.
	viewer atomic.Pointer[[sha256.Size]byte]
}

// Identify implements Deps.Identify.
func (m *Remote) Identify(ctx context.Context, credential string) (*Caller, error) {
	p, err := m.ask(ctx, credential, "", "")
	digest := sha256.Sum256([]byte(credential))
	last := m.viewer.Load()
	isLastViewer := last != nil && *last == digest
	if isLastViewer && errors.Is(err, ErrUnchecked) {
		return &Caller{Role: fsm.RoleViewer, credential: credential}, nil
	} else if isLastViewer && err != nil {
		m.viewer.CompareAndSwap(last, nil)
	}
	if err != nil {
		return nil, err
	}
	role, err := fsm.ParseRole(p.GetRole())
	if err != nil {
		return nil, err
	}
	if role == fsm.RoleViewer && !isSession(credential) && !p.GetHidden() {
		m.viewer.Store(&digest)
	}
	return &Caller{Role: role, User: p.GetUser(), Groups: p.GetGroups(), readsAll: !p.GetRestricted(),
		hidden: p.GetHidden(), credential: credential}, nil
}

// CheckRead is the function [CheckRead] on a worker, which does not know the readers. It takes the ID of
// an application or of a driver's run.
func (m *Remote) CheckRead(ctx context.Context, appID, runID string) error {
	if ReadsAll(ctx) {
		return nil
	}
	if p, err := m.ask(ctx, CallerOf(ctx).credential, appID, runID); err != nil || p.GetMayRead() {
		return err
	}
	return CheckRead(ctx, Users{})
}

func (m *Remote) ask(ctx context.Context, credential, appID, runID string) (*clusterpb.Person, error) {
	p, err := m.Ask(ctx, &clusterpb.IdentifyRequest{Credential: credential, AppId: appID, RunId: runID})
	if code := status.Code(err); code == codes.Unavailable || code == codes.DeadlineExceeded {
		return nil, fmt.Errorf("%w: %w", ErrUnchecked, err)
	}
	return p, err
}

// Person returns the caller as masters tell it to workers and people.
func (c *Caller) Person(clusterID string) *clusterpb.Person {
	return &clusterpb.Person{User: c.User, Role: c.Role.String(), Groups: c.Groups, Everybody: c.Unrestricted,
		Hidden: c.hidden, Restricted: c.restricted(), ClusterId: clusterID}
}
