package main

import (
	"context"
	"fmt"
	"io"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/sparkconf"
	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func envCommand() *cli.Command {
	return &cli.Command{
		Name: "env", Usage: "print the shell commands that point spark-submit and pyspark at this cluster",
		Description: "Run eval \"$(clusterctl env)\" in sh, bash or zsh, or clusterctl env --shell fish | source.\n" +
			"The master URL and your Spark secret are stored in a private directory, which becomes\n" +
			"SPARK_CONF_DIR. The files of your own Spark conf directory still apply.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "shell", Value: "sh", Usage: "`SHELL` syntax: sh (also bash and zsh) or fish"},
			&cli.BoolFlag{Name: "unset", Usage: "print the commands that restore your own SPARK_CONF_DIR"},
		},
		Action: runEnv,
	}
}

func runEnv(c *cli.Context) error {
	syntax, ok := sparkconf.Shells[c.String("shell")]
	if !ok {
		return usage.Errorf(c, "invalid --shell %q: use sh, bash, zsh or fish", c.String("shell"))
	}
	err := with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		variables, err := sparkVariables(ctx, c, cl)
		if err != nil {
			return err
		}
		if !printer(c).Tabular() {
			return show(c, output.With(variables, nil))
		}
		_, err = io.WriteString(c.App.Writer, syntax.Script(variables)) // a table would escape the values
		return err
	})
	if err != nil && printer(c).Tabular() && !output.IsTerminal(c.App.Writer) {
		fmt.Fprintln(c.App.Writer, "false") // otherwise eval succeeds, and Spark runs in local mode
	}
	return err
}

func sparkVariables(ctx context.Context, c *cli.Context, cl *client.Client) (sparkconf.Variables, error) {
	if c.Bool("unset") {
		return sparkconf.Restore()
	}
	settings, err := clusterpb.NewUsersClient(cl).GetSparkSettings(ctx, &clusterpb.GetSparkSettingsRequest{})
	if err != nil {
		return nil, err
	}
	for _, warning := range settings.GetWarnings() {
		warn(c, "warning: %s", warning)
	}
	return sparkconf.Install(settings)
}
