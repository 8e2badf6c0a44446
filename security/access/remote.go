package access

import (
	"context"
	"crypto/sha256"
	"fmt"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// remoteFor is how long a worker goes on with what a master has said about a credential.
	remoteFor = 30 * time.Second
	// maxRemote bounds how many credentials it remembers.
	maxRemote = 1000
)

// Remote finds out whom tokens and sessions belong to by asking a master. Workers use it.
type Remote struct {
	// Ask has a master identify a credential.
	Ask func(ctx context.Context, r *clusterpb.IdentifyRequest) (*clusterpb.Person, error)

	mu    sync.Mutex
	known map[[sha256.Size]byte]remoteAnswer
}

type remoteAnswer struct {
	caller *Caller
	until  time.Time
}

// Identify implements Deps.Identify.
func (m *Remote) Identify(ctx context.Context, credential string) (*Caller, error) {
	key := sha256.Sum256([]byte(credential))
	m.mu.Lock()
	found, ok := m.known[key]
	m.mu.Unlock()
	if ok && time.Now().Before(found.until) {
		return found.caller, nil
	}
	p, err := m.Ask(ctx, &clusterpb.IdentifyRequest{Credential: credential})
	if code := status.Code(err); code == codes.Unavailable || code == codes.DeadlineExceeded {
		return nil, fmt.Errorf("%w: %w", ErrUnchecked, err)
	}
	if err != nil {
		return nil, err
	}
	role, err := fsm.ParseRole(p.GetRole())
	if err != nil {
		return nil, err
	}
	c := &Caller{Role: role, User: p.GetUser(), Groups: p.GetGroups(), hidden: p.GetHidden()}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.known == nil || len(m.known) >= maxRemote {
		m.known = map[[sha256.Size]byte]remoteAnswer{}
	}
	m.known[key] = remoteAnswer{c, time.Now().Add(remoteFor)}
	return c, nil
}

// Person returns the caller as masters tell it to workers and people.
func (c *Caller) Person(clusterID string) *clusterpb.Person {
	return &clusterpb.Person{User: c.User, Role: c.Role.String(), Groups: c.Groups, Everybody: c.Unrestricted,
		Hidden: c.hidden, ClusterId: clusterID}
}
