package access

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/token"
)

// Session is a login that lasts for a while. Its text is signed with a key that all masters have, so
// each of them accepts it, and only a logout has to be remembered.
type Session struct {
	// ID is what a logout ends. Only a session with WorkersOnly has none.
	ID string `json:"id,omitempty"`
	// TokenID is the token that was shown at the login: the session ends with it, and has its role.
	TokenID string   `json:"token,omitempty"`
	User    string   `json:"user,omitempty"` // User, Role and Groups are set if there is no token
	Role    string   `json:"role,omitempty"`
	Groups  []string `json:"groups,omitempty"`
	Expires int64    `json:"expires"` // ms since the epoch
	// Generation is that of the user's record at a login without a token; 0 if there was no record.
	Generation int `json:"generation,omitempty"`
	// Issuer and Subject identify the provider account of a login without a token. Role is that account's own.
	Issuer  string `json:"iss,omitempty"`
	Subject string `json:"sub,omitempty"`
	// GroupsUnknown is set if the provider did not report the account's groups. Role is then a lower bound,
	// and the session does not get the provider's groups of earlier logins.
	GroupsUnknown bool `json:"groups_unknown,omitempty"`
	// WorkersOnly marks a master's session for the pages of workers. Masters do not accept it, since
	// every worker is sent one.
	WorkersOnly bool `json:"workers_only,omitempty"`
	// Scope is the beginning of the paths that a pass can read.
	Scope string `json:"scope,omitempty"`
}

// sessionTime is how long a user stays logged in.
const sessionTime = 12 * time.Hour

// Begin returns the session with a new ID, and the expiry of a login at a time.
func (s Session) Begin(now time.Time) Session {
	s.ID = rand.Text()
	s.Expires = now.Add(sessionTime).UnixMilli()
	return s
}

func (s Session) ended() fsm.EndedSession { return fsm.EndedSession{ID: s.ID, Expires: s.Expires} }

// LogoutOf returns the command that ends the session of the caller of a context, or nil if there is none.
func LogoutOf(ctx context.Context, now time.Time) *fsm.LogOut {
	c := CallerOf(ctx)
	if c == nil || c.session == nil {
		return nil
	}
	return &fsm.LogOut{User: c.User, Session: c.session.ended(), At: now.UnixMilli()}
}

const sessionPrefix = "fs-session-"

// isSession reports whether a credential is a session or a pass.
func isSession(credential string) bool {
	return strings.HasPrefix(credential, sessionPrefix) || isPass(credential)
}

// ErrSession is returned for a session that is not valid.
var ErrSession = errors.New("session expired or revoked: log in again")

// errSessionElsewhere refuses a session on gRPC, on REST and for changes through the HTTP API, so that a
// session cannot create a token or start a program that outlives its logout.
var errSessionElsewhere = errors.New("a session is valid only for the web UI: use a token")

// maxGroupsText is the size in bytes above which a session has only the groups that matter: servers
// and proxies limit the size of a header.
const maxGroupsText = 2000

// Sign returns the text of a session.
func (p *People) Sign(s Session) (string, error) { return p.sign(sessionPrefix, s) }

func (p *People) sign(prefix string, s Session) (string, error) {
	if err := p.clockError(); err != nil {
		return "", err
	}
	if len(strings.Join(s.Groups, `","`)) > maxGroupsText {
		s.Groups = slices.DeleteFunc(slices.Clone(s.Groups), func(group string) bool { return !p.ACLs.names(group) })
	}
	body, err := json.Marshal(s)
	if err != nil {
		return "", err
	}
	key := p.SessionKey()
	if len(key) == 0 {
		return "", errors.New("this master has no session signing key")
	}
	text := prefix + base64.RawURLEncoding.EncodeToString(body)
	return text + "." + base64.RawURLEncoding.EncodeToString(signature(key, text)), nil
}

func signature(key []byte, text string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}

// verify returns the session in a text, unless its signature is wrong or it has expired.
func (p *People) verify(credential string, now time.Time) (s Session, ok bool) {
	text, signed, _ := strings.Cut(credential, ".")
	mac, err := base64.RawURLEncoding.DecodeString(signed)
	key := p.SessionKey()
	if err != nil || len(key) == 0 || !hmac.Equal(mac, signature(key, text)) {
		return s, false
	}
	prefix := sessionPrefix
	if isPass(text) {
		prefix = passPrefix
	}
	body, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(text, prefix))
	if err != nil || json.Unmarshal(body, &s) != nil {
		return s, false
	}
	// A session without an ID is from a cookie of 0.9.0, which other ports may have received.
	identified := s.ID != "" || s.WorkersOnly
	return s, identified && now.UnixMilli() < s.Expires
}

func (p *People) callerOfSession(credential string, now time.Time) (*Caller, error) {
	s, ok := p.verify(credential, now)
	if !ok {
		return nil, ErrSession
	}
	state := p.State()
	c, err := s.caller(state, now)
	if err != nil {
		return nil, err
	}
	if state.LoggedOut(c.User, s.ended()) {
		return nil, ErrSession
	}
	c.session = &s
	return c, nil
}

// caller returns the user of a session, with their present role.
func (s Session) caller(state *fsm.State, now time.Time) (*Caller, error) {
	if s.TokenID != "" {
		record, ok := state.Token(s.TokenID)
		if !ok {
			return nil, token.ErrUnknown
		}
		if err := record.Check(now.UnixMilli()); err != nil {
			return nil, err
		}
		return callerOfToken(state, record)
	}
	role, err := fsm.ParseRole(s.Role)
	if err != nil || !role.Person() {
		return nil, ErrSession
	}
	c := &Caller{Role: role, User: s.User, Groups: s.Groups, workersOnly: s.WorkersOnly}
	if s.WorkersOnly {
		c.readsAll = true // the master has checked the user for whom it asks
		return c, nil
	}
	return followRecord(state, c, s, now)
}

// Login returns the login of a single sign-on session.
func (s Session) Login(now time.Time) fsm.Login {
	role, _ := fsm.ParseRole(s.Role) // RoleNone if it is invalid
	return fsm.Login{Name: s.User, Identity: fsm.Identity{Issuer: s.Issuer, Subject: s.Subject}, Role: role,
		At: now.UnixMilli()}
}

// followRecord gives the caller of a single sign-on session the present role and groups of their record.
// The session ends when the user is rotated or removed, and when its login would no longer reach the user.
func followRecord(s *fsm.State, c *Caller, session Session, now time.Time) (*Caller, error) {
	generation := session.Generation
	u, known := s.UserRecord(c.User)
	if generation > 0 && (!known || generation > u.Generation) {
		return nil, token.ErrUnknown // this master may be behind
	}
	c.Managed, c.holder = true, u
	m, err := s.MatchLogin(session.Login(now))
	switch {
	case err != nil || m.Name != c.User || known && u.Link != fsm.NotLinked && !u.Bound():
		return nil, errUnlinked
	case !known: // the login was not recorded
		return c, nil
	case max(generation, 1) != u.Generation:
		return nil, ErrSession
	}
	c.Role, c.Groups = m.Role, u.Groups()
	if session.GroupsUnknown {
		c.Groups = u.LocalGroups
	}
	return c, nil
}

// errUnlinked ends a session whose login does not reach its user. The link may be newer than this master's
// state, so the session is checked again after a read barrier.
var errUnlinked = fmt.Errorf("%w", ErrSession)

// pageSession bounds how long a master's request to the pages of a worker could be repeated by
// an eavesdropper.
const pageSession = time.Minute

// ForWorkers returns a session by which a master reads the pages of workers.
func (p *People) ForWorkers(master string) (string, error) {
	return p.Sign(Session{User: "master " + master, Role: fsm.RoleViewer.String(), WorkersOnly: true,
		Expires: time.Now().Add(pageSession).UnixMilli()})
}
