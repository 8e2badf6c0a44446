package dial

import (
	"context"
	"fmt"
	"io"
	"net"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
)

// maxPiece is the size of one message.
const maxPiece = 32 << 10

type stream = grpc.BidiStreamingClient[clusterpb.TunnelData, clusterpb.TunnelData]

// Tunnel returns one end of a tunnel as soon as the other end is there. first says which tunnel it is:
// that to the driver of an application, or the one that a driver accepts. The context is that of
// opening alone.
func Tunnel(ctx context.Context, master clusterpb.ApplicationsClient, first *clusterpb.TunnelData) (net.Conn, error) {
	open, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, cancel)
	s, err := master.Tunnel(open)
	if err == nil {
		err = s.Send(first)
		if _, answer := s.Recv(); answer != nil { // has the reason if Send has failed
			err = answer
		}
	}
	if err == nil && !stop() {
		err = context.Cause(ctx)
	}
	if err != nil {
		cancel()
		return nil, fmt.Errorf("open a tunnel through a master: %w", err)
	}
	here, there := net.Pipe()
	go func() {
		defer cancel()
		defer there.Close()
		receive(s, there)
	}()
	go func() {
		defer there.Close() // ends the other direction, too
		send(s, there)
		cancel()
	}()
	return here, nil
}

func receive(s stream, to io.Writer) {
	for {
		m, err := s.Recv()
		if err != nil {
			return
		}
		if _, err := to.Write(m.GetData()); err != nil {
			return
		}
	}
}

func send(s stream, from io.Reader) {
	for {
		piece := make([]byte, maxPiece) // gRPC may keep it for a while
		n, err := from.Read(piece)
		if err != nil || s.Send(&clusterpb.TunnelData{Data: piece[:n]}) != nil {
			return
		}
	}
}
