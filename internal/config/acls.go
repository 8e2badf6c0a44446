package config

import "github.com/firesteel/firesteel/internal/config/appconf"

// ACLs are Spark's lists of users and groups who may look at applications, and end them.
type ACLs struct {
	Enabled              bool     // spark.acls.enable
	Admin, AdminGroups   []string // spark.admin.acls, spark.admin.acls.groups: they may do both
	Modify, ModifyGroups []string // spark.modify.acls, spark.modify.acls.groups
	View, ViewGroups     []string // spark.ui.view.acls, spark.ui.view.acls.groups
}

func (r *reader) acls() ACLs {
	list := func(key, description string) []string { return SplitList(r.str("", r.about(key, description))) }
	return ACLs{
		Enabled: r.boolean(false, r.about(appconf.ACLsEnableKey,
			"restrict viewers and submitters to those in the view, modify and admin ACLs; operators always "+
				"have access")),
		Admin:        list("spark.admin.acls", "users with view and modify access"),
		AdminGroups:  list("spark.admin.acls.groups", "groups with view and modify access"),
		Modify:       list("spark.modify.acls", "users who can kill other users' applications and drivers"),
		ModifyGroups: list("spark.modify.acls.groups", "groups that can kill other users' applications and drivers"),
		View:         list(appconf.UIViewACLsKey, "users with view access; * matches everyone"),
		ViewGroups:   list(appconf.UIViewACLsGroupsKey, "groups with view access"),
	}
}
