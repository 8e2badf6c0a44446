package fetch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"strings"

	"github.com/firesteel/firesteel/spark/wire"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

// openSpark opens a file of a driver's file server: /jars/NAME, /files/NAME or one in a directory
// such as /classes/ (NettyStreamManager).
func openSpark(ctx context.Context, r *request) (source, error) {
	kind, name, _ := strings.Cut(strings.TrimPrefix(r.url.Path, "/"), "/")
	if r.url.Hostname() == "" || r.url.Port() == "" || kind == "" || name == "" {
		return source{}, fmt.Errorf("%w: write spark://HOST:PORT/jars/NAME or spark://HOST:PORT/files/NAME", ErrURL)
	}
	var conn net.Conn
	err := account.AsWorker(func() (err error) { // a driver's account cannot read the file of secrets
		conn, _, err = r.cfg.Auth.Dial(ctx, r.url.Host, func(ctx context.Context) (net.Conn, error) {
			return r.conns.dial(ctx, "tcp", r.url.Host)
		})
		return err
	})
	if err != nil {
		return source{}, err
	}
	body, size, err := wire.RequestStream(conn, r.url.Path)
	if err == nil {
		return source{body: readCloser{Reader: body, Closer: conn}, size: size}, nil
	}
	conn.Close()
	var refused *wire.StreamError
	switch {
	case errors.As(err, &refused) && strings.Contains(refused.Text, "not found"):
		err = fmt.Errorf("the driver answered %q: %w", refused.Text, fs.ErrNotExist)
	case errors.As(err, &refused):
		err = fmt.Errorf("the driver answered %q", refused.Text)
	case errors.Is(err, wire.ErrFrame), errors.Is(err, wire.ErrFrameTooLarge):
		err = fmt.Errorf("%w from the driver, check that it is the port of its file server (spark.driver.port): %w",
			ErrProtocol, err)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		err = fmt.Errorf("the driver closed the connection, check that it is running and has the same "+
			"spark.ssl.rpc.enabled as this worker: %w", io.ErrUnexpectedEOF)
	}
	return source{}, err
}

type readCloser struct {
	io.Reader
	io.Closer
}
