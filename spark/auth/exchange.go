package auth

import (
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"net"
	"slices"
)

// exchangeMessage is one of the two messages of the key exchange ("Key exchange").
type exchangeMessage struct {
	user, salt, sealed []byte
}

func (m exchangeMessage) encode() []byte {
	b := append(make([]byte, 0, 1+3*4+len(m.user)+len(m.salt)+len(m.sealed)), tagExchange)
	for _, field := range [][]byte{m.user, m.salt, m.sealed} {
		b = appendString(b, string(field))
	}
	return b
}

func parseExchange(b []byte) (m exchangeMessage, err error) {
	if len(b) == 0 || b[0] != tagExchange {
		return m, fmt.Errorf("%w: no message of a key exchange", errFrame)
	}
	b = b[1:]
	for _, field := range []*[]byte{&m.user, &m.salt, &m.sealed} {
		if *field, b, err = takeString(b); err != nil {
			return m, err
		}
	}
	return m, nil
}

// aead returns the cipher of the message's public key, and the data that it authenticates.
// transcript is what was sent before.
func (m exchangeMessage) aead(secret string, transcript []byte) (cipher.AEAD, []byte) {
	context := slices.Concat(m.user, m.salt, transcript)
	return newGCM(deriveKey([]byte(secret), m.salt, context, 16)), context
}

const ivSize = 12

// newKey returns a private key for one exchange.
func newKey() *ecdh.PrivateKey { return must(ecdh.X25519().GenerateKey(rand.Reader)) }

// deriveKey is HKDF with SHA-256.
func deriveKey(secret, salt, info []byte, size int) []byte {
	return must(hkdf.Key(sha256.New, secret, salt, string(info), size))
}

// must panics on an error of a cryptographic function. These fail only for sizes that this package
// never uses.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// sealKey makes the message that carries the public key of a private one.
func sealKey(secret string, user []byte, private *ecdh.PrivateKey, transcript []byte) exchangeMessage {
	m := exchangeMessage{user: user, salt: random(16)}
	aead, context := m.aead(secret, transcript)
	iv := random(ivSize)
	m.sealed = aead.Seal(iv, iv, private.PublicKey().Bytes(), context)
	return m
}

// openKey returns the public key of a message; an error says that it was made with another secret.
func (m exchangeMessage) openKey(secret string, transcript []byte) (*ecdh.PublicKey, error) {
	if len(m.sealed) < ivSize {
		return nil, fmt.Errorf("%w: no key", errFrame)
	}
	aead, context := m.aead(secret, transcript)
	key, err := aead.Open(nil, m.sealed[:ivSize], m.sealed[ivSize:], context)
	if err != nil {
		return nil, err
	}
	public, err := ecdh.X25519().NewPublicKey(key)
	if err != nil {
		return nil, fmt.Errorf("%w: a key of %d bytes", errFrame, len(key))
	}
	return public, nil
}

func newAES(key []byte) cipher.Block { return must(aes.NewCipher(key)) }

func newGCM(key []byte) cipher.AEAD { return must(cipher.NewGCM(newAES(key))) }

func random(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails
	return b
}

// session is what both sides know after the exchange.
type session struct {
	shared    []byte
	extracted []byte // all keys and IVs are expanded from it
}

func newSession(own *ecdh.PrivateKey, other *ecdh.PublicKey, client, server []byte) (session, error) {
	shared, err := own.ECDH(other)
	if err != nil {
		return session{}, fmt.Errorf("%w: a key of low order", errFrame)
	}
	return session{shared, must(hkdf.Extract(sha256.New, shared, slices.Concat(client, server)))}, nil
}

// expand returns the 16 bytes with a name.
func (s session) expand(name string) []byte {
	return must(hkdf.Expand(sha256.New, s.extracted, name, aes.BlockSize))
}

func (s session) key(version int) []byte {
	if version == 1 {
		return s.shared
	}
	return s.expand("derivedKey")
}

// ctr returns the cipher and the IV of each direction.
func (s session) ctr(version int) (block cipher.Block, toServer, toClient []byte) {
	return newAES(s.key(version)), s.expand("outputIv"), s.expand("inputIv")
}

func (a *Authenticator) acceptExchange(p *peeked, request frame) (net.Conn, Credential, error) {
	var s session
	var secret Secret
	var answer []byte
	err := a.findSecret(p, request.id, func() (err error) {
		s, secret, answer, err = a.respond(p.RemoteAddr(), request.body)
		return err
	})
	if err != nil {
		return nil, Credential{}, err
	}
	if err := p.write(frameAnswer, request.id, answer); err != nil {
		return nil, Credential{}, err
	}
	conn, c, err := detect(p, s, secret)
	if m, _ := parseExchange(request.body); err == nil { // it was parsed before
		c.Name = nameOf(m.user)
	}
	if err == nil && a.settings.OnlyGCM && c.Method < GCM1 {
		return nil, Credential{}, errNoCTR
	}
	return conn, c, err
}

// respond makes the answer to a client's message with the secret that opens it.
func (a *Authenticator) respond(from net.Addr, request []byte) (s session, by Secret, answer []byte, err error) {
	m, err := parseExchange(request)
	if err != nil {
		return s, by, nil, err
	}
	for secret := range a.likeliest(from) {
		other, err := m.openKey(secret.Value, nil)
		if err != nil {
			continue
		}
		own := newKey()
		answer := sealKey(secret.Value, m.user, own, request).encode()
		s, err := newSession(own, other, request, answer)
		return s, secret, answer, err
	}
	return s, by, nil, errSecret
}

// detect finds out version and cipher by the first bytes that the client sends ("A server can find
// out").
func detect(p *peeked, s session, secret Secret) (net.Conn, Credential, error) {
	first, err := p.in.Peek(frameHeader)
	if err != nil {
		return nil, Credential{}, err
	}
	for _, m := range []Method{GCM1, GCM2} {
		if first[0]|first[1]|first[2] == 0 && int(first[8]) == gcmHeader(s.key(m.version())) {
			return newGCMConn(p, s.key(m.version())), Credential{Method: m, Secret: secret}, nil
		}
	}
	for _, m := range []Method{CTR1, CTR2} {
		plain := make([]byte, frameHeader)
		block, in, out := s.ctr(m.version())
		cipher.NewCTR(block, in).XORKeyStream(plain, first)
		if plain[0]|plain[1]|plain[2] == 0 && plain[8] <= 12 {
			return newCTRConn(p, cipher.NewCTR(block, in), cipher.NewCTR(block, out)),
				Credential{Method: m, Secret: secret}, nil
		}
	}
	return nil, Credential{}, fmt.Errorf("%w: no cipher fits what follows the key exchange", errFrame)
}

func dialExchange(p *peeked, c Credential) (net.Conn, error) {
	own := newKey()
	request := sealKey(c.Value, []byte(cmp.Or(c.Name, user)), own, nil).encode()
	answer, err := p.ask(request)
	if err != nil {
		return nil, err
	}
	m, err := parseExchange(answer)
	if err != nil {
		return nil, err
	}
	other, err := m.openKey(c.Value, request)
	if err != nil {
		return nil, errSecret
	}
	s, err := newSession(own, other, request, answer)
	if err != nil {
		return nil, err
	}
	v := c.Method.version()
	if c.Method == GCM1 || c.Method == GCM2 {
		return newGCMConn(p, s.key(v)), nil
	}
	block, out, in := s.ctr(v)
	return newCTRConn(p, cipher.NewCTR(block, in), cipher.NewCTR(block, out)), nil
}
