package main

import (
	"os"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/cmdline"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client/userlogin"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/version"
	"github.com/urfave/cli/v2"
)

const defaultTimeout = 15 * time.Second

// common returns the flags that every command takes, before or after its name. Only the former read
// the environment.
func common(env ...string) []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "address", Aliases: []string{"a"}, Value: userlogin.DefaultAddress, EnvVars: env,
			Usage: "gRPC `ADDRESSES` of one or more masters, as comma-separated host[:port]; the port defaults to " +
				userlogin.DefaultPort},
		&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Value: "table",
			Usage: "output `FORMAT`: table, wide, json or yaml"},
		jsonFlag(),
		&cli.DurationFlag{Name: "timeout", Value: defaultTimeout,
			Usage: "request timeout, including retries, as a `DURATION`"},
		&cli.StringFlag{Name: "token-file",
			Usage: "read the token from `FILE` instead of FIRESTEEL_TOKEN or the stored login"},
	}
}

// credentialsFlag is for operators on the machine of a master, who need no login there.
func credentialsFlag() cli.Flag {
	return &cli.StringFlag{Name: "credentials", EnvVars: []string{"CLUSTERCTL_CREDENTIALS"},
		Usage: "authenticate with a master's certificate from `DIR`, the security directory in its data directory"}
}

func init() { // urfave/cli shares them between all apps of a process, and tests run many in parallel
	cli.HelpFlag = cliflags.HelpFlag("h")
	cli.VersionFlag = cliflags.VersionFlag()
}

func newApp() *cli.App {
	app := &cli.App{
		Name:    "clusterctl",
		Version: version.String(),
		Usage:   "manage a Firesteel cluster",
		Description: "Run clusterctl help COMMAND for the flags of a command.\n\n" +
			"Requests fail over between the masters; an unresponsive master delays them by about a\n" +
			"second. Reads include every change committed before the request, unless --stale is set.\n\n" +
			"Exit codes: 0 success, 1 rejected or failed, 2 invalid usage, 3 no master or no leader, 4\n" +
			"not found, 5 --wait-timeout expired. For an awaited application or driver: 10 FAILED, 11\n" +
			"KILLED, 12 ERROR, 13 result no longer retained.",
		HideHelpCommand:      true,
		EnableBashCompletion: true,
		// A comma is part of a value, as in --conf spark.jars=a.jar,b.jar.
		DisableSliceFlagSeparator: true,
		Flags:                     append(common(userlogin.AddressVariable), credentialsFlag()),
		Commands: slices.Concat(
			group("Applications", appCommand(), driverCommand(), quickSubmitCommand(), runCommand(), connectCommand(),
				logsCommand(), waitCommand(), envCommand(), storageCommand(), catalogCommand(),
				scheduleCommand(), webhookCommand()),
			group("Cluster", statusCommand(), mastersCommand(), workerCommand(), poolsCommand(), queuesCommand(),
				usageCommand(), settingsCommand(), snapshotCommand()),
			group("Diagnostics", explainCommand(), eventsCommand(), topCommand(), doctorCommand(), debugCommand(),
				raftCommand()),
			group("Security", loginCommand(), logoutCommand(), whoamiCommand(), usersCommand(), tokensCommand(),
				secretsCommand(), certsCommand(), keyringCommand(), auditCommand()),
			group("Utilities", versionCommand(), completionCommand(), librariesCommand(), projectCommand())),
		Action:         cliflags.NoCommand,
		OnUsageError:   cliflags.BadFlag,
		ExitErrHandler: func(*cli.Context, error) {},
		Metadata:       map[string]any{colourKey: output.WantsColour(os.Stdout)},
	}
	prepare("", app.Commands)
	return app
}

// group puts commands under one heading of the help. The headings are sorted by name.
func group(heading string, commands ...*cli.Command) []*cli.Command {
	for _, cmd := range commands {
		cmd.Category = heading
	}
	return commands
}

// prepare sets on every command what urfave/cli does not pass down from the application, and what
// all commands of a kind have. parent is the name of their command, followed by a space.
func prepare(parent string, commands []*cli.Command) {
	for _, cmd := range commands {
		if cmd.OnUsageError == nil {
			cmd.OnUsageError = cliflags.BadFlag
		}
		cmd.HideHelpCommand = true
		addUsualVerbs(cmd)
		prepare(cmd.Name+" ", cmd.Subcommands)
		if cmd.Action == nil {
			cmd.Action = cliflags.NoCommand
			continue
		}
		if cmdline.FindFlag(cmd.Flags, "stale") != nil && parent+cmd.Name != "snapshot save" {
			cmd.Flags, cmd.Action = append(cmd.Flags, watchFlags()...), watched(cmd.Action)
		}
		cmd.BashComplete = completeIDs(parent + cmd.Name)
		hasOwnOutput := cmdline.FindFlag(cmd.Flags, "output") != nil // a path, which --json must not set
		for _, f := range common() {
			if hasOwnOutput && f.Names()[0] == "json" {
				continue
			}
			if cmdline.FindFlag(cmd.Flags, f.Names()[0]) == nil {
				cmd.Flags = append(cmd.Flags, f)
			}
		}
	}
}

// arguments checks the number of arguments. what names them in the error.
func arguments(c *cli.Context, least, most int, what string) error {
	switch n := c.NArg(); {
	case n < least:
		return cliflags.Errorf(c, "%s requires %s", cliflags.Name(c), what)
	case most >= 0 && n > most:
		return cliflags.Errorf(c, "%s: unexpected argument %q", cliflags.Name(c), c.Args().Get(most))
	}
	return nil
}

func staleFlag() cli.Flag {
	return &cli.BoolFlag{Name: "stale",
		Usage: "read one master's possibly outdated state; works without a quorum"}
}

// commaList returns the values of a flag that may be repeated, and may have several with commas.
func commaList(c *cli.Context, name string) []string {
	return config.SplitList(strings.Join(c.StringSlice(name), ","))
}
