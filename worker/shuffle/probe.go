package shuffle

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/resolve"
)

// listener is what listens on the shuffle service's port.
type listener int

const (
	noListener listener = iota
	shuffleService
	otherProgram
)

// probeTimeout bounds a request to a shuffle service, whose JVM may be collecting garbage.
const probeTimeout = 5 * time.Second

// A program that ends breaks the connection instead of answering, such as the shuffle service of a
// worker that was killed a moment ago. It is asked again, so often and so long.
const (
	brokenProbes = 20
	brokenPause  = 250 * time.Millisecond
)

// identifyHolder is identifyListener for a port that may be becoming free.
func identifyHolder(ctx context.Context, host string, port int) (listener, error) {
	for n := 1; ; n++ {
		holder, err := identifyListener(ctx, host, port)
		broken := errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) || errors.Is(err, io.EOF)
		if !broken || n == brokenProbes || !delay.For(ctx, brokenPause) {
			return holder, err
		}
	}
}

// identifyListener finds out what listens on the port. It asks for the local directories of no
// executors of no application (GetLocalDirsForExecutors). Only a shuffle service answers that with
// an empty list.
func identifyListener(ctx context.Context, host string, port int) (listener, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	conn, err := resolve.Dial(ctx, config.HostPort(host, port))
	if errors.Is(err, syscall.ECONNREFUSED) {
		return noListener, nil
	}
	if err != nil {
		return otherProgram, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if _, err := conn.Write(localDirsRequest()); err != nil {
		return otherProgram, err
	}
	return readAnswer(conn)
}

// Types of org.apache.spark.network.protocol.Message and of BlockTransferMessage.
const (
	frameRequest, frameResponse, frameFailure = 3, 4, 5
	getLocalDirs, localDirs                   = 10, 11
	frameHeader                               = 8 + 1 + 8 + 4 // length, type, request id, length of the body
	probeID                                   = 1
	maxAnswer                                 = 1 << 20
)

func localDirsRequest() []byte {
	body := []byte{getLocalDirs, 0, 0, 0, 0, 0, 0, 0, 0} // an empty application id, and no executors
	b := binary.BigEndian.AppendUint64(nil, uint64(frameHeader+len(body)))
	b = append(b, frameRequest)
	b = binary.BigEndian.AppendUint64(b, probeID)
	b = binary.BigEndian.AppendUint32(b, uint32(len(body)))
	return append(b, body...)
}

func readAnswer(r io.Reader) (listener, error) {
	head := make([]byte, frameHeader)
	if _, err := io.ReadFull(r, head); err != nil {
		return otherProgram, fmt.Errorf("read the response: %w", err)
	}
	length := binary.BigEndian.Uint64(head)
	if id := binary.BigEndian.Uint64(head[9:]); id != probeID || length < frameHeader || length > maxAnswer {
		return otherProgram, nil
	}
	body := make([]byte, length-frameHeader)
	if _, err := io.ReadFull(r, body); err != nil {
		return otherProgram, fmt.Errorf("read the response: %w", err)
	}
	switch head[8] {
	case frameResponse:
		if len(body) > 0 && body[0] == localDirs {
			return shuffleService, nil
		}
	case frameFailure:
		// A service with authentication refuses the request with such an error (SaslRpcHandler,
		// AuthRpcHandler).
		if text := bytes.ToLower(body); bytes.Contains(text, []byte("sasl")) || bytes.Contains(text, []byte("auth")) {
			return shuffleService, nil
		}
	}
	return otherProgram, nil
}
