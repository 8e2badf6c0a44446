package main

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/users"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func usersCommand() *cli.Command {
	const roles = "`ROLE`: viewer, submitter, operator or administrator"
	ttl := func() cli.Flag {
		return &cli.DurationFlag{Name: "ttl", Value: personTTL,
			Usage: "token lifetime as a `DURATION`; 0 never expires"}
	}
	return &cli.Command{
		Name: "users", Aliases: []string{"user"}, Usage: "manage users, their roles and their groups",
		Subcommands: []*cli.Command{
			{
				Name: "add", Usage: "add a user and print their login command", ArgsUsage: "USER",
				Description: "The command contains the user's token, which is shown only once. The cluster provides\n" +
					"the user's Spark secret to all masters and workers.",
				Flags: []cli.Flag{&cli.StringFlag{Name: "role", Value: "submitter", Usage: roles},
					&cli.StringSliceFlag{Name: "group", Usage: "add the user to `GROUP` (repeatable)"}, ttl()},
				Action: runUsersAdd,
			},
			{Name: "list", Aliases: []string{"ls"}, Usage: "list users", Action: runUsersList,
				Flags: []cli.Flag{&cli.BoolFlag{Name: "all", Usage: "include removed users"}}},
			{Name: "show", Usage: "show a user's role, groups, tokens and running work", ArgsUsage: "USER",
				Action: runUsersShow},
			{
				Name: "update", Usage: "change a user's role or groups", ArgsUsage: "USER",
				Description: "The change applies immediately to existing tokens and web sessions.",
				Flags: withConfirmation(&cli.StringFlag{Name: "role", Usage: roles},
					&cli.StringSliceFlag{Name: "group",
						Usage: "replace the user's groups with `GROUP` (repeatable); '' removes all"},
					&cli.StringSliceFlag{Name: "add-group", Usage: "add the user to `GROUP` (repeatable)"},
					&cli.StringSliceFlag{Name: "remove-group", Usage: "remove the user from `GROUP` (repeatable)"}),
				Action: runUsersUpdate,
			},
			{
				Name: "rotate", Usage: "replace a user's tokens and Spark secret, and print a new login command",
				ArgsUsage:   "USER",
				Description: "Running applications keep running. The old secret cannot start new ones.",
				Flags:       []cli.Flag{ttl()}, Action: runUsersRotate,
			},
			{
				Name: "link", Usage: "let an account at the SSO provider log in as a user", ArgsUsage: "USER",
				Description: "The account gets the user's role, Spark secret and Unix account.\n" +
					"A denied login shows its subject. Without --subject, the next account that logs in\n" +
					"with the user's name is linked.",
				Flags: []cli.Flag{&cli.StringFlag{Name: "subject", Usage: "the account's `SUBJECT` (OIDC claim sub)"},
					&cli.StringFlag{Name: "issuer", Usage: "the provider's `URL` (default: the masters' issuer)"}},
				Action: runUsersLink,
			},
			{
				Name: "unlink", Usage: "end and deny the SSO logins of a user", ArgsUsage: "USER",
				Description: "The user keeps the role, the Spark secret and the tokens that an administrator issued.",
				Action:      runUsersUnlink,
			},
			{
				Name: "remove", Aliases: []string{"rm"}, Usage: "revoke all access of a user", ArgsUsage: "USER",
				Description: "The command fails while the user has applications or drivers, unless --kill is given.",
				Flags: withConfirmation(
					&cli.BoolFlag{Name: "kill", Usage: "also kill the user's applications and drivers"}),
				Action: runUsersRemove,
			},
		},
	}
}

// withUser calls run with the user name that is the command's argument.
func withUser(c *cli.Context, run func(ctx context.Context, cl *client.Client, name string) error) error {
	return with(c, 1, 1, "a user name", func(ctx context.Context, cl *client.Client) error {
		return run(ctx, cl, c.Args().First())
	})
}

// showChange prints a change of a user, and its warnings.
func showChange(c *cli.Context, change *view.UserChange, render func(*output.Table, *view.UserChange)) error {
	err := show(c, output.With(change, render))
	for _, warning := range change.Warnings {
		warn(c, "warning: %s", warning)
	}
	return err
}

// showLogin prints a new login command. done says what happened to the user.
func showLogin(c *cli.Context, done string, reply *clusterpb.UserReply) error {
	expiry := "never expires"
	if at := reply.GetTokenExpiresMs(); at > 0 {
		expiry = "expires on " + time.UnixMilli(at).Format(time.DateOnly)
	}
	progress(c)("%s %s (%s). Send this login command to the user; its token is shown only once and %s:", done,
		reply.GetUser().GetName(), reply.GetUser().GetRole(), expiry)
	err := showChange(c, view.UserChangeOf(reply), users.Login)
	progress(c)("On Windows, the user omits the part before clusterctl, and pastes the token at the prompt.")
	return err
}

// tokenTTL returns --ttl in milliseconds.
func tokenTTL(c *cli.Context) (int64, error) {
	ttl := c.Duration("ttl")
	if ttl != 0 && ttl < time.Second {
		return 0, cliflags.Errorf(c, "invalid --ttl %s: use 1s or more, or 0 for a token that never expires", ttl)
	}
	return ttl.Milliseconds(), nil
}

func runUsersAdd(c *cli.Context) error {
	ttl, err := tokenTTL(c)
	if err != nil {
		return err
	}
	return withUser(c, func(ctx context.Context, cl *client.Client, name string) error {
		reply, err := clusterpb.NewUsersClient(cl.Once()).AddUser(ctx,
			&clusterpb.AddUserRequest{Name: name, Role: roleFlag(c), Groups: commaList(c, "group"), TtlMs: ttl})
		if err != nil {
			return err
		}
		return showLogin(c, "Added", reply)
	})
}

func runUsersRotate(c *cli.Context) error {
	ttl, err := tokenTTL(c)
	if err != nil {
		return err
	}
	return withUser(c, func(ctx context.Context, cl *client.Client, name string) error {
		reply, err := clusterpb.NewUsersClient(cl.Once()).RotateUser(ctx,
			&clusterpb.RotateUserRequest{Name: name, TtlMs: ttl})
		if err != nil {
			return err
		}
		return showLogin(c, "Rotated", reply)
	})
}

func runUsersList(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		reply, err := clusterpb.NewUsersClient(cl).ListUsers(ctx, &clusterpb.ListUsersRequest{All: c.Bool("all")})
		if err != nil {
			return err
		}
		status, _ := cl.Admin().Status(ctx, &clusterpb.ClusterStatusRequest{Stale: true}) // the list matters more
		if warning := status.GetLoginWarning(); warning != "" {
			warn(c, "warning: %s", warning)
		}
		return show(c, output.With(view.UserListOf(reply), users.Table))
	})
}

func runUsersShow(c *cli.Context) error {
	return withUser(c, func(ctx context.Context, cl *client.Client, name string) error {
		reply, err := clusterpb.NewUsersClient(cl).GetUser(ctx, &clusterpb.GetUserRequest{Name: name})
		if err != nil {
			return err
		}
		return show(c, output.With(view.UserOf(reply.GetUser()), users.Details))
	})
}

func runUsersUpdate(c *cli.Context) error {
	return withUser(c, func(ctx context.Context, cl *client.Client, name string) error {
		r := &clusterpb.UpdateUserRequest{Name: name, Role: roleFlag(c), ClearGroups: c.IsSet("group"),
			AddGroups:    append(commaList(c, "group"), commaList(c, "add-group")...),
			RemoveGroups: commaList(c, "remove-group")}
		if r.Role == "" && !r.ClearGroups && len(r.AddGroups)+len(r.RemoveGroups) == 0 {
			return cliflags.Errorf(c, "nothing to update: use --role, --group, --add-group or --remove-group")
		}
		if err := checkDryRun(c, cl, r); err != nil {
			return err
		}
		before, work, err := userWithWork(ctx, cl, name)
		if err != nil {
			return err
		}
		if proceed, err := approveUserUpdate(c, before, r, work); !proceed {
			return err
		}
		reply, err := clusterpb.NewUsersClient(cl).UpdateUser(ctx, r)
		if err != nil {
			return err
		}
		after := view.UserOf(reply.GetUser())
		printDifference(c, "role", before.Role, after.Role)
		printDifference(c, "groups", strings.Join(before.Groups, ", "), strings.Join(after.Groups, ", "))
		lost := func(group string) bool { return !slices.Contains(after.Groups, group) }
		if slices.ContainsFunc(before.Groups, lost) {
			progress(c)("The user may know the keys of the group's catalogs: see docs/operations/changes.md.")
		}
		return showChange(c, view.UserChangeOf(reply), users.Updated)
	})
}

// approveUserUpdate lists the work of a user before an update, see approve.
func approveUserUpdate(c *cli.Context, user *view.User, r *clusterpb.UpdateUserRequest, work affected) (bool, error) {
	leaves := func(group string) bool {
		cleared := r.ClearGroups && !slices.Contains(r.AddGroups, group)
		return cleared || slices.Contains(r.RemoveGroups, group)
	}
	joins := func(group string) bool { return !slices.Contains(user.Groups, group) }
	changesRole := r.Role != "" && r.Role != user.Role
	switch {
	case slices.ContainsFunc(user.Groups, leaves):
		return work.approve(c, "The servers that started while the user was in the group are stopped at once, with "+
			"their jobs and streams. Next runs fail if they need a catalog, secret or queue of the group.")
	case changesRole && r.Role == fsm.RoleViewer.String():
		return work.approve(c, "Its next runs and sessions fail, because a viewer cannot submit work.")
	case changesRole, slices.ContainsFunc(r.AddGroups, joins):
		work.print(c, "Its next runs have the new role and groups.")
	}
	return approve(c, false)
}

// userWithWork returns a user before a change.
func userWithWork(ctx context.Context, cl *client.Client, name string) (*view.User, affected, error) {
	reply, err := clusterpb.NewUsersClient(cl).GetUser(ctx, &clusterpb.GetUserRequest{Name: name})
	if err != nil {
		return nil, affected{}, err
	}
	user := view.UserOf(reply.GetUser())
	return &user, affectedBy(ctx, cl, dependents.User, user.Name), nil
}

func runUsersLink(c *cli.Context) error {
	if c.IsSet("subject") && c.String("subject") == "" {
		return cliflags.Errorf(c, "--subject is empty: omit it to link the next account that logs in with the name")
	}
	return withUser(c, func(ctx context.Context, cl *client.Client, name string) error {
		reply, err := clusterpb.NewUsersClient(cl).LinkUser(ctx,
			&clusterpb.LinkUserRequest{Name: name, Subject: c.String("subject"), Issuer: c.String("issuer")})
		if err != nil {
			return err
		}
		return showChange(c, view.UserChangeOf(reply), users.Linked)
	})
}

func runUsersUnlink(c *cli.Context) error {
	return withUser(c, func(ctx context.Context, cl *client.Client, name string) error {
		reply, err := clusterpb.NewUsersClient(cl).UnlinkUser(ctx, &clusterpb.UnlinkUserRequest{Name: name})
		if err != nil {
			return err
		}
		return showChange(c, view.UserChangeOf(reply), users.Linked)
	})
}

func runUsersRemove(c *cli.Context) error {
	var prompt *output.Prompt
	if !c.IsSet("kill") {
		prompt = promptUnlessYes(c)
	}
	return withUser(c, func(ctx context.Context, cl *client.Client, name string) error {
		if err := checkDryRun(c, cl, &clusterpb.RemoveUserRequest{Name: name, Kill: c.Bool("kill")}); err != nil {
			return err
		}
		work := affectedBy(ctx, cl, dependents.User, name)
		work.print(c, "Schedules stop until you hand them over with clusterctl schedule transfer. Other work must "+
			"end first, or is killed by --kill.")
		if proceed, err := approve(c, prompt != nil && work.schedules().needsApproval()); !proceed {
			return err
		}
		change, err := users.Remove(ctx, clusterpb.NewUsersClient(cl), name, c.Bool("kill"))
		if err != nil {
			return err
		}
		return showChange(c, change, users.Removed)
	})
}
