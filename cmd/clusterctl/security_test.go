package main

import (
	"path/filepath"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/rogpeppe/go-internal/testscript"
)

// security makes a cluster of a script one with authentication. Its first token is in $ADMIN.
type security struct {
	authority *authority.Authority
	first     fsm.Token
}

// newSecurity returns nil unless the script asks for "cluster secure".
func newSecurity(ts *testscript.TestScript, args []string) *security {
	if !slices.Contains(args, "secure") {
		return nil
	}
	a, err := authority.New()
	ts.Check(err)
	text, record, err := token.New(token.Spec{Role: fsm.RoleAdministrator, User: "root", Fingerprint: a.Fingerprint(),
		At: time.Now()})
	ts.Check(err)
	ts.Setenv("ADMIN", text)
	return &security{a, record}
}

func (s *security) credentials(ts *testscript.TestScript, id, dataDir string) *authority.Credentials {
	if s == nil {
		return nil
	}
	c, err := s.authority.Credentials(authority.Master, id)
	ts.Check(err)
	dir := filepath.Join(dataDir, "security")
	ts.Check(c.Store(dir))
	ts.Check(token.WriteFirst(dataDir, s.first))
	return c
}
