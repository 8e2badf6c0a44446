package auth

import (
	"cmp"
	"crypto/md5"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"strings"
)

// digest is one exchange of DIGEST-MD5 ("DIGEST-MD5").
type digest struct {
	nonce, cnonce, qop string
	ha1                []byte
}

const (
	realm     = "default"
	digestURI = "null/default"

	qopPlain  = "auth"
	qopSealed = "auth-conf"
)

func newDigest(secret, nonce, cnonce, qop string) digest {
	password := hash(nettyBase64(user), ":", realm, ":", nettyBase64(secret))
	return digest{nonce, cnonce, qop, hash(string(password), ":", nonce, ":", cnonce)}
}

func hash(parts ...string) []byte {
	sum := md5.Sum([]byte(strings.Join(parts, "")))
	return sum[:]
}

// value is that of response for the method AUTHENTICATE, and that of rspauth for none.
func (d digest) value(method string) string {
	a2 := method + ":" + digestURI
	if d.qop != qopPlain {
		a2 += ":00000000000000000000000000000000"
	}
	return hex.EncodeToString(hash(hex.EncodeToString(d.ha1), ":", d.nonce, ":00000001:", d.cnonce, ":", d.qop, ":",
		hex.EncodeToString(hash(a2))))
}

func (d digest) response() string { return d.value("AUTHENTICATE") }
func (d digest) rspauth() string  { return "rspauth=" + d.value("") }

// nettyBase64 encodes as io.netty.handler.codec.base64.Base64 does: with a line feed after every 76
// characters but the last.
func nettyBase64(s string) string {
	const width = 76
	text := base64.StdEncoding.EncodeToString([]byte(s))
	var b strings.Builder
	for len(text) > width {
		b.WriteString(text[:width] + "\n")
		text = text[width:]
	}
	return b.String() + text
}

func newNonce() string { return base64.StdEncoding.EncodeToString(random(30)) }

var errDirectives = errors.New("not a list of DIGEST-MD5's directives")

// parseDirectives reads key=value and key="value", separated by commas. None of the values that the
// handshake has may contain an escape.
func parseDirectives(text string) (map[string]string, error) {
	out := map[string]string{}
	for text != "" {
		key, rest, ok := strings.Cut(text, "=")
		if !ok {
			return nil, errDirectives
		}
		value := rest
		if quoted, isQuoted := strings.CutPrefix(rest, `"`); isQuoted {
			if value, rest, ok = strings.Cut(quoted, `"`); !ok {
				return nil, errDirectives
			}
			text = strings.TrimPrefix(rest, ",")
		} else {
			value, text, _ = strings.Cut(rest, ",")
		}
		out[strings.TrimSpace(key)] = value
	}
	return out, nil
}

func digestAsk(name, token string) []byte {
	return appendString(appendString([]byte{tagDigest}, cmp.Or(name, user)), token)
}

func parseDigestAsk(b []byte) (name, token string, err error) {
	if len(b) == 0 || b[0] != tagDigest {
		return "", "", fmt.Errorf("%w: no message of DIGEST-MD5", errFrame)
	}
	n, b, err := takeString(b[1:])
	if err != nil {
		return "", "", err
	}
	t, _, err := takeString(b)
	return nameOf(n), string(t), err
}

// nameOf returns a peer's name for a Credential.
func nameOf(name []byte) string {
	if string(name) == user {
		return ""
	}
	return string(name)
}

func (a *Authenticator) acceptDigest(p *peeked, first frame) (net.Conn, Credential, error) {
	name, token, err := parseDigestAsk(first.body)
	if err != nil || token != "" {
		return nil, Credential{}, cmp.Or(err, fmt.Errorf("%w: DIGEST-MD5 begins with an empty token", errFrame))
	}
	nonce := newNonce()
	challenge := fmt.Sprintf(`realm="%s",nonce="%s",qop="%s,%s",charset=utf-8,cipher="3des",algorithm=md5-sess`,
		realm, nonce, qopSealed, qopPlain)
	if err := p.write(frameAnswer, first.id, []byte(challenge)); err != nil {
		return nil, Credential{}, err
	}
	second, err := p.readAsk()
	if err != nil {
		return nil, Credential{}, err
	}
	_, token, err = parseDigestAsk(second.body)
	if err != nil {
		return nil, Credential{}, err
	}
	var d digest
	var secret Secret
	err = a.findSecret(p, second.id, func() (err error) {
		d, secret, err = a.verify(p.RemoteAddr(), nonce, token)
		return err
	})
	if err != nil {
		return nil, Credential{}, err
	}
	if err := p.write(frameAnswer, second.id, []byte(d.rspauth())); err != nil {
		return nil, Credential{}, err
	}
	if d.qop == qopSealed {
		return newSealedConn(p, d, true), Credential{Method: DigestSealed, Secret: secret, Name: name}, nil
	}
	return p, Credential{Method: Digest, Secret: secret, Name: name}, nil
}

// verify returns the digest of the secret by which the client has answered.
func (a *Authenticator) verify(from net.Addr, nonce, token string) (digest, Secret, error) {
	m, err := parseDirectives(token)
	if err != nil {
		return digest{}, Secret{}, err
	}
	qop := m["qop"]
	if qop == "" {
		qop = qopPlain
	}
	if m["nonce"] != nonce || qop != qopPlain && (qop != qopSealed || m["cipher"] != "3des") {
		return digest{}, Secret{}, errDirectives
	}
	for secret := range a.likeliest(from) {
		d := newDigest(secret.Value, nonce, m["cnonce"], qop)
		if subtle.ConstantTimeCompare([]byte(d.response()), []byte(m["response"])) == 1 {
			return d, secret, nil
		}
	}
	return digest{}, Secret{}, errSecret
}

func dialDigest(p *peeked, c Credential) (net.Conn, error) {
	challenge, err := p.ask(digestAsk(c.Name, ""))
	if err != nil {
		return nil, err
	}
	m, err := parseDirectives(string(challenge))
	if err != nil {
		return nil, err
	}
	qop, extra := qopPlain, ""
	if c.Method == DigestSealed {
		qop, extra = qopSealed, `,cipher="3des"`
	}
	d := newDigest(c.Value, m["nonce"], newNonce(), qop)
	answer, err := p.ask(digestAsk(c.Name, fmt.Sprintf(`charset=utf-8,username="%s",realm="%s",nonce="%s",nc=00000001,`+
		`cnonce="%s",digest-uri="%s",maxbuf=65536,response=%s,qop=%s%s`, nettyBase64(user), realm, d.nonce, d.cnonce,
		digestURI, d.response(), qop, extra)))
	if err != nil {
		return nil, err
	}
	if subtle.ConstantTimeCompare(answer, []byte(d.rspauth())) != 1 {
		return nil, errSecret
	}
	if c.Method == DigestSealed {
		return newSealedConn(p, d, false), nil
	}
	return p, nil
}
