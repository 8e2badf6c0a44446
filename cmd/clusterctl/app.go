package main

import (
	"os"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/cmdline"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/internal/userlogin"
	"github.com/firesteel/firesteel/internal/version"
	"github.com/urfave/cli/v2"
)

const defaultTimeout = 15 * time.Second

// common returns the flags that every command takes, before or after its name. Only the former read
// the environment.
func common(env ...string) []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "address", Aliases: []string{"a"}, Value: userlogin.DefaultAddress, EnvVars: env,
			Usage: "`H:PORT[,H:PORT...]` where masters serve gRPC; some of them are enough, without a port it is " +
				userlogin.DefaultPort},
		&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Value: "table",
			Usage: "`FORMAT`: table, wide, json or yaml"},
		&cli.DurationFlag{Name: "timeout", Value: defaultTimeout,
			Usage: "`TIME` for one question, all masters and a failover included"},
		&cli.StringFlag{Name: "token-file",
			Usage: "`FILE` with your token (else FIRESTEEL_TOKEN, or that of clusterctl login)"},
	}
}

// credentialsFlag is for operators on the machine of a master, who need no login there.
func credentialsFlag() cli.Flag {
	return &cli.StringFlag{Name: "credentials", EnvVars: []string{"CLUSTERCTL_CREDENTIALS"},
		Usage: "use the certificate of this machine's master, in the `DIR` security of its data directory"}
}

func init() { // urfave/cli shares them between all apps of a process, and tests run many in parallel
	cli.HelpFlag = usage.HelpFlag("h")
	cli.VersionFlag = usage.VersionFlag()
}

func newApp() *cli.App {
	app := &cli.App{
		Name:    "clusterctl",
		Version: version.String(),
		Usage:   "operate a Firesteel cluster, through any of its masters",
		Description: "Masters are asked in turn: one that is dead, frozen or unreachable costs a second or\n" +
			"so. What is shown holds all that was committed before the question; --stale asks without a\n" +
			"quorum. Exit codes: 0 done, 1 refused or failed, 2 usage, 3 no master or no leader, 4 not\n" +
			"found, 5 --wait-timeout, and of a driver that is waited for: 10 FAILED, 11 KILLED, 12 ERROR,\n" +
			"13 not known any more.",
		HideHelpCommand:      true,
		EnableBashCompletion: true,
		// A comma is part of a value, as in --conf spark.jars=a.jar,b.jar.
		DisableSliceFlagSeparator: true,
		Flags:                     append(common(userlogin.AddressVariable), credentialsFlag()),
		Commands: []*cli.Command{
			statusCommand(), mastersCommand(), workerCommand(), appCommand(), driverCommand(), logsCommand(),
			runCommand(), waitCommand(), explainCommand(), eventsCommand(), auditCommand(), topCommand(),
			settingsCommand(), doctorCommand(), debugCommand(), raftCommand(),
			certsCommand(), keyringCommand(), snapshotCommand(), loginCommand(), logoutCommand(), whoamiCommand(),
			envCommand(), usersCommand(), tokensCommand(), versionCommand(), completionCommand(),
		},
		Action:         noCommand,
		OnUsageError:   usage.BadFlag,
		ExitErrHandler: func(*cli.Context, error) {},
		Metadata:       map[string]any{colourKey: output.WantsColour(os.Stdout)},
	}
	prepare("", app.Commands)
	return app
}

// prepare sets on every command what urfave/cli does not pass down from the application, and what
// all commands of a kind have. parent is the name of their command, followed by a space.
func prepare(parent string, commands []*cli.Command) {
	for _, cmd := range commands {
		if cmd.OnUsageError == nil {
			cmd.OnUsageError = usage.BadFlag
		}
		cmd.HideHelpCommand = true
		prepare(cmd.Name+" ", cmd.Subcommands)
		if cmd.Action == nil {
			cmd.Action = noCommand
			continue
		}
		if cmdline.FindFlag(cmd.Flags, "stale") != nil && parent+cmd.Name != "snapshot save" {
			cmd.Flags, cmd.Action = append(cmd.Flags, watchFlags()...), watched(cmd.Action)
		}
		cmd.BashComplete = completeIDs(parent + cmd.Name)
		for _, f := range common() {
			if cmdline.FindFlag(cmd.Flags, f.Names()[0]) == nil {
				cmd.Flags = append(cmd.Flags, f)
			}
		}
	}
}

// noCommand shows the help where no command is named, and returns an error for an unknown one.
func noCommand(c *cli.Context) error {
	if c.NArg() > 0 {
		return usage.Errorf(c, "there is no command %q", c.Args().First())
	}
	if c.Command != nil && len(c.Command.Subcommands) > 0 && c.Command.Name != c.App.Name {
		return usage.Errorf(c, "%s needs a command", c.Command.Name)
	}
	return cli.ShowAppHelp(c)
}

// arguments checks the number of arguments. what names them in the error.
func arguments(c *cli.Context, least, most int, what string) error {
	switch n := c.NArg(); {
	case n < least:
		return usage.Errorf(c, "%s needs %s", c.Command.HelpName, what)
	case most >= 0 && n > most:
		return usage.Errorf(c, "%s does not take %q", c.Command.HelpName, c.Args().Get(most))
	}
	return nil
}

func staleFlag() cli.Flag {
	return &cli.BoolFlag{Name: "stale",
		Usage: "the state that one master has, which may be behind: for a cluster without a quorum"}
}

// commaList returns the values of a flag that may be repeated, and may have several with commas.
func commaList(c *cli.Context, name string) []string {
	return config.SplitList(strings.Join(c.StringSlice(name), ","))
}
