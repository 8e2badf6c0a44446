package fetch

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"net"
	"sync"
	"testing"

	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/keystore"
)

// answers sends the same answer to each connection, after the first bytes of the request, and
// closes it.
func answers(t *testing.T, answer []byte) (address string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	over := make(chan struct{})
	go func() {
		defer close(over)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = c.Read(make([]byte, 1000))
			_, _ = c.Write(answer)
			_ = c.(*net.TCPConn).CloseWrite()
			_, _ = io.Copy(io.Discard, c) // until the other side has seen it, and closes
			c.Close()
		}
	}()
	t.Cleanup(func() {
		l.Close()
		<-over
	})
	return l.Addr().String()
}

// streamed returns an answer of a driver's file server: kind 7 is a stream of the given length, 8
// an error.
func frame(kind byte, id string, rest ...byte) []byte {
	b := binary.BigEndian.AppendUint64(nil, uint64(9+4+len(id)+len(rest)))
	b = append(b, kind)
	b = binary.BigEndian.AppendUint32(b, uint32(len(id)))
	return append(append(b, id...), rest...)
}

func counts(n int) []byte { return binary.BigEndian.AppendUint64(nil, uint64(n)) }

func text(s string) []byte { return append(binary.BigEndian.AppendUint32(nil, uint32(len(s))), s...) }

func TestSpark(t *testing.T) {
	t.Parallel()
	f := New(Config{})
	good := answers(t, append(frame(7, "/jars/a b.jar", counts(4)...), "good"...))
	if name, text := fetched(t, f, "spark://"+good+"/jars/a%20b.jar", nil); name != "a b.jar" || text != "good" {
		t.Errorf("%s: %q", name, text)
	}
	for words, c := range map[string]struct {
		answer []byte
		err    error
	}{
		`answered "Stream '/jars/x.jar' was not found."`: {frame(8, "/jars/x.jar",
			text("Stream '/jars/x.jar' was not found.")...), fs.ErrNotExist},
		`answered "java.io.IOException: bad disk"`: {frame(8, "/jars/x.jar",
			text("java.io.IOException: bad disk\n\tat x")...), nil},
		"incomplete, 4 of 1000 bytes received": {append(frame(7, "/jars/x.jar", counts(1000)...), "half"...),
			ErrTruncated},
		"9223372036854775807 bytes, the limit is": {frame(7, "/jars/x.jar", counts(1<<63-1)...), ErrTooLarge},
		"the port of its file server":             {[]byte("HTTP/1.1 400 Bad Request\r\n\r\n"), ErrProtocol},
		"closed the connection":                   {nil, io.ErrUnexpectedEOF},
	} {
		if err := refused(t, f, "spark://"+answers(t, c.answer)+"/jars/x.jar", nil, words); c.err != nil &&
			!errors.Is(err, c.err) {
			t.Errorf("%v is no %v", err, c.err)
		}
	}
	refused(t, f, "spark://127.0.0.1:1/jars/x.jar", nil, "refused", "the server is running")
	silent, _ := endless(t, "")
	refusedSoon(t, f, "spark://"+silent+"/jars/x.jar", "no data from the server for 1s")
	silent, _ = endless(t, string(append(frame(7, "/jars/x.jar", counts(1000)...), "half"...)))
	refusedSoon(t, f, "spark://"+silent+"/jars/x.jar", "no data from the server for 1s")
}

func TestSparkFetchIsCancelled(t *testing.T) {
	t.Parallel()
	silent, asked := endless(t, string(append(frame(7, "/jars/x.jar", counts(1000)...), "half"...)))
	cancelled(t, New(Config{}), "spark://"+silent+"/jars/x.jar", nil, asked)
}

func TestSparkWithSecretAndTLS(t *testing.T) {
	t.Parallel()
	const file = "../../internal/config/testdata/tls.pem"
	store, err := keystore.Open(keystore.Files{PrivateKey: file, CertChain: file})
	if err != nil {
		t.Fatal(err)
	}
	a := auth.New(auth.Settings{Secrets: []string{"s"}, TLS: &auth.TLS{Server: store.Server(), Client: store.Client()}})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		raw, err := a.Listen(l).Accept()
		if err != nil {
			return
		}
		defer raw.Close()
		if c, _, err := a.Accept(raw); err == nil {
			_, _ = c.Read(make([]byte, 1000))
			_, _ = c.Write(append(frame(7, "/jars/a.jar", counts(4)...), "good"...))
		}
	}()
	if _, text := fetched(t, New(Config{Auth: a}), "spark://"+l.Addr().String()+"/jars/a.jar", nil); text != "good" {
		t.Errorf("got %q", text)
	}
}

// accepting serves connections until the test ends, each in its own goroutine.
func accepting(t *testing.T, serve func(net.Conn)) (address string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	ctx, cancel := context.WithCancel(context.Background())
	wg.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			wg.Go(func() {
				defer c.Close()
				defer context.AfterFunc(ctx, func() { c.Close() })()
				serve(c)
			})
		}
	})
	t.Cleanup(func() {
		l.Close()
		cancel()
		wg.Wait()
	})
	return l.Addr().String()
}
