package auth

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/lib/limits"
)

// Settings of an Authenticator.
type Settings struct {
	// Secrets are the cluster's own, which masters, workers and all programs without a user share.
	// The first is the newest; the others are for a change of the secret without a stop.
	Secrets []string
	// Keyring returns further secrets of the cluster, which come with the machine's certificate and may
	// change; the newest first. nil: there are none.
	Keyring func() []string
	// Users has the secrets of users, and newer ones of the cluster; nil: none.
	Users *SecretsFile
	// Managed returns the secrets of the users whom the cluster manages; nil: there can be none. It does
	// not enable authentication.
	Managed func() []Secret
	// AwaitManaged returns nil when Managed has all users, which a starting master has yet to
	// learn. Until then a peer with an unknown secret waits. nil: Managed always has them.
	AwaitManaged func(context.Context) error
	// Method is tried first with a peer that has not connected to us before.
	Method Method
	// SkipProbe dials as Spark's programs do, without a check that the peer understands Method. It is
	// for those who dial only masters, which understand all.
	SkipProbe bool
	// AllowPlain admits peers without authentication too, while a running cluster is changed over.
	AllowPlain bool
	// NoDigest refuses DIGEST-MD5 without TLS.
	NoDigest bool
	// OnlyGCM refuses all but AES/GCM: an attacker between two peers can change what AES/CTR
	// encrypts without being detected (CVE-2025-55039).
	OnlyGCM bool
	// TLS encrypts connections; nil: they are as the peers' handshakes leave them.
	TLS *TLS
}

// Enabled reports whether peers are authenticated.
func (s Settings) Enabled() bool { return len(s.Secrets) > 0 || s.Users != nil || s.Keyring != nil }

// Authenticator authenticates the peers of this process. A nil one passes all connections on as
// they are.
type Authenticator struct {
	settings Settings
	complete atomic.Bool // Settings.AwaitManaged has succeeded

	mu    sync.Mutex
	known map[string]Credential // by the address that a peer announces
	hints map[string][]Secret   // by the peer's host, the most recent first
}

// New returns an Authenticator, or nil if the settings ask for none.
func New(s Settings) *Authenticator {
	if !s.Enabled() && s.TLS == nil {
		return nil
	}
	return &Authenticator{settings: s, known: map[string]Credential{}}
}

// Enabled reports whether peers are authenticated.
func (a *Authenticator) Enabled() bool { return a != nil && a.settings.Enabled() }

// Credential is how a peer has authenticated. The zero value is that of a peer that did not.
type Credential struct {
	Method Method
	Secret // by which it has authenticated
	TLS    bool
	// Name is what the peer calls itself if that is not what all of Spark's RPC do: clients of a shuffle
	// service give the id of their application.
	Name string
}

// Refusal is the reason why one side does not accept the other. The refused side reads it in its
// log.
type Refusal string

func (r Refusal) Error() string { return string(r) }

// refusedAsk is a Refusal that the peer is to be told as the answer to an ask.
type refusedAsk struct {
	id uint64
	Refusal
}

const (
	errSecret = Refusal("this cluster does not know the secret (spark.authenticate.secret); if yours was " +
		"rotated, log in again and run clusterctl env")
	errStarting = Refusal("this master has just started and does not know all users yet: try again, or use " +
		"another master")
	errPlain = Refusal("this cluster authenticates its peers: set spark.authenticate=true and " +
		"spark.authenticate.secret")
	errNoCTR = Refusal("this cluster accepts AES/GCM only: set spark.network.crypto.cipher=AES/GCM/NoPadding")
	errNoTLS = Refusal("this cluster encrypts Spark's RPC: set spark.ssl.rpc.enabled=true")
	errInTLS = Refusal("spark.network.crypto.enabled cannot be combined with spark.ssl.rpc.enabled, which already " +
		"encrypts all traffic: disable it")
	errNoDigest = Refusal("this cluster does not accept DIGEST-MD5: set spark.network.crypto.enabled=true")
)

const (
	// handshakeTimeout bounds the whole handshake of an accepted connection, and refusedTimeout
	// what a refused peer may still do: it closes the connection, or tries the other handshake.
	handshakeTimeout = 10 * time.Second
	refusedTimeout   = 2 * time.Second
	// managedTimeout is the part of handshakeTimeout in which a peer waits for AwaitManaged.
	managedTimeout = 8 * time.Second
	maxTries       = 3
	// maxKnown bounds how many peers are remembered.
	maxKnown = 1 << 14
)

// Accept authenticates the peer of an accepted connection and returns the connection for its
// frames. After an error the caller closes conn.
func (a *Authenticator) Accept(conn net.Conn) (net.Conn, Credential, error) {
	if a == nil {
		return conn, Credential{}, nil
	}
	if err := conn.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return nil, Credential{}, err
	}
	safe, c, err := a.accept(newPeeked(conn))
	c.TLS = isEncrypted(conn)
	if err != nil {
		return nil, c, fmt.Errorf("authenticate %s: %w", conn.RemoteAddr(), err)
	}
	limits.Admit(conn)
	a.noteSecret(conn.RemoteAddr(), c.Secret)
	return safe, c, conn.SetDeadline(time.Time{})
}

func (a *Authenticator) accept(p *peeked) (net.Conn, Credential, error) {
	var refused error
	for range maxTries {
		handshake, err := p.peekHandshake()
		if err != nil {
			return nil, Credential{}, cmp.Or(refused, err)
		}
		conn, c, err := a.acceptOnce(p, handshake)
		r, ok := errors.AsType[refusedAsk](err)
		if !ok {
			return conn, c, err
		}
		refused = r.Refusal
		// The peer only logs the reason if the connection stays open, so it is left to the peer to
		// close it.
		_ = p.SetDeadline(time.Now().Add(refusedTimeout))
		if err := p.write(frameFailure, r.id, []byte(r.Refusal)); err != nil {
			break
		}
		if handshake == 0 {
			p.drain()
			break
		}
	}
	return nil, Credential{}, refused
}

// acceptOnce serves one handshake; 0 is none.
func (a *Authenticator) acceptOnce(p *peeked, handshake byte) (net.Conn, Credential, error) {
	s, encrypted := &a.settings, isEncrypted(p.Conn)
	noTLS := s.TLS != nil && !s.TLS.Optional && !encrypted
	if !noTLS && (!s.Enabled() || handshake == 0 && s.AllowPlain) {
		return p, Credential{}, nil
	}
	if handshake == 0 {
		reason := errPlain
		if noTLS {
			reason = errNoTLS
		}
		id, err := p.peekID()
		return nil, Credential{}, cmp.Or(err, error(refusedAsk{id, reason}))
	}
	first, err := p.readAsk()
	switch {
	case err != nil:
		return nil, Credential{}, err
	case noTLS:
		return nil, Credential{}, refusedAsk{first.id, errNoTLS}
	case handshake == tagExchange && encrypted: // the peer falls back to DIGEST-MD5, unless it is told not to
		return nil, Credential{}, refusedAsk{first.id, errInTLS}
	case handshake == tagExchange:
		return a.acceptExchange(p, first)
	case s.NoDigest && !encrypted:
		return nil, Credential{}, refusedAsk{first.id, errNoDigest}
	}
	return a.acceptDigest(p, first)
}

// findSecret calls try, which returns errSecret if the peer has none of the known secrets. If users
// may be missing, it waits for them and calls try again. A refusal answers the ask with this id.
func (a *Authenticator) findSecret(p *peeked, id uint64, try func() error) error {
	complete := a.settings.AwaitManaged == nil || a.complete.Load()
	err := try()
	if !complete && errors.Is(err, errSecret) {
		ctx, cancel := context.WithDeadline(context.Background(), p.opened.Add(managedTimeout))
		defer cancel()
		if a.settings.AwaitManaged(ctx) != nil {
			return refusedAsk{id, errStarting}
		}
		a.complete.Store(true)
		err = try()
	}
	if errors.Is(err, errSecret) {
		return refusedAsk{id, errSecret}
	}
	return err
}

// Dial returns an authenticated connection to a peer, which open connects to. A peer that is known,
// or was met by Remember, is authenticated with as it did itself; with others the methods and
// secrets are tried one after the other, each with a new connection.
func (a *Authenticator) Dial(
	ctx context.Context, peer string, open func(context.Context) (net.Conn, error),
) (net.Conn, Credential, error) {
	if a == nil {
		conn, err := open(ctx)
		return conn, Credential{}, err
	}
	candidates := a.candidates(ctx, peer)
	if len(candidates) == 0 {
		return nil, Credential{}, withoutSecret(ctx, peer, open)
	}
	var first error
	var refused []Credential
	for _, c := range candidates {
		if slices.ContainsFunc(refused, c.sameHandshake) {
			continue
		}
		conn, err := open(ctx)
		if err != nil {
			return nil, c, err
		}
		safe, err := a.dial(ctx, conn, c)
		if err == nil {
			a.Remember(peer, c)
			return safe, c, nil
		}
		conn.Close()
		if ctx.Err() != nil {
			return nil, c, fmt.Errorf("authenticate with %s: %w", peer, errors.Join(err, ctx.Err()))
		}
		if _, ok := errors.AsType[Refusal](err); ok {
			refused = append(refused, c)
		}
		if first == nil {
			first = err
		}
	}
	return nil, Credential{}, fmt.Errorf("authenticate with %s: %w", peer, first)
}

// withoutSecret returns why a peer cannot be dialled for lack of a secret. It connects all the same,
// since callers must be able to tell a peer that is gone from one that is listening.
func withoutSecret(ctx context.Context, peer string, open func(context.Context) (net.Conn, error)) error {
	conn, err := open(ctx)
	if err != nil {
		return err
	}
	conn.Close()
	user, _ := ctx.Value(userKey{}).(string)
	return fmt.Errorf("authenticate with %s: %w: %q", peer, ErrNoSecret, user)
}

// sameHandshake reports whether a refusal of one is a refusal of the other.
func (c Credential) sameHandshake(other Credential) bool {
	return c.Secret == other.Secret && c.Method.ExchangesKeys() == other.Method.ExchangesKeys() &&
		(c.Method == None) == (other.Method == None) && c.TLS == other.TLS
}

// candidates returns what is tried with a peer, the likeliest first.
func (a *Authenticator) candidates(ctx context.Context, peer string) []Credential {
	secrets := a.settings.configured()
	if user, ok := ctx.Value(userKey{}).(string); ok {
		secrets = ofUser(a.settings.secrets(), user)
	}
	var out []Credential
	add := func(c Credential) {
		if !slices.Contains(out, c) {
			out = append(out, c)
		}
	}
	a.mu.Lock()
	known, ok := a.known[peer]
	a.mu.Unlock()
	if ok && (known.Secret == Secret{} || slices.Contains(secrets, known.Secret)) {
		add(known)
	}
	if a.settings.TLS != nil {
		for _, secret := range secrets {
			add(Credential{Method: Digest, Secret: secret, TLS: true})
		}
		if len(secrets) == 0 || a.settings.AllowPlain {
			add(Credential{TLS: true})
		}
		if !a.settings.TLS.Optional {
			return out
		}
	}
	for _, m := range []Method{a.settings.Method, CTR1, CTR2, GCM1, GCM2, Digest} {
		if m == None || a.settings.NoDigest && !m.ExchangesKeys() || a.settings.OnlyGCM && m < GCM1 {
			continue
		}
		for _, secret := range secrets {
			add(Credential{Method: m, Secret: secret})
		}
	}
	if !a.settings.Enabled() || a.settings.AllowPlain {
		add(Credential{})
	}
	return out
}

// Login authenticates this side of a connection with a secret, under a name, see Credential.
func Login(ctx context.Context, conn net.Conn, m Method, secret, name string) (net.Conn, error) {
	return (&Authenticator{}).dial(ctx, conn, Credential{Method: m, Secret: Secret{Value: secret}, Name: name})
}

// Remember keeps how the peer with this address has authenticated, for connections to it. A peer that
// has not, where that is allowed, replaces none that has: any address can be claimed.
func (a *Authenticator) Remember(peer string, c Credential) {
	if a == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	_, ok := a.known[peer]
	if ok && c.Method == None && a.settings.Enabled() {
		return
	}
	if !ok && len(a.known) >= maxKnown {
		for other := range a.known { // any: it would be tried with again
			delete(a.known, other)
			break
		}
	}
	a.known[peer] = c
}

// probeTimeout is how long a peer that has exchanged keys may take to answer the probe.
const probeTimeout = time.Second

// dial authenticates this side of a new connection.
func (a *Authenticator) dial(ctx context.Context, conn net.Conn, c Credential) (net.Conn, error) {
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	if c.TLS {
		t := tls.Client(conn, a.settings.TLS.Client)
		if err := t.HandshakeContext(ctx); err != nil {
			return nil, fmt.Errorf("TLS: %w", err)
		}
		conn = t
	}
	if c.Method == None {
		return conn, nil
	}
	p := newPeeked(conn)
	if !c.Method.ExchangesKeys() {
		return dialDigest(p, c)
	}
	safe, err := dialExchange(p, c)
	if err != nil || a.settings.SkipProbe {
		return safe, err
	}
	// One that uses another cipher can take the probe for the beginning of something longer, and wait.
	timer := time.AfterFunc(probeTimeout, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	err = probe(safe)
	if !timer.Stop() && err == nil {
		err = os.ErrDeadlineExceeded
	}
	return safe, err
}
