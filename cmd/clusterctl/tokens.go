package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

// How long a new token is valid, unless --ttl says otherwise.
const (
	personTTL  = 90 * 24 * time.Hour
	machineTTL = 24 * time.Hour
)

func tokensCommand() *cli.Command {
	return &cli.Command{
		Name: "tokens", Aliases: []string{"token"}, Usage: "manage user tokens and node join tokens",
		Subcommands: []*cli.Command{
			{
				Name: "create", Usage: "create a token; it is shown only once",
				Description: "For a user, set --user and --role viewer, submitter, operator or administrator. For a\n" +
					"node, set --role worker or master; the node needs the token only to join.",
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "role", Usage: "`ROLE` to grant"},
					&cli.StringFlag{Name: "user", Aliases: []string{"u"}, Usage: "`USER` who owns the token"},
					&cli.StringSliceFlag{Name: "group",
						Usage: "`GROUP` of the user, for spark.*.acls.groups (repeatable)"},
					&cli.StringFlag{Name: "note", Usage: "`TEXT` that describes the token's purpose"},
					&cli.DurationFlag{Name: "ttl",
						Usage: "lifetime as a `DURATION`; 0 never expires (default: 2160h; 24h for join tokens)"},
					&cli.IntFlag{Name: "uses",
						Usage: "`NUMBER` of nodes that may join with the token; 0 is unlimited (default: 1)"},
				},
				Action: runTokensCreate,
			},
			{Name: "list", Aliases: []string{"ls"}, Usage: "list valid tokens",
				Flags: []cli.Flag{&cli.BoolFlag{Name: "all",
					Usage: "include expired, used and revoked tokens"}}, Action: runTokensList},
			{Name: "rotate", Usage: "replace a token with a new one that has the same role and lifetime",
				ArgsUsage: "ID", Action: runTokensRotate},
			{Name: "revoke", Usage: "revoke a token and its web UI sessions", ArgsUsage: "ID",
				Flags: withConfirmation(), Action: runTokensRevoke},
		},
	}
}

type tokenJSON struct {
	Text    string       `json:"token,omitempty"` // of a new one
	ID      string       `json:"id"`
	Role    string       `json:"role"`
	User    string       `json:"user"`
	Groups  []string     `json:"groups"`
	Note    string       `json:"note"`
	By      *view.Origin `json:"createdBy"`
	Created view.Time    `json:"created"`
	Expires view.Time    `json:"expires"` // null: never
	Uses    int32        `json:"uses"`    // 0: any number
	Used    int32        `json:"used"`
	Invalid string       `json:"invalid"` // why it is not valid; "": it is
}

func tokenOf(v *clusterpb.TokenView) tokenJSON {
	return tokenJSON{ID: v.GetId(), Role: v.GetRole(), User: v.GetUser(), Groups: append([]string{}, v.GetGroups()...),
		Note: v.GetNote(), By: view.OriginOf(v.GetCreatedBy()), Created: view.Time(v.GetCreatedMs()),
		Expires: view.Time(v.GetExpiresMs()), Uses: v.GetUses(), Used: v.GetUsed(), Invalid: v.GetInvalid()}
}

// Table writes the token alone, for scripts that keep it.
func (k *tokenJSON) Table(t *output.Table) { t.Line("%s", k.Text) }

func runTokensCreate(c *cli.Context) error {
	role := roleFlag(c)
	machine := role == "worker" || role == "master"
	switch {
	case role == "":
		return cliflags.Errorf(c,
			"--role is required: use viewer, submitter, operator, administrator, worker or master")
	case !machine && c.String("user") == "":
		return cliflags.Errorf(c, "--user is required: specify who owns the token")
	case c.Duration("ttl") < 0 || c.Int("uses") < 0:
		return cliflags.Errorf(c, "--ttl and --uses must not be negative")
	}
	r := &clusterpb.CreateTokenRequest{Role: role, User: c.String("user"), Groups: commaList(c, "group"),
		Note: c.String("note"), TtlMs: personTTL.Milliseconds()}
	if machine {
		r.TtlMs, r.Uses = machineTTL.Milliseconds(), 1
	}
	if c.IsSet("ttl") {
		r.TtlMs = c.Duration("ttl").Milliseconds()
	}
	if c.IsSet("uses") {
		r.Uses = int32(min(c.Int("uses"), 1<<20))
	}
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error { return createToken(ctx, c, cl, r) })
}

// createToken makes a token and prints it.
func createToken(ctx context.Context, c *cli.Context, cl *client.Client, r *clusterpb.CreateTokenRequest) error {
	reply, err := clusterpb.NewAccessClient(cl.Once()).CreateToken(ctx, r)
	if err != nil {
		return err
	}
	out := tokenOf(reply.GetToken())
	out.Text = reply.GetText()
	return show(c, &out)
}

type tokensJSON struct {
	Tokens []tokenJSON `json:"tokens"` // by ID
}

func (l *tokensJSON) Table(t *output.Table) {
	var rows [][]string
	for _, k := range l.Tokens {
		uses := ""
		if k.Uses > 0 {
			uses = fmt.Sprintf("%d of %d", k.Used, k.Uses)
		}
		state := "valid"
		if k.Invalid != "" {
			state = strings.TrimPrefix(k.Invalid, "the token ")
		}
		by := ""
		if k.By != nil {
			by = k.By.User
		}
		rows = append(rows, []string{k.ID, k.User, k.Role, t.Clock(k.Expires), uses, state, k.Note,
			t.Clock(k.Created), by})
	}
	t.Rows([]string{"ID", "USER", "ROLE", "EXPIRES", "USED", "STATE", "NOTE", "|", "CREATED", "BY"}, rows)
}

func runTokensList(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		reply, err := clusterpb.NewAccessClient(cl).ListTokens(ctx, &clusterpb.ListTokensRequest{All: c.Bool("all")})
		if err != nil {
			return err
		}
		out := &tokensJSON{Tokens: []tokenJSON{}}
		for _, v := range reply.GetTokens() {
			out.Tokens = append(out.Tokens, tokenOf(v))
		}
		return show(c, out)
	})
}

func runTokensRotate(c *cli.Context) error {
	return with(c, 1, 1, "a token ID", func(ctx context.Context, cl *client.Client) error {
		reply, err := clusterpb.NewAccessClient(cl).ListTokens(ctx, &clusterpb.ListTokensRequest{})
		if err != nil {
			return err
		}
		id := c.Args().First()
		i := slices.IndexFunc(reply.GetTokens(), func(v *clusterpb.TokenView) bool { return v.GetId() == id })
		if i < 0 {
			return exit.Errorf(exit.NotFound, "token %q not found or no longer valid: see clusterctl tokens list", id)
		}
		old := reply.GetTokens()[i]
		err = createToken(ctx, c, cl, &clusterpb.CreateTokenRequest{Role: old.GetRole(), User: old.GetUser(),
			Groups: old.GetGroups(), Note: old.GetNote(), TtlMs: max(old.GetExpiresMs()-old.GetCreatedMs(), 0),
			Uses: old.GetUses() - old.GetUsed()})
		if err != nil {
			return err
		}
		return revokeToken(ctx, cl, id)
	})
}

func runTokensRevoke(c *cli.Context) error {
	return with(c, 1, 1, "a token ID", func(ctx context.Context, cl *client.Client) error {
		if err := checkDryRun(c, cl, &clusterpb.RevokeTokenRequest{Id: c.Args().First()}); err != nil {
			return err
		}
		work := affectedBy(ctx, cl, dependents.Token, c.Args().First())
		if proceed, err := work.approve(c, "Its runs fail unless its owner has another valid token."); !proceed {
			return err
		}
		return revokeToken(ctx, cl, c.Args().First())
	})
}

func revokeToken(ctx context.Context, cl *client.Client, id string) error {
	_, err := clusterpb.NewAccessClient(cl).RevokeToken(ctx, &clusterpb.RevokeTokenRequest{Id: id})
	return err
}
