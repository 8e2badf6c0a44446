package rpc

import (
	"cmp"
	"context"
	"regexp"
	"strconv"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// callError is the error of a call, with a text for people: it is shown in logs, in the masters'
// PROBLEM column and in answers to Spark. It has the status of gRPC's own error, whose text begins
// with "rpc error: code = ".
type callError struct{ s *status.Status }

// plain returns err, which a call has returned, as a callError.
func plain(err error) error {
	if s, ok := status.FromError(err); ok && s != nil {
		return callError{s}
	}
	return err
}

// GRPCStatus implements the interface that status.FromError uses.
func (e callError) GRPCStatus() *status.Status { return e.s }

// Is reports whether target has the same status, as for gRPC's own errors.
func (e callError) Is(target error) bool {
	s, ok := status.FromError(target)
	return ok && s.Code() == e.s.Code() && s.Message() == e.s.Message()
}

// connectionError matches the text of gRPC's error for a missing connection, which quotes the cause
// at the end.
var connectionError = regexp.MustCompile(`connection error: desc = ("(?:[^"\\]|\\.)*")$`)

func (e callError) Error() string {
	text := e.s.Message()
	if m := connectionError.FindStringSubmatch(text); m != nil {
		if cause, err := strconv.Unquote(m[1]); err == nil {
			text = strings.TrimPrefix(strings.TrimPrefix(cause, "transport: "), "Error while dialing: ")
		}
	}
	if strings.Contains(text, "looked like an HTTP/1.1 header") { // the words of golang.org/x/net/http2
		text = "not logged in: run clusterctl login (a worker needs clusterd worker --token). If the cluster has no " +
			"authentication, this is an HTTP or Spark port: use the master's port for gRPC (7078, unless --rpc-port " +
			"is set)"
	}
	if e.s.Code() == codes.DeadlineExceeded && text == context.DeadlineExceeded.Error() {
		text = "request timed out"
	}
	return cmp.Or(text, strings.ToLower(e.s.Code().String()))
}

func plainUnary(
	ctx context.Context, method string, req, reply any, c *grpc.ClientConn, call grpc.UnaryInvoker,
	opts ...grpc.CallOption,
) error {
	return plain(call(ctx, method, req, reply, c, opts...))
}

func plainStream(
	ctx context.Context, desc *grpc.StreamDesc, c *grpc.ClientConn, method string, open grpc.Streamer,
	opts ...grpc.CallOption,
) (grpc.ClientStream, error) {
	s, err := open(ctx, desc, c, method, opts...)
	if err != nil {
		return nil, plain(err)
	}
	return plainErrors{s}, nil
}

// plainErrors is a stream whose errors are callErrors, except for io.EOF.
type plainErrors struct{ grpc.ClientStream }

func (s plainErrors) SendMsg(m any) error { return plain(s.ClientStream.SendMsg(m)) }
func (s plainErrors) RecvMsg(m any) error { return plain(s.ClientStream.RecvMsg(m)) }
