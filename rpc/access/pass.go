package access

import (
	"context"
	"strings"
	"time"
)

// A pass is a session that is valid only for reading below one path. The scripts of a Spark UI get one, because
// they are written by users and must not have the session of their reader. It ends with that session.
const passPrefix = "fs-pass-"

func isPass(credential string) bool { return strings.HasPrefix(credential, passPrefix) }

// Pass returns a pass by which the caller of a context reads the paths that begin with scope.
func (p *People) Pass(ctx context.Context, scope string) (string, error) {
	var s Session
	switch c := CallerOf(ctx); {
	case c.session != nil:
		s = *c.session
	case c.token != nil:
		s = Session{TokenID: c.token.ID}.Begin(time.Now())
	default:
		return "", errNoLogin
	}
	s.Scope = scope
	return p.sign(passPrefix, s)
}

// IdentifyPass implements Deps.IdentifyPass.
func (p *People) IdentifyPass(ctx context.Context, pass, path string) (*Caller, error) {
	c, err := p.identifyWithACLs(ctx, pass)
	if err != nil {
		return nil, err
	}
	if !strings.HasPrefix(path, c.session.Scope) {
		return nil, ErrSession
	}
	return c, nil
}
