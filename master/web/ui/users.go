package ui

import (
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

type userRow = views.UserActivity

// users is the page of all users with their work and usage. It is not kept up to date.
func users(v *view) page {
	p := page{Title: "Users of " + v.server.name(), Nav: "users/"}
	if v.streaming {
		return p
	}
	if v.denied("Users/ListUsers") {
		return v.notFound("Permission denied", "", "Only operators can list users.", Link{v.Root + "me/", "My work"})
	}
	var managed []*clusterpb.UserView
	if list := v.server.cfg.Users; list != nil {
		managed = list(v.state, false)
	}
	columns, roles := v.userColumns(), []string(nil)
	if v.caller == nil {
		columns = without(columns, "role", "groups", "login")
	} else {
		for role := fsm.RoleViewer; role <= fsm.RoleAdministrator; role++ {
			roles = append(roles, role.String())
		}
	}
	l := newList(v, "user", v.read.UserActivities(managed), columns,
		func(u *userRow) string { return strings.Join(slices.Concat([]string{u.Name, u.Role}, u.Groups), " ") },
		func(u *userRow, role string) bool { return u.Role == role })
	f := filter{Title: "Users", Hint: "name", Query: l.Query, Sort: v.query.Get("sort")}
	if roles != nil {
		f.Hint, f.Label, f.States = "name, role, group", "Role", choices(l.State, roles...)
	}
	p.Parts = []part{{"", "filter", f}, {"", "list", l}, {"", "users-help", v.caller != nil}}
	return p
}

func (v *view) userColumns() []column[userRow] {
	count := func(key, title, class string, n func(*userRow) int) column[userRow] {
		return numberColumn(key, title, class, func(u *userRow) int64 { return int64(n(u)) },
			func(u *userRow) string { return layout.Count(n(u)) })
	}
	return []column[userRow]{
		userColumn(v, "", func(u *userRow) string { return u.Name }),
		textColumn("role", "Role", "w", func(u *userRow) string { return u.Role }),
		textColumn("groups", "Groups", "p2 cut", func(u *userRow) string { return strings.Join(u.Groups, ", ") }),
		textColumn("login", "Login", "p2 w", (*userRow).LoginText),
		count("running", "Running", "", func(u *userRow) int { return u.Running }),
		count("pending", "Pending", "p2", func(u *userRow) int { return u.Pending }),
		count("servers", "Servers", "p2", func(u *userRow) int { return u.Servers }),
		count("cores", "Cores", "", func(u *userRow) int { return u.Cores }),
		numberColumn("usage", "Core-hours, 30 days", "p2", func(u *userRow) int64 { return int64(1000 * u.CoreHours) },
			func(u *userRow) string { return hours(u.CoreHours) }),
	}
}
