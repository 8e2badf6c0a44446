package rpc

import (
	"cmp"
	"context"
	"net"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/protobuf/proto"
)

// Calls for operators say who asks: clients send the origin of their context (history.WithOrigin) as
// metadata, and a server puts it into the context of the call. A master that forwards a call sends on
// what it was told.

// originHeader has a clusterpb.Origin.
const originHeader = "firesteel-origin-bin"

func sendOrigin(
	ctx context.Context, method string, req, reply any, c *grpc.ClientConn, call grpc.UnaryInvoker,
	opts ...grpc.CallOption,
) error {
	return call(withOriginHeader(ctx), method, req, reply, c, opts...)
}

func sendOriginOfStream(
	ctx context.Context, desc *grpc.StreamDesc, c *grpc.ClientConn, method string, open grpc.Streamer,
	opts ...grpc.CallOption,
) (grpc.ClientStream, error) {
	return open(withOriginHeader(ctx), desc, c, method, opts...)
}

func withOriginHeader(ctx context.Context) context.Context {
	o := history.OriginOf(ctx)
	if o == nil {
		return ctx
	}
	o = access.RequestOrigin(*o)
	b, err := proto.Marshal(
		&clusterpb.Origin{User: strings.ToValidUTF8(o.User, "?"), Via: strings.ToValidUTF8(o.Via, "?"),
			Address: strings.ToValidUTF8(o.Address, "?"), Master: o.Master, AtMs: o.At,
			Checked: o.Checked},
	)
	if err != nil {
		return ctx // the call matters more than who makes it
	}
	return metadata.AppendToOutgoingContext(ctx, originHeader, string(b))
}

func takeOrigin(ctx context.Context, r any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	return next(withOriginOfCall(ctx, info.FullMethod), r)
}

func takeOriginOfStream(server any, stream grpc.ServerStream, info *grpc.StreamServerInfo,
	next grpc.StreamHandler) error {
	if ctx := withOriginOfCall(stream.Context(), info.FullMethod); ctx != stream.Context() {
		stream = streamWithContext{stream, ctx}
	}
	return next(server, stream)
}

type streamWithContext struct {
	grpc.ServerStream
	ctx context.Context
}

func (s streamWithContext) Context() context.Context { return s.ctx }

// withOriginOfCall adds the origin of a call to its context, if it is a call for operators.
func withOriginOfCall(ctx context.Context, method string) context.Context {
	if serviceOf(method).callers != users {
		return ctx
	}
	var sent clusterpb.Origin
	if values := metadata.ValueFromIncomingContext(ctx, originHeader); len(values) > 0 &&
		proto.Unmarshal([]byte(values[0]), &sent) != nil {
		sent.Reset() // from a client that is none of ours
	}
	o := history.Origin{User: sent.GetUser(), Via: cmp.Or(sent.GetVia(), history.ViaGRPC), Address: sent.GetAddress(),
		Master: sent.GetMaster(), At: sent.GetAtMs()}
	switch c := access.CallerOf(ctx); {
	case c == nil || c.Unrestricted:
	case c.Role == fsm.RoleMaster && sent.GetMaster() != "": // it has checked whose request it passes on
		o.Checked = sent.GetChecked()
	default:
		o = history.Origin{User: c.User, Via: o.Via, Address: c.RootOn, Checked: true}
		if c.Role != fsm.RoleMaster && o.Via != history.ViaClusterctl {
			o.Via = history.ViaGRPC
		}
	}
	if o.Address == "" {
		o.Address = callerAddress(ctx)
	}
	return history.WithOrigin(ctx, access.RequestOrigin(o))
}

// callerAddress returns the host from which a call comes.
func callerAddress(ctx context.Context) string {
	if p, ok := peer.FromContext(ctx); ok {
		return hostOf(p.Addr)
	}
	return ""
}

func hostOf(a net.Addr) string {
	host, _, err := net.SplitHostPort(a.String())
	if err != nil {
		return a.String()
	}
	return host
}
