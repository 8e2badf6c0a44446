package token

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// Token is what can be read from a token's text, except for the secret.
type Token struct {
	ID string
	// Role is the role of machines that join by it; RoleNone for a person's token, whose role the
	// cluster knows.
	Role fsm.Role
	// Fingerprint is that of the cluster's authority: the SHA-256 of its certificate in lower-case
	// hexadecimal digits.
	Fingerprint string
}

const (
	prefix = "fs-"
	user   = "user" // in the place of the role

	idLength     = 10 // characters of base32: 50 bits
	secretLength = 26 // 130 bits
	// maxLength bounds what is hashed for a caller that has not been checked.
	maxLength = 256
)

// Variable is the environment variable with the token of a person or of a machine that joins. It is not
// handed on to programs of the cluster.
const Variable = "FIRESTEEL_TOKEN"

// Pattern finds tokens in a text.
var Pattern = regexp.MustCompile(`fs-(user|worker|master)-[0-9a-f]{64}-[a-z2-7]+-[a-z2-7]+`)

// ErrMalformed is returned for a text that is no token.
var ErrMalformed = errors.New(
	"invalid token: a token begins with fs-user-, fs-worker- or fs-master-, and must be copied in full")

// Spec says what a new token permits.
type Spec struct {
	Role        fsm.Role
	User        string   // for people
	Groups      []string // likewise
	Note        string   // what it is for
	Fingerprint string   // of the cluster's authority
	At          time.Time
	TTL         time.Duration // 0: it does not expire
	Uses        int           // 0: any number
}

// New returns the text of a new token, which is shown once and not stored, and its record.
func New(s Spec) (text string, record fsm.Token, err error) {
	kind := user
	switch {
	case s.Role.Machine():
		kind = s.Role.String()
	case !s.Role.Person():
		return "", fsm.Token{}, fmt.Errorf("invalid token role %s", s.Role)
	}
	if !isFingerprint(s.Fingerprint) {
		return "", fsm.Token{}, fmt.Errorf("invalid CA fingerprint %q: expected %d hexadecimal digits",
			s.Fingerprint, 2*sha256.Size)
	}
	id := random(idLength)
	text = prefix + strings.Join([]string{kind, s.Fingerprint, id, random(secretLength)}, "-")
	record = fsm.Token{ID: id, Hash: Hash(text), Role: s.Role, User: s.User, Groups: s.Groups, Note: s.Note,
		Created: s.At.UnixMilli(), Uses: s.Uses}
	if s.TTL > 0 {
		record.Expires = s.At.Add(s.TTL).UnixMilli()
	}
	return text, record, nil
}

// random returns n random characters of base32, in lower case.
func random(n int) string {
	var b strings.Builder
	for b.Len() < n {
		b.WriteString(rand.Text())
	}
	return strings.ToLower(b.String()[:n])
}

// Parse reads a token's text. It does not say whether the token is valid.
func Parse(text string) (Token, error) {
	text = strings.TrimSpace(text)
	if len(text) > maxLength {
		return Token{}, ErrMalformed
	}
	text, ok := strings.CutPrefix(text, prefix)
	parts := strings.Split(text, "-")
	if !ok || len(parts) != 4 || !isFingerprint(parts[1]) {
		return Token{}, ErrMalformed
	}
	id, secret := parts[2], parts[3]
	if len(id) != idLength || len(secret) != secretLength || !isBase32(id+secret) {
		return Token{}, ErrMalformed
	}
	t := Token{ID: id, Fingerprint: parts[1]}
	if parts[0] != user {
		role, err := fsm.ParseRole(parts[0])
		if err != nil || !role.Machine() {
			return Token{}, ErrMalformed
		}
		t.Role = role
	}
	return t, nil
}

func isBase32(s string) bool {
	return strings.Trim(s, "abcdefghijklmnopqrstuvwxyz234567") == ""
}

func isFingerprint(s string) bool {
	b, err := hex.DecodeString(s)
	return err == nil && len(b) == sha256.Size && s == strings.ToLower(s)
}

// Hash returns what the cluster keeps of a token. The secret is random and long, so that a plain
// hash is enough.
func Hash(text string) []byte {
	sum := sha256.Sum256([]byte(strings.TrimSpace(text)))
	return sum[:]
}

// Matches reports whether the text is that of the record's token, in constant time.
func Matches(record *fsm.Token, text string) bool {
	return subtle.ConstantTimeCompare(record.Hash, Hash(text)) == 1
}

// ErrUnknown is returned for a token that the cluster does not have.
var ErrUnknown = errors.New("token not found in this cluster")

// Check returns the record of a person's token if it is valid. For machines there is fsm.UseToken,
// which counts.
func Check(s *fsm.State, text string, at time.Time) (*fsm.Token, error) {
	t, err := Parse(text)
	if err != nil {
		return nil, err
	}
	record, ok := s.Token(t.ID)
	if !ok || !Matches(record, text) || !record.Role.Person() {
		return nil, ErrUnknown
	}
	if err := record.Check(at.UnixMilli()); err != nil {
		return nil, err
	}
	return record, nil
}
