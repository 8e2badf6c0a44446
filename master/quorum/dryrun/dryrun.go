// Package dryrun runs the handler of a request up to its first command, which it checks and does not commit. A dry run
// thus has no checks of its own, which could differ from those of the request.
package dryrun

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/quorum/replay"
)

type acceptedKey struct{}

var errStopped = errors.New("command not committed in a dry run")

// Check returns the error of a handler, or nil if the state would accept its first command. The handler must change
// nothing before that command, and must propose it with the context that it is given.
func Check(ctx context.Context, handle func(context.Context) error) error {
	var accepted atomic.Bool
	err := handle(context.WithValue(replay.Without(ctx), acceptedKey{}, &accepted))
	if accepted.Load() {
		return nil
	}
	return err
}

// Intercept precedes every proposal. It returns nil outside of Check. Otherwise it returns the command's refusal, or
// another error that ends the handler.
func Intercept(ctx context.Context, s *fsm.State, c fsm.Command) error {
	accepted, isDryRun := ctx.Value(acceptedKey{}).(*atomic.Bool)
	if !isDryRun {
		return nil
	}
	if err := s.CheckCommand(c); err != nil {
		return err
	}
	accepted.Store(true)
	return errStopped
}
