package main

import (
	"cmp"
	"context"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/secrets"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func secretsCommand() *cli.Command {
	group := func() cli.Flag {
		return &cli.StringFlag{Name: "group", Usage: "use the secret of `GROUP` instead of your own"}
	}
	return &cli.Command{
		Name: "secrets", Aliases: []string{"secret"}, Usage: "manage passwords and keys for applications and tasks",
		Subcommands: []*cli.Command{
			{
				Name: "set", Usage: "add or replace a secret, with a value from standard input or a file",
				ArgsUsage: "[GROUP/]SECRET",
				Description: "A value of one line is stored without its line ending. No command shows a value.\n" +
					"To use it, pass --secret VARIABLE=SECRET to clusterctl submit or clusterctl run.",
				Flags: []cli.Flag{group(),
					&cli.StringFlag{Name: "from-file", Usage: "read the value from `FILE` (default: standard input)"}},
				Action: runSecretsSet,
			},
			{Name: "list", Aliases: []string{"ls"}, Usage: "list your secrets and those of your groups",
				Action: runSecretsList},
			{Name: "remove", Aliases: []string{"rm"}, Usage: "remove a secret", ArgsUsage: "[GROUP/]NAME",
				Flags: withConfirmation(group()), Action: runSecretsRemove},
		},
	}
}

// withSecret calls run with the secret that the command's argument and --group specify. Its usage
// errors quote no argument, which may be a value.
func withSecret(c *cli.Context, run func(ctx context.Context, cl *client.Client, group, name string) error) error {
	if c.NArg() > 1 {
		return cliflags.Errorf(c,
			"too many arguments: give only the name; a value is read from standard input or a file")
	}
	group, name := secretref.Split(c.Args().First())
	if err := secretref.CheckName(name); err != nil && c.NArg() == 1 {
		return cliflags.Errorf(c, "%v", err)
	}
	if group != "" && c.String("group") != "" {
		return cliflags.Errorf(c, "--group cannot be combined with a name of the form GROUP/NAME")
	}
	return with(c, 1, 1, "a secret name", func(ctx context.Context, cl *client.Client) error {
		return run(ctx, cl, cmp.Or(group, c.String("group")), name)
	})
}

func runSecretsSet(c *cli.Context) error {
	return withSecret(c, func(ctx context.Context, cl *client.Client, group, name string) error {
		value, err := secrets.ReadValue(ctx, c.String("from-file"), c.App.Reader, c.App.ErrWriter)
		if err != nil {
			return err
		}
		reply, err := clusterpb.NewSecretsClient(cl.Once()).SetSecret(ctx,
			&clusterpb.SetSecretRequest{Name: name, Group: group, Value: value})
		if err != nil {
			return err
		}
		result := view.SecretSet(group, name, reply)
		defer affectedBy(ctx, cl, dependents.Secret, result.ID).print(c, "Its next processes get the new value.")
		return showDone(c, result)
	})
}

func runSecretsList(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		reply, err := clusterpb.NewSecretsClient(cl).ListSecrets(ctx, &clusterpb.ListSecretsRequest{})
		if err != nil {
			return err
		}
		return show(c, output.With(view.SecretListOf(reply), secrets.Table))
	})
}

func runSecretsRemove(c *cli.Context) error {
	return withSecret(c, func(ctx context.Context, cl *client.Client, group, name string) error {
		request := &clusterpb.RemoveSecretRequest{Name: name, Group: group}
		if err := checkDryRun(c, cl, request); err != nil {
			return err
		}
		result := view.SecretRemoved(group, name)
		work := affectedBy(ctx, cl, dependents.Secret, result.ID)
		if proceed, err := work.approve(c, "Its next runs and executors fail to start."); !proceed {
			return err
		}
		if _, err := clusterpb.NewSecretsClient(cl.Once()).RemoveSecret(ctx, request); err != nil {
			return err
		}
		return showDone(c, result)
	})
}
