package access

import (
	"context"
	"errors"

	"github.com/firesteel/firesteel/lib/delay"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// ConnectCall is a call to the Spark Connect gateway.
type ConnectCall struct {
	Method, From string // for the log
	Token        string
	// Identify returns the caller with Token, if that is the token of a driver's run; otherwise it is nil.
	Identify func() (*Caller, error)
	// Private is set if the connection is encrypted or does not leave this host.
	Private bool
	// Continues is set if the call only continues earlier work. It is checked against this master's
	// state, so that results keep flowing without a leader.
	Continues bool
	// End is called with a gRPC status if the caller loses access before the call's context ends.
	End func(error)
}

// Connect returns the caller of a Spark Connect call, who needs the role submitter. The error is a gRPC
// status, or wraps ErrUnchecked.
func (g *Guard) Connect(ctx context.Context, call ConnectCall) (*Caller, error) {
	if g.Open() {
		return unrestricted(), nil
	}
	caller, err := g.connectCaller(ctx, call)
	if err == nil && !call.Continues {
		if err := g.CatchUp(ctx); err != nil {
			return nil, err
		}
		caller, err = g.connectCaller(ctx, call)
	}
	if err != nil {
		return nil, err
	}
	go func() {
		for delay.For(ctx, streamCheckInterval) {
			if _, err := g.connectCaller(ctx, call); err != nil && !errors.Is(err, ErrUnchecked) {
				call.End(err)
				return
			}
		}
	}()
	return caller, nil
}

func (g *Guard) connectCaller(ctx context.Context, call ConnectCall) (*Caller, error) {
	caller, err := &Caller{}, error(nil)
	switch {
	case call.Token == "":
		err = errors.New("this cluster requires a token")
	case !call.Private:
		err = errors.New("the token was sent without TLS")
	case isSession(call.Token):
		err = errSessionElsewhere
	case call.Identify != nil:
		caller, err = call.Identify()
	default:
		caller, err = g.deps.Identify(ctx, call.Token)
	}
	switch {
	case errors.Is(err, ErrUnchecked):
		return nil, err
	case err != nil:
		g.refused("connect", call.Method, call.From, &Caller{}, err)
		return nil, status.Error(codes.Unauthenticated, err.Error())
	case !submitters.allows(caller):
		g.refused("connect", call.Method, call.From, caller, submitters.refusal(caller))
		return nil, submitters.status(caller)
	}
	return caller, nil
}
