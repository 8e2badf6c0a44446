package access

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// ACLs are Spark's lists of who may look at applications, and end them. They apply to users who have
// proved who they are.
type ACLs struct {
	Enabled bool  // spark.acls.enable
	Admin   Users // spark.admin.acls: they may do both
	Modify  Users // spark.modify.acls
	View    Users // spark.ui.view.acls
}

// Users is a list of users and one of groups. "*" is everybody.
type Users struct {
	Names, Groups []string
	submitted     int64 // of the work that lists them, in ms since the epoch; 0 for other lists
	// owner and generation identify the secret of that work.
	owner      string
	generation int
}

func (u Users) has(c *Caller) bool {
	return c.isNamedIn(u) || slices.Contains(u.Names, "*") || slices.Contains(u.Groups, "*") ||
		slices.ContainsFunc(c.Groups, func(group string) bool { return slices.Contains(u.Groups, group) })
}

// apply sets what the lists say about a person. Operators need not be in them.
func (a ACLs) apply(c *Caller) {
	if !a.Enabled {
		return
	}
	c.endsAll = a.Admin.has(c) || a.Modify.has(c)
	c.readsAll = a.Admin.has(c)
	c.hidden = c.Role < fsm.RoleOperator && !a.Admin.has(c) && !a.View.has(c)
}

// names reports whether a group is in one of the lists.
func (a ACLs) names(group string) bool {
	return slices.Contains(slices.Concat(a.Admin.Groups, a.Modify.Groups, a.View.Groups), group)
}
