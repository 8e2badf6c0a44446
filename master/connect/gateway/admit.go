package gateway

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/token"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// via is the interface that the audit trail records for servers that the gateway starts.
const via = "connect"

// tokenAdvice tells a user how to authenticate.
const tokenAdvice = `run eval "$(clusterctl env)" or firesteel.session() after a login, or add ` +
	`;use_ssl=true;token=TOKEN to the sc:// URL`

// admit returns the context of a call with its caller, or the error that rejects it. run is nil unless the token
// is that of a driver. end is called if the token is revoked or expires during the call.
func (g *Gateway) admit(ctx context.Context, r *http.Request, name string, end func(error)) (
	_ context.Context, run *fsm.Driver, err error) {
	from := remoteAddr(r)
	call := access.ConnectCall{From: from.IP.String(), Method: "unknown", Continues: methods[name].continues,
		Token: tokenOf(r), Private: r.TLS != nil || from.IP.IsLoopback(), End: func(err error) { end(denied(err)) }}
	if _, ok := methods[name]; ok {
		call.Method = name
	} else if r.URL.Path == probePath { // it must respond without a leader
		call.Method, call.Continues = name, true
	}
	if strings.HasPrefix(call.Token, token.RunPrefix) {
		if run, err = g.runOf(ctx, call.Token); err != nil {
			return nil, nil, err
		}
		call.Identify = func() (*access.Caller, error) {
			return g.deps.Secrets.CallerOfConnectClient(g.deps.State(), call.Token)
		}
	}
	var caller *access.Caller
	err = g.withLeader(ctx, func(ctx context.Context) (err error) {
		caller, err = g.deps.Guard.Connect(ctx, call)
		return err
	})
	if err != nil {
		return nil, nil, denied(err)
	}
	origin := history.Origin{Via: via, Address: call.From, User: caller.User, Checked: !caller.Unrestricted}
	return history.WithOrigin(access.WithCaller(ctx, caller), access.RequestOrigin(origin)), run, nil
}

func tokenOf(r *http.Request) string {
	return strings.TrimSpace(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
}

// denied returns the error for a client that the guard has rejected.
func denied(err error) error {
	if _, ours := errors.AsType[*callError](err); ours {
		return err
	}
	switch s := status.Convert(err); s.Code() {
	case codes.Unauthenticated:
		return failure(s.Code(), "authentication failed: %s; %s", s.Message(), tokenAdvice)
	case codes.PermissionDenied:
		return failure(s.Code(), "%s", s.Message())
	}
	return err
}

func remoteAddr(r *http.Request) *net.TCPAddr {
	addr, _ := netip.ParseAddrPort(r.RemoteAddr) // the server has formatted it
	return net.TCPAddrFromAddrPort(addr)
}
