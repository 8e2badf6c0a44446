// Package replay makes a request with an idempotency key take effect once, and gives every retry the
// first reply, on any master.
//
// [Do] wraps the handler of a request. It returns the stored reply if there is one. Otherwise it runs
// the handler, and stores the reply if that succeeds. A master can fail between the two, or still be
// working when the retry arrives. So the commands of the handler carry the key too, and the state
// machine gives a second attempt their first results without applying them again.
//
// That is enough for a handler that computes its reply from these results. One that would fail or reply
// differently once its command is applied, as after a removal or with a random token, calls [Expect].
package replay

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/authority"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

const (
	// retention is how long a key is remembered.
	retention = 24 * time.Hour
	// recordTimeout bounds how long a reply waits to be stored. Some requests succeed while the
	// cluster cannot commit, such as the one that frees a full disk.
	recordTimeout = 2 * time.Second
)

// Store keeps the replies of one cluster in its state.
type Store struct {
	fsm.Replica
	Log  *slog.Logger
	Keys *authority.Credentials // nil on a cluster without authentication
	// Status returns the gRPC status of an error of ReadBarrier.
	Status func(error) error
}

var errKeyReused = status.Error(codes.InvalidArgument,
	"idempotency key already used for a different request: use a new key for each request")

// Do calls the handler of a changing request, unless an earlier attempt has. Without an idempotency key
// in ctx it only calls the handler. Its own errors are gRPC statuses.
func Do[Request, Reply proto.Message](
	ctx context.Context, handle func(context.Context, Request) (Reply, error), request Request,
) (Reply, error) {
	reply, err := do(ctx, string(proto.MessageName(request)), request,
		func(ctx context.Context) (proto.Message, error) { return handle(ctx, request) })
	typed, _ := reply.(Reply) // nil after an error
	return typed, err
}

// Action is [Do] for a request that has no protobuf message, and whose result is a number.
func Action(ctx context.Context, name, argument string, handle func(context.Context) (int, error)) (int, error) {
	reply, err := do(ctx, name, wrapperspb.Bytes([]byte(argument)), func(ctx context.Context) (proto.Message, error) {
		n, err := handle(ctx)
		return wrapperspb.Int64(int64(n)), err
	})
	number, _ := reply.(*wrapperspb.Int64Value) // nil after an error
	return int(number.GetValue()), err
}

func do(
	ctx context.Context, operation string, request proto.Message, handle func(context.Context) (proto.Message, error),
) (proto.Message, error) {
	k, _ := ctx.Value(scopeKey{}).(clientKey)
	if k.text == "" || isDryRun(request) {
		return handle(ctx)
	}
	s := k.store
	if err := s.ReadBarrier(ctx); err != nil {
		return nil, s.Status(err)
	}
	a, err := s.newAttempt(ctx, operation, k.text, request)
	if err != nil {
		return nil, status.Errorf(codes.Internal, "record the idempotency key: %v", err)
	}
	if stored, err := s.lookUp(a); stored != nil || err != nil {
		return stored, err
	}
	// A master to which the handler forwards the request gets the key too.
	reply, err := handle(rpc.WithIdempotencyKey(context.WithValue(ctx, scopeKey{}, a), k.text))
	if err == nil && s.record(ctx, a, reply) {
		return reply, nil
	}
	// A concurrent attempt may have replied, and its effect may be why this one has failed.
	if s.ReadBarrier(ctx) == nil {
		if stored, err := s.lookUp(a); stored != nil || err != nil {
			return stored, err
		}
	}
	return reply, err
}

func isDryRun(request proto.Message) bool {
	r, ok := request.(interface{ GetDryRun() bool })
	return ok && r.GetDryRun()
}

func (s *Store) newAttempt(ctx context.Context, operation, key string, request proto.Message) (*attempt, error) {
	user := "" // of a cluster without authentication
	if name := access.CheckedUser(ctx); name != "" {
		user = access.UniqueName(s.State(), name)
	}
	now := time.Now()
	a := &attempt{store: s, Attempt: fsm.Attempt{
		Key: fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q", user, operation, key))),
		ID:  rand.Text(), At: now.UnixMilli(), Expires: now.Add(retention).UnixMilli(),
	}}
	var err error
	if a.digest, err = digestOf(request); err != nil {
		return nil, err
	}
	a.Request, err = s.seal(a.Key, a.digest) // the digest of a short password is as good as the password
	return a, err
}

// digestOf returns the same value for a request and for the copy that a master forwards to the leader.
func digestOf(request proto.Message) ([]byte, error) {
	if here := request.ProtoReflect().Descriptor().Fields().ByName("here"); here != nil {
		request = proto.Clone(request)
		request.ProtoReflect().Clear(here)
	}
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(request)
	sum := sha256.Sum256(b)
	return sum[:], err
}

// lookUp returns the stored reply to the request of an attempt, or nil.
func (s *Store) lookUp(a *attempt) (proto.Message, error) {
	r, ok := s.State().KeyedRequest(a.Key, a.At)
	if !ok {
		return nil, nil
	}
	digest, err := s.open(a.Key, r.Attempt.Request)
	switch {
	case err != nil:
		return nil, err
	case !bytes.Equal(digest, a.digest):
		return nil, errKeyReused
	case len(r.Attempt.Reply) == 0:
		return nil, nil
	}
	return s.openReply(a.Key, r.Attempt.Reply)
}

// record stores a reply, even if the client has left. It returns false if the state may have another.
func (s *Store) record(ctx context.Context, a *attempt, reply proto.Message) bool {
	ctx, cancel := context.WithTimeout(history.WithOrigin(context.WithoutCancel(ctx), nil), recordTimeout)
	defer cancel()
	c := &fsm.RecordReply{Attempt: a.Attempt}
	var err error
	if c.Attempt.Reply, err = s.sealReply(a.Key, reply); err == nil {
		err = s.Propose(ctx, c, nil)
	}
	if err != nil {
		s.Log.Debug("reply not stored", "error", err)
	}
	return err == nil || ctx.Err() != nil
}
