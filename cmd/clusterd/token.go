package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/master/users"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

// resetTimeout bounds how long the masters may take, an election included.
const resetTimeout = 30 * time.Second

func tokenCommand() *cli.Command {
	reset := &cli.Command{
		Name:  "reset",
		Usage: "replace a lost administrator token; run it on a master's host",
		Description: "" +
			"Prints a new token, and revokes the user's other administrator tokens. It authenticates with the\n" +
			"certificate in the data directory of a running master, so it needs no token. If an SSO login has\n" +
			"lowered the user's role, it restores the role and ends that provider account's access.",
		HideHelpCommand: true,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "data-dir", Usage: "read the master's certificate from the data directory `DIR`",
				EnvVars: []string{"FIRESTEEL_DATA_DIR"}},
			&cli.StringFlag{Name: "user", Value: "admin", Usage: "`NAME` of the administrator"},
			&cli.StringFlag{Name: "address", Value: "127.0.0.1:7078", Usage: "gRPC `ADDRESS` (host:port) of a master"},
		},
		Action: runTokenReset,
	}
	return &cli.Command{Name: "token", Usage: "manage the administrator token", HideHelpCommand: true,
		Subcommands: []*cli.Command{reset},
		Action: func(c *cli.Context) error {
			if c.NArg() > 0 {
				return cliflags.NoCommand(c)
			}
			return cliflags.Errorf(c, "token needs a command: clusterd token reset")
		}}
}

func runTokenReset(c *cli.Context) error {
	if err := noArguments(c); err != nil {
		return err
	}
	if c.String("data-dir") == "" {
		return cliflags.Errorf(c, "--data-dir is required")
	}
	dir := filepath.Join(c.String("data-dir"), "security")
	credentials, err := authority.Load(dir)
	if errors.Is(err, authority.ErrNone) {
		return fmt.Errorf("%w: this cluster has no authentication, or %s is not a master's data directory", err,
			c.String("data-dir"))
	}
	if err != nil {
		return err
	}
	conn, err := rpc.NewConnTo(credentials.Dial, c.String("address"))
	if err != nil {
		return err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(history.WithOrigin(c.Context, &history.Origin{Via: "clusterd"}), resetTimeout)
	defer cancel()
	if err := users.Reclaim(ctx, conn, c.String("user"), c.App.ErrWriter); err != nil {
		return fmt.Errorf("restore the administrator %s through the master at %s: %w", c.String("user"),
			c.String("address"), err)
	}
	access := clusterpb.NewAccessClient(conn)
	reply, err := access.CreateToken(ctx, &clusterpb.CreateTokenRequest{
		Role: fsm.RoleAdministrator.String(), User: c.String("user"), Note: "clusterd token reset", Replace: true})
	if err != nil {
		return fmt.Errorf("request a new token from the master at %s: %w", c.String("address"), err)
	}
	fmt.Fprintln(c.App.Writer, reply.GetText())
	valid, err := access.ListTokens(ctx, &clusterpb.ListTokensRequest{})
	if err != nil {
		return fmt.Errorf("the token was created, but listing other administrator tokens failed: %w", err)
	}
	for _, t := range valid.GetTokens() {
		if t.GetRole() == fsm.RoleAdministrator.String() && t.GetUser() != c.String("user") {
			fmt.Fprintf(c.App.ErrWriter, "Administrator %s still has a token. If that is the lost one, run: "+
				"clusterctl tokens revoke %s\n", t.GetUser(), t.GetId())
		}
	}
	return nil
}
