package users

import (
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

var linkNames = map[fsm.Link]string{fsm.LinkedAtCreation: view.LinkLogin, fsm.LinkedByName: view.LinkName,
	fsm.LinkedByAdministrator: view.LinkAdministrator, fsm.Unlinked: view.LinkUnlinked}

// issuedTokens returns the IDs of a user's valid tokens that an administrator issued.
func issuedTokens(state *fsm.State, name string, at int64) (ids []string) {
	for k := range state.TokensOf(name) {
		if k.Check(at) == nil && !k.FromLogin() {
			ids = append(ids, k.ID)
		}
	}
	return ids
}

// List returns the users of a state. Removed users without live work are included only if all is set.
func (s *Server) List(state *fsm.State, all bool) []*clusterpb.UserView {
	return slices.DeleteFunc(s.views(state, slices.Collect(state.Users())...), func(u *clusterpb.UserView) bool {
		return !all && u.GetRemovedMs() > 0 && len(u.GetApps())+len(u.GetDrivers()) == 0
	})
}

// views returns users with their tokens and their live work. A spare that nobody has asked for is not work.
func (s *Server) views(state *fsm.State, users ...*fsm.User) []*clusterpb.UserView {
	views, byName := make([]*clusterpb.UserView, len(users)), map[string]*clusterpb.UserView{}
	now := time.Now().UnixMilli()
	for i, u := range users {
		views[i] = &clusterpb.UserView{Name: u.Name, Number: uint32(u.Number), Role: u.Role.String(),
			Groups: u.Groups(), ProviderGroups: u.ProviderGroups, Oidc: u.OIDC, ProviderRole: u.ProviderRole,
			SecretGeneration: int32(u.Generation), CreatedMs: u.Created, UpdatedMs: u.Updated, RemovedMs: u.Removed,
			SecretMissing: u.Removed == 0 && s.deps.Secrets.OfUser(state, u.Name, u.Generation) == ""}
		views[i].Issuer, views[i].Subject = u.Identity.Issuer, u.Identity.Subject
		if u.OIDC || u.Link != fsm.NotLinked {
			views[i].Link = linkNames[state.LinkOf(u)]
		}
		for k := range state.TokensOf(u.Name) {
			if k.Check(now) == nil {
				views[i].Tokens = append(views[i].Tokens, k.ID)
			}
		}
		views[i].IssuedTokens = issuedTokens(state, u.Name, now)
		byName[u.Name] = views[i]
	}
	each := func(owners []string, add func(*clusterpb.UserView)) {
		slices.Sort(owners)
		for _, name := range slices.Compact(owners) {
			if v, ok := byName[name]; ok {
				add(v)
			}
		}
	}
	for a := range state.Apps() {
		if !a.Admission.Uncharged {
			each(access.OwnersOfApp(state, a), func(v *clusterpb.UserView) { v.Apps = append(v.Apps, a.ID) })
		}
	}
	for d := range state.Drivers() {
		if !d.Admission.Uncharged {
			each(access.OwnersOfDriver(d), func(v *clusterpb.UserView) { v.Drivers = append(v.Drivers, d.ID) })
		}
	}
	return views
}
