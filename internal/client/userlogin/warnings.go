package userlogin

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/callheader"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// onWarning is nil once it has been called.
var onWarning atomic.Pointer[func(text string)]

// OnWarning sets the function that receives the first warning about the user's token that this process gets.
func OnWarning(warn func(text string)) { onWarning.Store(&warn) }

// tokenOptions returns the options of a connection that shows a token, and receives the warnings about it.
func tokenOptions(token string) []grpc.DialOption {
	return []grpc.DialOption{rpc.WithToken(token), grpc.WithChainUnaryInterceptor(warnedCall),
		grpc.WithChainStreamInterceptor(openWarnedStream)}
}

func reportWarning(header metadata.MD) {
	for _, text := range header.Get(callheader.Warning) {
		if warn := onWarning.Swap(nil); warn != nil {
			(*warn)(text)
		}
	}
}

func warnedCall(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, call grpc.UnaryInvoker,
	options ...grpc.CallOption) error {
	var header metadata.MD
	err := call(ctx, method, request, reply, conn, append(slices.Clip(options), grpc.Header(&header))...)
	reportWarning(header)
	return err
}

func openWarnedStream(ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string,
	open grpc.Streamer, options ...grpc.CallOption) (grpc.ClientStream, error) {
	stream, err := open(ctx, desc, conn, method, options...)
	if err != nil {
		return nil, err
	}
	return &warnedStream{ClientStream: stream}, nil
}

type warnedStream struct {
	grpc.ClientStream
	hasReceived bool
}

func (s *warnedStream) RecvMsg(message any) error {
	err := s.ClientStream.RecvMsg(message)
	if err == nil && !s.hasReceived {
		s.hasReceived = true
		header, _ := s.Header() // it has arrived before the message
		reportWarning(header)
	}
	return err
}
