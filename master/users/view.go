package users

import (
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/security/access"
)

// views returns users with their tokens and their live work.
func (s *Server) views(state *fsm.State, users ...*fsm.User) []*clusterpb.UserView {
	views, byName := make([]*clusterpb.UserView, len(users)), map[string]*clusterpb.UserView{}
	for i, u := range users {
		views[i] = &clusterpb.UserView{Name: u.Name, Number: uint32(u.Number), Role: u.Role.String(),
			Groups: u.Groups(), ProviderGroups: u.ProviderGroups, Oidc: u.OIDC, ProviderRole: u.ProviderRole,
			SecretGeneration: int32(u.Generation), CreatedMs: u.Created, UpdatedMs: u.Updated, RemovedMs: u.Removed,
			SecretMissing: u.Removed == 0 && s.deps.Secrets.OfUser(state, u.Name, u.Generation) == ""}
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
	now := time.Now().UnixMilli()
	for k := range state.Tokens() {
		if v, ok := byName[k.User]; ok && k.Check(now) == nil {
			v.Tokens = append(v.Tokens, k.ID)
		}
	}
	for a := range state.Apps() {
		each(access.OwnersOfApp(state, a), func(v *clusterpb.UserView) { v.Apps = append(v.Apps, a.ID) })
	}
	for d := range state.Drivers() {
		each(access.OwnersOfDriver(d), func(v *clusterpb.UserView) { v.Drivers = append(v.Drivers, d.ID) })
	}
	return views
}
