package users

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/security/access"
	"google.golang.org/grpc/status"
)

const (
	// cliTokenTTL bounds how long a user whom the provider no longer admits can use the CLI.
	cliTokenTTL = 30 * 24 * time.Hour
	// recordTimeout is how long a web login waits for a leader.
	recordTimeout = 3 * time.Second
)

// Names returns the names of all users, including removed ones.
func (s *Server) Names() (names []string) {
	for u := range s.deps.State().Users() {
		names = append(names, u.Name)
	}
	return names
}

// Login records a login through the OIDC provider, and returns the session to sign. The first login adds
// the user. Without a leader nothing is recorded: operators need the web UI most then.
func (s *Server) Login(ctx context.Context, session access.Session) (access.Session, error) {
	state := s.deps.State()
	_, known := state.UserRecord(session.User)
	// The first user would keep stock Spark Workers from registering, which a login must not decide.
	stockWorkers := s.deps.Settings.Auth.Enabled() && !s.deps.Settings.NoSparkWorkers
	if state.ManagesUsers() && (known || !stockWorkers) {
		ctx, cancel := context.WithTimeout(ctx, recordTimeout)
		defer cancel()
		err := s.record(ctx, session, nil)
		if fsm.RefusalCode(err) != fsm.CodeOK {
			return session, err
		}
		if err != nil {
			s.deps.Log.Warn("login not recorded", "user", session.User, "error", err)
		}
	}
	if u, ok := s.deps.State().UserRecord(session.User); ok {
		if u.Removed > 0 {
			return session, Refuse(fsm.UserRemoved, u.Name)
		}
		session.Generation = u.Generation
	}
	return session, nil
}

// CLILogin records a login through the OIDC provider, and returns the command that logs clusterctl in
// with a new token.
func (s *Server) CLILogin(ctx context.Context, session access.Session) (command string, expires time.Time, err error) {
	state, err := s.read(ctx)
	if err != nil {
		return "", expires, errors.New(status.Convert(err).Message())
	}
	if err := s.checkWorkers(state); err != nil {
		return "", expires, err
	}
	text, record, err := s.newToken("CLI login from the web UI", cliTokenTTL.Milliseconds())
	if err == nil {
		err = s.record(ctx, session, &record)
	}
	if err != nil {
		return "", expires, err
	}
	return s.LoginCommand(text), time.UnixMilli(record.Expires), nil
}

// record commits a login, unless that would change nothing.
func (s *Server) record(ctx context.Context, session access.Session, cliToken *fsm.Token) error {
	role, err := parseRole(session.Role)
	if err != nil {
		return err
	}
	if session.User == "*" { // in a list of users it would match everybody
		return Refuse(fsm.UserInvalid, session.User)
	}
	groups := s.fittingGroups(session)
	if err := s.deps.ReadBarrier(ctx); err != nil {
		return fmt.Errorf("record the login: %w", err)
	}
	if u, ok := s.deps.State().User(session.User); ok && cliToken == nil && u.OIDC &&
		(u.Role == role || !u.ProviderRole) && slices.Equal(u.ProviderGroups, groups) {
		return nil
	}
	origin := history.Origin{Via: history.ViaWeb}
	if o := history.OriginOf(ctx); o != nil {
		origin = *o
	}
	origin.User, origin.Checked = session.User, true
	err = s.deps.Propose(history.WithOrigin(ctx, &origin), &fsm.LoginUser{Name: session.User, Role: role,
		Groups: groups, Secret: s.newSecret(), Token: cliToken, At: time.Now().UnixMilli()}, nil)
	if err != nil {
		return Explain(err, session.User)
	}
	return s.deps.ReadBarrier(ctx)
}

// fittingGroups returns as many of a user's groups as a record holds, sorted. Those in the ACLs are
// preferred.
func (s *Server) fittingGroups(session access.Session) []string {
	acls := s.deps.Settings.ACLs
	named := slices.Concat(acls.AdminGroups, acls.ModifyGroups, acls.ViewGroups)
	named = slices.DeleteFunc(named, func(group string) bool { return !slices.Contains(session.Groups, group) })
	groups, size := slices.Concat(named, session.Groups), 0
	for i, group := range groups {
		if size += len(group) + 1; size > fsm.MaxUserGroups {
			s.deps.Log.Warn("too many groups, some are ignored", "user", session.User, "groups", len(session.Groups))
			groups = groups[:i]
			break
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups)
}
