package main

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/cmdline"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/submit"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/files/schedulefile"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func updateFlags() []cli.Flag {
	flags := slices.DeleteFunc(scheduleFlags(), func(f cli.Flag) bool { return f.Names()[0] == "replace" })
	for _, f := range flags {
		if f, ok := f.(*cli.StringFlag); ok && f.Value != "" {
			f.DefaultText = "unchanged"
		} else if ok && f.Name == "cron" {
			f.Usage = "cron `EXPRESSION` with five fields, such as '30 2 * * *'"
		}
	}
	return append(flags, &cli.BoolFlag{Name: "no-args", Usage: "remove the arguments of the application"},
		&cli.StringSliceFlag{Name: "unset",
			Usage: "remove the Spark property, environment variable or secret variable `NAME` (repeatable)"})
}

func runScheduleUpdate(c *cli.Context) error {
	return with(c, 1, -1, aSchedule, func(ctx context.Context, cl *client.Client) error {
		return retryUpdate(func() error { return updateSchedule(ctx, c, cl) })
	})
}

func updateSchedule(ctx context.Context, c *cli.Context, cl *client.Client) error {
	file, err := exportOwn(ctx, c, cl)
	if err != nil {
		return err
	}
	all, err := schedulefile.Parse([]byte(file))
	if err != nil {
		return err
	}
	if err := cmp.Or(setScheduleFlags(c, all[0]), checkLateFlags(c)); err != nil {
		return err
	}
	changes, err := submit.Changes(c, c.Args().Tail())
	if err == nil && submit.UploadsLocal(c) {
		err = uploadLocal(c, cl, changes)
	} else if err == nil {
		err = submit.CheckWorkerPaths(changes)
	}
	if err == nil {
		err = submit.Update(c, all[0].GetDriver(), changes)
	}
	if err != nil {
		return err
	}
	hasProject := all[0].GetDriver().GetProperties()[appconf.PythonProjectKey] != ""
	if hasProject && c.Args().Get(1) != "" && !c.IsSet("project") {
		warn(c, "warning: only the script is replaced; to also update the project's modules and packages, add "+
			"--project")
	}
	return putSchedules(ctx, c, cl, &clusterpb.PutSchedulesRequest{Replace: true, Schedules: all, ReplacesFile: file})
}

// checkLateFlags returns an error if a flag of the update follows the application. The application is "" if only
// arguments follow the name, after "--"; see cmdline.FlagsFirst.
func checkLateFlags(c *cli.Context) error {
	if c.Args().Get(1) == "" || c.Bool("literal") {
		return nil
	}
	command := c.Args().Tail()
	for i, arg := range command {
		flag, _, _ := strings.Cut(arg, "=")
		name, long := strings.CutPrefix(flag, "--")
		isOwn := long && name != "help" && cmdline.FindFlag(c.Command.Flags, name) != nil
		// Applications have short flags of their own, such as -c FILE.
		isSetting := flag == "-c" && strings.HasPrefix(strings.Join(command[i:], "="), "-c=spark.")
		if isOwn || isSetting {
			return cliflags.Errorf(c,
				"%s would become an argument of the application: put it before %s, or add --literal",
				flag, command[0])
		}
	}
	return nil
}

// exportOwn returns the file of the caller's schedule that the first argument names.
func exportOwn(ctx context.Context, c *cli.Context, cl *client.Client) (string, error) {
	me, err := whoami(ctx, cl)
	if err != nil {
		return "", err
	}
	if key := view.ScheduleKeyOf(c.Args().First(), me.User); key.Owner != me.User {
		return "", cliflags.Errorf(c, "only its owner can change the schedule %s, which runs with their rights", key)
	}
	reply, err := clusterpb.NewSchedulesClient(cl).ExportSchedules(ctx,
		&clusterpb.ExportSchedulesRequest{Names: []string{c.Args().First()}})
	return reply.GetFile(), err
}
