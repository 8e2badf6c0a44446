package auth

import (
	"bytes"
	"context"
	"crypto/cipher"
	"crypto/ecdh"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

const secret = "a secret that is so long that Netty's base64 puts a line feed into it"

var allMethods = []Method{Digest, DigestSealed, CTR1, CTR2, GCM1, GCM2}

// peer is a process that authenticates who connects to it, and echoes frames of type 9. Like Spark's
// it has no streams.
type peer struct {
	net.Listener
	auth     *Authenticator
	accepted chan accepted
	conns    atomic.Int32
	only     Method // what it takes; None: all
	silent   bool   // on its first connection, once keys are exchanged
}

type accepted struct {
	by  Credential
	err error
}

func newPeer(t *testing.T, s Settings, change ...func(*peer)) *peer {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &peer{Listener: ln, auth: New(s), accepted: make(chan accepted, 100)}
	for _, f := range change {
		f(p)
	}
	t.Cleanup(func() { ln.Close() })
	accepting := p.auth.Listen(ln)
	go func() {
		for {
			conn, err := accepting.Accept()
			if err != nil {
				return
			}
			p.conns.Add(1)
			go p.serve(conn)
		}
	}()
	return p
}

func (p *peer) serve(conn net.Conn) {
	defer conn.Close()
	accept := p.auth.Accept
	if p.only != None {
		accept = func(c net.Conn) (net.Conn, Credential, error) { return p.auth.acceptOnly(p.only, c) }
	}
	safe, by, err := accept(conn)
	p.accepted <- accepted{by, err}
	if err != nil {
		return
	}
	if p.silent && p.conns.Load() == 1 {
		_, _ = io.Copy(io.Discard, safe)
		return
	}
	for {
		head := make([]byte, frameHeader)
		if _, err := io.ReadFull(safe, head); err != nil {
			return
		}
		n := binary.BigEndian.Uint64(head)
		if n > 1<<20 { // bytes that another cipher has made
			return
		}
		body := make([]byte, n-frameHeader)
		if _, err := io.ReadFull(safe, body); err != nil {
			return
		}
		if head[8] == frameStreamRequest {
			body = appendString(body, "not found")
			head = append(binary.BigEndian.AppendUint64(nil, uint64(frameHeader+len(body))), frameStreamFailure)
		}
		if _, err := safe.Write(append(head, body...)); err != nil {
			return
		}
	}
}

func (p *peer) open(ctx context.Context) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", p.Addr().String())
}

func (p *peer) dial(t *testing.T, a *Authenticator) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	c, _, err := a.Dial(ctx, p.Addr().String(), p.open)
	if err == nil {
		t.Cleanup(func() { c.Close() })
	}
	return c, err
}

func echo(t *testing.T, c net.Conn) {
	t.Helper()
	for _, size := range []int{0, 1, 300, 32<<10 - 16, 32 << 10, 200_000} {
		frame := append(binary.BigEndian.AppendUint64(nil, uint64(frameHeader+size)), 9)
		for range size {
			frame = append(frame, byte(rand.Uint32()))
		}
		sent := slices.Clone(frame)
		if _, err := c.Write(frame); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(frame, sent) {
			t.Error("Write has changed what it was given")
		}
		got := make([]byte, len(frame))
		if _, err := io.ReadFull(c, got); err != nil || !bytes.Equal(got, sent) {
			t.Fatalf("%d bytes came back otherwise: %v", size, err)
		}
	}
}

// Every method works in both directions, and the accepting side finds out which one it is.
func TestMethods(t *testing.T) {
	t.Parallel()
	for _, m := range allMethods {
		server := newPeer(t, Settings{Secrets: []string{"new", secret}})
		c, err := server.dial(t, New(Settings{Secrets: []string{secret}, Method: m}))
		if err != nil {
			t.Fatalf("%s: %v", m, err)
		}
		if got := <-server.accepted; got != (accepted{Credential{Method: m, Secret: Secret{Value: secret}}, nil}) {
			t.Errorf("%s was taken for %+v", m, got)
		}
		echo(t, c)
	}
}

// Who dials a peer whose settings differ finds them out, and remembers them.
func TestDialFindsOut(t *testing.T) {
	t.Parallel()
	client := New(Settings{Secrets: []string{"new", secret}, Method: CTR1})
	for _, s := range []Settings{
		{Secrets: []string{secret}}, {Secrets: []string{secret}, NoDigest: true}, {Secrets: []string{"new"}},
	} {
		server := newPeer(t, s)
		for range 2 {
			c, err := server.dial(t, client)
			if err != nil {
				t.Fatal(err)
			}
			echo(t, c)
		}
		if n := int(server.conns.Load()); n > len(s.Secrets)+2 {
			t.Errorf("%+v: %d connections for two", s, n)
		}
	}
}

// Spark's processes know one version and cipher, and close the connection where the other side uses
// another.
func TestDialAnotherCipher(t *testing.T) {
	t.Parallel()
	for _, theirs := range []Method{CTR1, CTR2, GCM1, GCM2} {
		server := newPeer(t, Settings{Secrets: []string{secret}}, func(p *peer) { p.only = theirs })
		c, err := server.dial(t, New(Settings{Secrets: []string{secret}, Method: CTR1}))
		if err != nil {
			t.Errorf("%s: %v", theirs, err)
			continue
		}
		echo(t, c)
	}
}

// A peer can wait for more after a probe in another cipher. The next one is tried then.
func TestDialSilentPeer(t *testing.T) {
	t.Parallel()
	server := newPeer(t, Settings{Secrets: []string{secret}}, func(p *peer) { p.silent = true })
	c, err := server.dial(t, New(Settings{Secrets: []string{secret}, Method: CTR1}))
	if err != nil {
		t.Fatal(err)
	}
	echo(t, c)
}

// acceptOnly is Accept for one method.
func (a *Authenticator) acceptOnly(m Method, conn net.Conn) (net.Conn, Credential, error) {
	p := newPeeked(conn)
	request, err := p.readAsk()
	if err != nil {
		return nil, Credential{}, err
	}
	s, by, answer, err := a.respond(nil, request.body)
	if err != nil {
		return nil, Credential{}, err
	}
	if err := p.write(frameAnswer, request.id, answer); err != nil {
		return nil, Credential{}, err
	}
	if m == GCM1 || m == GCM2 {
		return newGCMConn(p, s.key(m.version())), Credential{Method: m, Secret: by}, nil
	}
	block, in, out := s.ctr(m.version())
	return newCTRConn(p, cipher.NewCTR(block, in), cipher.NewCTR(block, out)), Credential{Method: m, Secret: by}, nil
}

// What is refused says why, and the refused side is told.
func TestRefusals(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		server, client Settings
		want           Refusal
	}{
		"secret": {Settings{Secrets: []string{secret}},
			Settings{Secrets: []string{"x"}, Method: CTR1}, errSecret},
		"secret, by digest": {Settings{Secrets: []string{secret}},
			Settings{Secrets: []string{"x"}, Method: Digest}, errSecret},
		"digest": {Settings{Secrets: []string{secret}, NoDigest: true},
			Settings{Secrets: []string{"x"}, Method: Digest},
			errNoDigest},
	} {
		server := newPeer(t, c.server)
		if _, err := server.dial(t, New(c.client)); !errors.Is(err, c.want) {
			t.Errorf("%s: the client learns %v", name, err)
		}
		// The client has tried several ways, each by a connection of its own; they may end in any order.
		for late := time.After(time.Minute); ; {
			select {
			case got := <-server.accepted:
				if !errors.Is(got.err, c.want) {
					continue
				}
			case <-late:
				t.Errorf("%s: the server does not say %v", name, c.want)
			}
			break
		}
	}
}

// While peers without a secret are accepted, one of them cannot have others dialled without it.
func TestClaimedAddress(t *testing.T) {
	t.Parallel()
	a := New(Settings{Secrets: []string{"s"}, AllowPlain: true})
	real := Credential{Method: GCM2, Secret: Secret{Value: "s"}}
	a.Remember("driver:1", real)
	a.Remember("driver:1", Credential{})
	if first := a.candidates(t.Context(), "driver:1")[0]; first != real {
		t.Errorf("it is dialled as %+v", first)
	}
}

// A peer without authentication is told to use it, unless both are admitted.
func TestPlainPeers(t *testing.T) {
	t.Parallel()
	ask := appendString(binary.BigEndian.AppendUint64(append(binary.BigEndian.AppendUint64(nil, askHeader+3),
		frameAsk), 7), "\x00\x00x")
	server := newPeer(t, Settings{Secrets: []string{secret}})
	c, err := server.dial(t, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Write(ask); err != nil {
		t.Fatal(err)
	}
	f, err := newPeeked(c).read()
	if err != nil || f.kind != frameFailure || f.id != 7 ||
		!strings.Contains(string(f.body), "spark.authenticate=true") {
		t.Errorf("the answer is %+v, %v", f, err)
	}
	server = newPeer(t, Settings{Secrets: []string{secret}, AllowPlain: true})
	if c, err = server.dial(t, nil); err != nil {
		t.Fatal(err)
	}
	echo(t, c)
	if got := <-server.accepted; got != (accepted{}) {
		t.Errorf("it was taken for %+v", got)
	}
	plain := newPeer(t, Settings{})
	if c, err = plain.dial(t, New(Settings{Secrets: []string{secret}, AllowPlain: true})); err == nil {
		echo(t, c)
	}
}

// exchanged returns the session of a recorded key exchange, of which the server's private key is
// known. All is in hexadecimal.
func exchanged(secret, client, server, key string) (session, error) {
	var decoded [3][]byte
	for i, text := range []string{client, server, key} {
		b, err := hex.DecodeString(text)
		if err != nil {
			return session{}, err
		}
		decoded[i] = b
	}
	m, err := parseExchange(decoded[0])
	if err != nil {
		return session{}, err
	}
	other, err := m.openKey(secret, nil)
	if err != nil {
		return session{}, err
	}
	own := must(ecdh.X25519().NewPrivateKey(decoded[2]))
	return newSession(own, other, decoded[0], decoded[1])
}

// FuzzAccept: whatever an unauthenticated client sends, it is not taken for a peer.
func FuzzAccept(f *testing.F) {
	for _, body := range []string{
		string(digestAsk("", "")), string(digestAsk("", `nonce="x",response=`)), "\xfb", "\x00\x00",
		string(exchangeMessage{[]byte(user), random(16), random(60)}.encode()),
	} {
		b := append(binary.BigEndian.AppendUint64(nil, uint64(askHeader+len(body))), frameAsk)
		f.Add(appendString(binary.BigEndian.AppendUint64(b, 1), body))
	}
	f.Fuzz(func(t *testing.T, sent []byte) {
		a := New(Settings{Secrets: []string{secret}})
		c := &replayConn{in: bytes.NewReader(sent)}
		if _, by, err := a.Accept(c); err == nil {
			t.Errorf("%x was taken for a peer by %s", sent, by.Method)
		}
	})
}

type replayConn struct {
	net.Conn
	in io.Reader
}

func (s *replayConn) Read(b []byte) (int, error)  { return s.in.Read(b) }
func (s *replayConn) Write(b []byte) (int, error) { return len(b), nil }
func (s *replayConn) SetDeadline(time.Time) error { return nil }
func (s *replayConn) RemoteAddr() net.Addr        { return &net.TCPAddr{} }
func (s *replayConn) Close() error                { return nil }

// The vectors of docs/internals/spark-authentication.md were recorded with a driver of Spark 3.5.9.
func TestVectors(t *testing.T) {
	t.Parallel()
	d := newDigest("s3cret", "Jk4jbCu9uYSMgwQAXTidzjcq8JaBp5e56QV3XrLK", "++vqfzfbTNk/8Px+2ZXbKlKTtkTDanotZ04BU8gs",
		qopPlain)
	if got := d.response() + " " + d.rspauth(); got !=
		"7c39be257db435005aa394d3e3b38a7f rspauth=b930e887f477a31cd12586bd2e1ea587" {
		t.Error(got)
	}
	const client = "fb0000000d737061726b5361736c5573657200000010aef5f15f67431b9209d10b50379384ab0000" +
		"003c480568c3390799912ce1e705bf52235b57caea0eaf5c046b633a933e8766f450efb02e7c65a4" +
		"a303e95d19950ba8e43015e4948dba46c7ddd20a0e55"
	const server = "fb0000000d737061726b5361736c5573657200000010cae2bebd23707d602982fa6021fd272b0000" +
		"003c36587b11a97e9d1463b3a8ab4a48c47182fb053d9f49b91904a9f49d198d6bd40e03c596f74b" +
		"50a6683b83d1cad88222f9d33eaa651caa80b8368e5b"
	s, err := exchanged("s3cret", client, server, "0e7e19b0d09081fcd6e14e75dbf559a4e0c05bc47c9ea84f896091d792e28e35")
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprintf("%x %x", s.shared, s.key(2)); got !=
		"fedf1ef07c47a72ad3f7876152cc372136fedd80756b7eeca662952cec22fc42 b8096734d4cd3e30aba34f359f14271a" {
		t.Error(got)
	}
}
