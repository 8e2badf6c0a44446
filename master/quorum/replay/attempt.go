package replay

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"sync"

	"github.com/firesteel/firesteel/fsm"
	"google.golang.org/protobuf/proto"
)

// scopeKey is the context key of a clientKey before Do, and of an *attempt within it. So a handler that
// calls another one stays in its attempt.
type scopeKey struct{}

// clientKey is the idempotency key of a request.
type clientKey struct {
	store *Store
	text  string
}

// attempt is one execution of a handler.
type attempt struct {
	fsm.Attempt // without a reply
	store       *Store
	digest      []byte // of the request

	mu       sync.Mutex
	expected proto.Message  // see Expect
	applied  []reflect.Type // of the commands that have carried the attempt
}

// Expect declares the reply that the handler will return if its next command succeeds. That command
// stores it, so no retry runs the handler again. Call it only if nothing essential follows the command.
func Expect(ctx context.Context, reply proto.Message) {
	if a, ok := ctx.Value(scopeKey{}).(*attempt); ok {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.expected = proto.Clone(reply)
	}
}

// Without returns a context whose commands every attempt applies. A loop needs it if a retry may begin
// with another item, since only the first command of each type is recognized.
func Without(ctx context.Context) context.Context {
	return context.WithValue(ctx, scopeKey{}, clientKey{})
}

// ForItem returns a context for the commands about one item of a loop. Each item takes effect once, with
// whichever item a retry begins.
func ForItem(ctx context.Context, item string) context.Context {
	a, ok := ctx.Value(scopeKey{}).(*attempt)
	if !ok {
		return ctx
	}
	own := &attempt{Attempt: a.Attempt, store: a.store, digest: a.digest}
	own.Key += "/" + item
	return context.WithValue(ctx, scopeKey{}, own)
}

// RequestID returns a text that is the same for all attempts at the request of ctx, or "" if it has no
// idempotency key. It is for a handler that changes something outside the state.
func RequestID(ctx context.Context) string {
	if a, ok := ctx.Value(scopeKey{}).(*attempt); ok {
		return a.Key
	}
	return ""
}

// Commit calls propose with the attempt that a command must carry, or with nil.
func Commit(ctx context.Context, c fsm.Command, propose func(*fsm.Attempt) error) error {
	a, ok := ctx.Value(scopeKey{}).(*attempt)
	if !ok {
		return propose(nil)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	kind, expected := reflect.TypeOf(c), a.expected
	a.expected = nil
	if slices.Contains(a.applied, kind) {
		return propose(nil)
	}
	carried := a.Attempt
	if expected != nil {
		var err error
		if carried.Reply, err = a.store.sealReply(a.Key, expected); err != nil {
			return fmt.Errorf("record the reply: %w", err)
		}
	}
	err := propose(&carried)
	if err == nil {
		a.applied = append(a.applied, kind)
	}
	return err
}
