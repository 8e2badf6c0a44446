package access

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
)

// rootUser is the user of the first administrator token. Root has the same name on every master, so that its schedules
// and secrets outlast any one host.
const rootUser = "admin"

// AsRoot returns the context of an admitted call in which root on the host of a master acts as the administrator. The
// master's certificate, which root has shown, could also create such a token. The context of any other caller is
// returned as it is.
func (g *Guard) AsRoot(ctx context.Context, masterID string) context.Context {
	if CallerOf(ctx).Role != fsm.RoleMaster || g.Open() || g.deps.State == nil {
		return ctx
	}
	state, root := g.deps.State(), &Caller{Role: fsm.RoleAdministrator, User: rootUser, RootOn: masterID}
	root.holder, _ = state.UserRecord(rootUser)
	if u, managed := state.User(rootUser); managed {
		root.Managed, root.Groups = true, u.Groups()
	}
	return WithCaller(ctx, root)
}
