package rpc

import (
	"context"
	"strings"
	"time"

	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/callheader"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
)

// PeerIdentity returns the machine that has made a call, which its certificate names. The error is
// authority.ErrPlain where connections are not encrypted, and so everybody may call,
// authority.ErrNoCertificate for programs of people and for unauthenticated clients, and wraps
// authority.ErrUntrusted for a certificate that is not accepted.
func PeerIdentity(ctx context.Context) (authority.Identity, error) {
	if p, ok := peer.FromContext(ctx); ok {
		if c, ok := p.AuthInfo.(*meteredConn); ok {
			return authority.Peer(c.Conn)
		}
	}
	return authority.Identity{}, authority.ErrPlain
}

// admitter has interceptors that refuse calls of those who may not make them.
type admitter struct{ guard *access.Guard }

func (a admitter) call(ctx context.Context, r any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	ctx, err := a.begin(ctx, info.FullMethod)
	if err != nil {
		return nil, err
	}
	warnOfExpiry(ctx)
	reply, err := next(ctx, r)
	a.guard.Returned(ctx, info.FullMethod, callerAddress(ctx), err)
	if err == nil && access.CallerOf(ctx).Authenticated() && access.OnlyReads(info.FullMethod) {
		_, err = a.admit(ctx, info.FullMethod) // the method may have read a state in which the token is revoked
	}
	return reply, err
}

// warnOfExpiry adds a header to the response of an admitted call if its token expires soon.
func warnOfExpiry(ctx context.Context) {
	if warning := access.CallerOf(ctx).ExpiryWarning(time.Now()); warning != "" {
		_ = grpc.SetHeader(ctx, metadata.Pairs(callheader.Warning, warning)) // fails only if the call has ended
	}
}

// begin admits a call. One by which a person changes something is checked against the newest state.
func (a admitter) begin(ctx context.Context, method string) (context.Context, error) {
	admitted, err := a.admit(ctx, method)
	if err != nil || !access.CallerOf(admitted).Authenticated() || access.OnlyReads(method) {
		return admitted, err
	}
	if err := a.guard.CatchUp(ctx); err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	return a.admit(ctx, method)
}

func (a admitter) stream(server any, stream grpc.ServerStream, info *grpc.StreamServerInfo,
	next grpc.StreamHandler) error {
	ctx, err := a.begin(stream.Context(), info.FullMethod)
	if err != nil {
		return err
	}
	warnOfExpiry(ctx)
	if !info.IsClientStream { // applications that run are not ended with their token
		stream = readmitted{stream, a, info.FullMethod}
	}
	err = next(server, streamWithContext{stream, ctx})
	a.guard.Returned(ctx, info.FullMethod, callerAddress(ctx), err)
	return err
}

// readmitted is a stream of answers that ends when its caller's token does.
type readmitted struct {
	grpc.ServerStream
	admitter admitter
	method   string
}

func (s readmitted) SendMsg(m any) error {
	if _, err := s.admitter.admit(s.Context(), s.method); err != nil {
		return err
	}
	return s.ServerStream.SendMsg(m)
}

func (a admitter) admit(ctx context.Context, method string) (context.Context, error) {
	machine, err := PeerIdentity(ctx)
	credential := ""
	if values := metadata.ValueFromIncomingContext(ctx, authorization); len(values) > 0 {
		credential = strings.TrimPrefix(values[0], bearer)
	}
	admitted, err := a.guard.Call(ctx, method, callerAddress(ctx), credential, machine, err)
	if err == nil && len(metadata.ValueFromIncomingContext(ctx, callheader.Root)) > 0 {
		admitted = a.guard.AsRoot(admitted, machine.ID)
	}
	if err == nil && serviceOf(method).callers == daemons && access.CallerOf(admitted).Authenticated() {
		return nil, status.Error(codes.PermissionDenied, "permission denied: only masters and workers use this service")
	}
	return admitted, err
}

const (
	authorization = "authorization" // of a call's metadata
	bearer        = "Bearer "
)

// WithToken returns the option of a connection whose calls show a token. The connection must be
// encrypted: see NewConnTo.
func WithToken(token string) grpc.DialOption { return grpc.WithPerRPCCredentials(tokenOfPerson(token)) }

type tokenOfPerson string

// GetRequestMetadata implements credentials.PerRPCCredentials.
func (t tokenOfPerson) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{authorization: bearer + string(t)}, nil
}

// RequireTransportSecurity implements credentials.PerRPCCredentials. gRPC does not know that the
// connection that it is given is encrypted.
func (tokenOfPerson) RequireTransportSecurity() bool { return false }
