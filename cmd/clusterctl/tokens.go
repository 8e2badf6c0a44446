package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/events"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/internal/client"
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
		Name: "tokens", Aliases: []string{"token"}, Usage: "the tokens of people, and of machines that join",
		Subcommands: []*cli.Command{
			{
				Name: "create", Usage: "print a new token, which is shown only once",
				Description: "People: --role viewer, submitter, operator or administrator, with --user. Machines:\n" +
					"--role worker or master; the machine joins with the token, and needs it no more.",
				Flags: []cli.Flag{
					&cli.StringFlag{Name: "role", Usage: "the `ROLE` that it grants"},
					&cli.StringFlag{Name: "user", Aliases: []string{"u"}, Usage: "the `USER` whose token it is"},
					&cli.StringSliceFlag{Name: "group",
						Usage: "a `GROUP` of the user, for spark.*.acls.groups; may be repeated"},
					&cli.StringFlag{Name: "note", Usage: "a `TEXT` that says what it is for"},
					&cli.DurationFlag{Name: "ttl",
						Usage: "the `TIME` for which it is valid; 0: always (default: 2160h, for machines 24h)"},
					&cli.IntFlag{Name: "uses",
						Usage: "`NUMBER` of machines that may join with it; 0: any number (default: 1)"},
				},
				Action: runTokensCreate,
			},
			{Name: "list", Aliases: []string{"ls"}, Usage: "whose tokens are valid",
				Flags: []cli.Flag{&cli.BoolFlag{Name: "all",
					Usage: "also those that have expired, were used up or revoked"}}, Action: runTokensList},
			{Name: "rotate", Usage: "print a new token that permits the same, for as long, and revoke the old one",
				ArgsUsage: "ID", Action: runTokensRotate},
			{Name: "revoke", Usage: "end a token, and the sessions that were opened with it", ArgsUsage: "ID",
				Action: runTokensRevoke},
		},
	}
}

type tokenJSON struct {
	Text    string         `json:"token,omitempty"` // of a new one
	ID      string         `json:"id"`
	Role    string         `json:"role"`
	User    string         `json:"user"`
	Groups  []string       `json:"groups"`
	Note    string         `json:"note"`
	By      *events.Origin `json:"createdBy"`
	Created view.Time      `json:"created"`
	Expires view.Time      `json:"expires"` // null: never
	Uses    int32          `json:"uses"`    // 0: any number
	Used    int32          `json:"used"`
	Invalid string         `json:"invalid"` // why it is not valid; "": it is
}

func tokenOf(v *clusterpb.TokenView) tokenJSON {
	return tokenJSON{ID: v.GetId(), Role: v.GetRole(), User: v.GetUser(), Groups: append([]string{}, v.GetGroups()...),
		Note: v.GetNote(), By: events.OriginOf(v.GetCreatedBy()), Created: view.Time(v.GetCreatedMs()),
		Expires: view.Time(v.GetExpiresMs()), Uses: v.GetUses(), Used: v.GetUsed(), Invalid: v.GetInvalid()}
}

// Table writes the token alone, for scripts that keep it.
func (k *tokenJSON) Table(t *output.Table) { t.Line("%s", k.Text) }

func runTokensCreate(c *cli.Context) error {
	role := c.String("role")
	machine := role == "worker" || role == "master"
	switch {
	case role == "":
		return usage.Errorf(c, "--role must be given: viewer, submitter, operator, administrator, worker or master")
	case !machine && c.String("user") == "":
		return usage.Errorf(c, "--user must be given: whose token it is")
	case c.Duration("ttl") < 0 || c.Int("uses") < 0:
		return usage.Errorf(c, "--ttl and --uses must not be negative")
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
	return with(c, 1, 1, "the ID of a token", func(ctx context.Context, cl *client.Client) error {
		reply, err := clusterpb.NewAccessClient(cl).ListTokens(ctx, &clusterpb.ListTokensRequest{})
		if err != nil {
			return err
		}
		id := c.Args().First()
		i := slices.IndexFunc(reply.GetTokens(), func(v *clusterpb.TokenView) bool { return v.GetId() == id })
		if i < 0 {
			return exit.Errorf(exit.NotFound, "there is no valid token %q: clusterctl tokens list has all", id)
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
	return with(c, 1, 1, "the ID of a token", func(ctx context.Context, cl *client.Client) error {
		return revokeToken(ctx, cl, c.Args().First())
	})
}

func revokeToken(ctx context.Context, cl *client.Client, id string) error {
	_, err := clusterpb.NewAccessClient(cl).RevokeToken(ctx, &clusterpb.RevokeTokenRequest{Id: id})
	return err
}
