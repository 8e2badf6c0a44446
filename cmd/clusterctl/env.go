package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/sparkconf"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/client/userlogin"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

// shellOfSystem returns the default of --shell, and the command that applies the output of env in that shell.
func shellOfSystem() (name, command string) {
	if runtime.GOOS == "windows" {
		return "powershell", "clusterctl env | Invoke-Expression"
	}
	return "sh", `eval "$(clusterctl env)"`
}

func envCommand() *cli.Command {
	defaultShell, _ := shellOfSystem()
	return &cli.Command{
		Name: "env", Usage: "print the shell commands that point Spark clients at this cluster",
		Description: "Run eval \"$(clusterctl env)\" in sh, bash or zsh, or clusterctl env --shell fish | source.\n" +
			"In PowerShell, run clusterctl env --shell powershell | Invoke-Expression.\n" +
			"The master URL and your Spark secret are stored in a private directory, which becomes\n" +
			"SPARK_CONF_DIR. The files of your own Spark conf directory still apply.\n\n" +
			"If the cluster serves Spark Connect, the variables for your token and the cluster's CA are set\n" +
			"too. With --connect, SPARK_REMOTE makes Python programs use Spark Connect; the spark-submit and\n" +
			"pyspark commands still use the master URL, unless you pass --remote.\n\n" +
			"On Linux, client-mode drivers start faster with a class data archive, which is built in the\n" +
			"background after the first application. Set FIRESTEEL_CLASS_DATA=false to turn that off.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "shell", Value: defaultShell, DefaultText: "sh; powershell on Windows",
				Usage: "`SHELL` syntax: sh (also bash and zsh), fish or powershell"},
			&cli.BoolFlag{Name: "connect", Usage: "set SPARK_REMOTE", DefaultText: "true if Java is not installed"},
			&cli.BoolFlag{Name: "unset", Usage: "print the commands that restore your own variables"},
		},
		Action: runEnv,
	}
}

func runEnv(c *cli.Context) error {
	syntax, ok := sparkconf.Shells[c.String("shell")]
	if !ok {
		return cliflags.Errorf(c, "invalid --shell %q: use sh, bash, zsh, fish or powershell", c.String("shell"))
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
		fmt.Fprintln(c.App.Writer, syntax.Fail) // otherwise eval succeeds, and Spark runs in local mode
	}
	return err
}

func sparkVariables(ctx context.Context, c *cli.Context, cl *client.Client) (sparkconf.Variables, error) {
	if c.Bool("unset") {
		return sparkconf.Restore()
	}
	remote := sparkconf.Connect{Default: c.Bool("connect") || !c.IsSet("connect") && !sparkconf.HasJava()}
	settings, err := clusterpb.NewUsersClient(cl).GetSparkSettings(ctx,
		&clusterpb.GetSparkSettingsRequest{Connect: remote.Default})
	if err != nil {
		return nil, err
	}
	if c.Bool("connect") && settings.GetConnectUrl() == "" {
		return nil, errors.New("this cluster does not serve Spark Connect: start its masters with --connect-port 15002")
	}
	if settings.GetConnectUrl() != "" && settings.GetUser() != "" {
		if remote.Token, err = tokenInUse(c); err != nil {
			return nil, err
		}
		if remote.Token == "" && remote.Default {
			warn(c, "warning: Spark Connect does not accept a master's certificate: run clusterctl login first")
		}
	}
	if host := sparkconf.OnlyHost(settings); host != "" {
		progress(c)("Note: the cluster has no DNS name, so browsers, JDBC clients and PySpark without "+
			"firesteel.session() depend on one host, %s. spark-submit and clusterctl use all masters.", host)
	}
	sparkconf.DropUnmountedEventLog(settings)
	sparkconf.WarnOfOpenUI(settings)
	for _, warning := range settings.GetWarnings() {
		warn(c, "warning: %s", warning)
	}
	variables, err := sparkconf.Install(settings)
	if err != nil {
		return nil, err
	}
	if err := sparkconf.InstallCatalogs(variables, settings, catalogStorage(ctx, cl, settings)); err != nil {
		return nil, err
	}
	if list := storedCatalogs(ctx, cl, settings); list != nil {
		if err := sparkconf.InstallStoredCatalogs(variables, list.GetCatalogs()); err != nil {
			return nil, err
		}
	}
	addConnectUser(ctx, c, cl, variables, settings)
	return variables, remote.AddTo(variables, settings)
}

// storedCatalogs returns the team catalogs of a client-mode driver. It returns nil after any error, so that the last
// result remains.
func storedCatalogs(ctx context.Context, cl *client.Client, s *clusterpb.SparkSettings) *clusterpb.ListCatalogsReply {
	if s.GetUser() == "" || !sparkconf.HasJava() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	reply, _ := clusterpb.NewCatalogsClient(cl.Once()).ListCatalogs(ctx, &clusterpb.ListCatalogsRequest{})
	return reply
}

// catalogStorage returns the storage directory if it has team catalogs, which only workers know. It returns ""
// after any error, since only an application that selects a catalog needs it, and that reports the lack.
func catalogStorage(ctx context.Context, cl *client.Client, settings *clusterpb.SparkSettings) string {
	if settings.GetUser() == "" || !sparkconf.HasJava() {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	reply, _ := clusterpb.NewAdminClient(cl.Once()).ListStorage(ctx, &clusterpb.StorageRequest{Path: storage.Catalogs})
	return reply.GetListing().GetDir()
}

// tokenInUse returns the token that a secured cluster has accepted, or "" if a certificate was shown.
func tokenInUse(c *cli.Context) (string, error) {
	if cliflags.GivenIn(c, "credentials").String("credentials") != "" {
		return "", nil
	}
	if token, err := userlogin.Token(tokenFile(c)); token != "" || err != nil {
		return token, err
	}
	return storedToken(c)
}
