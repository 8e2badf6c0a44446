package view

import (
	"cmp"
	"maps"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// UserActivity is a user with their live work and recent usage.
type UserActivity struct {
	// User has only a name unless the user is managed.
	User
	// Running and Pending count applications and drivers. A cluster-mode driver and its application count once.
	Running, Pending int
	Servers          int
	Cores            int     // allocated now
	CoreHours        float64 // in the default period of ReportUsage
}

// LoginText returns how the user logs in: "SSO, 2 tokens".
func (u *UserActivity) LoginText() string {
	tokens := units.Plural(len(u.Tokens), "token")
	switch {
	case u.State == "":
		return "not a managed user"
	case u.Removed != 0:
		return "removed"
	case u.OIDC:
		return "SSO, " + tokens
	}
	return tokens
}

// UserActivities returns the managed users, and all other names that have live work or recent usage, by name.
func (r *Reader) UserActivities(managed []*clusterpb.UserView) []*UserActivity {
	users := map[string]*UserActivity{}
	of := func(name string) *UserActivity {
		if users[name] == nil {
			users[name] = &UserActivity{User: User{Name: name}}
		}
		return users[name]
	}
	for _, u := range managed {
		of(u.GetName()).User = UserOf(u)
	}
	for d := range r.state.Drivers() {
		u := of(r.DriverItem(d).User)
		if !d.Waiting() {
			u.Cores += d.Holdings().Used.Cores
		}
		switch {
		case d.Workload() == fsm.WorkloadServer:
			u.Servers++
		case d.Waiting():
			u.Pending++
		default:
			u.Running++
		}
	}
	for a := range r.state.Apps() {
		u := of(r.AppItem(a).User)
		u.Cores += a.Cores
		switch _, hasDriver := r.state.DriverOf(a); {
		case hasDriver:
		case a.State == fsm.AppWaiting:
			u.Pending++
		default:
			u.Running++
		}
	}
	if report, err := r.ReportUsage(&clusterpb.ReportUsageRequest{By: []string{"user"}}); err == nil {
		for _, row := range report.GetRows() {
			record, known := r.state.UserRecord(row.GetUser())
			if row.GetRemovedUser() == 0 && (!known || record.Removed == 0 || users[row.GetUser()] != nil) {
				of(row.GetUser()).CoreHours = row.GetCoreHours()
			}
		}
	}
	delete(users, "")
	return slices.SortedFunc(maps.Values(users), func(a, b *UserActivity) int { return cmp.Compare(a.Name, b.Name) })
}
