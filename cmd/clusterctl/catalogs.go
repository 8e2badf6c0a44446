package main

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/catalogs"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/doctor"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func catalogCommand() *cli.Command {
	changeFlags := func(own ...cli.Flag) []cli.Flag {
		return withConfirmation(append(own,
			&cli.StringFlag{Name: "warehouse",
				Usage: "`URL` or absolute path of the tables' files, or the warehouse's name on a REST server"},
			&cli.StringFlag{Name: "endpoint", Usage: "`URL` of the S3-compatible store that has the warehouse"},
			&cli.StringFlag{Name: "region", Usage: "`REGION` of the warehouse's bucket",
				DefaultText: "us-east-1 with --endpoint"},
			&cli.StringSliceFlag{Name: "secret", Usage: "bind `VARIABLE=NAME` to a secret of the group; VARIABLE " +
				"alone stores that environment variable as one (repeatable)"},
			&cli.StringSliceFlag{Name: "conf", Aliases: []string{"c"}, KeepSpace: true,
				Usage: "further Spark setting, as `KEY=VALUE`; ${env.VARIABLE} stands for a secret (repeatable)"},
			&cli.BoolFlag{Name: "default", Usage: "give the catalog to members who select none"})...)
	}
	return &cli.Command{
		Name: "catalog", Aliases: []string{"catalogs"}, Usage: "manage the team catalogs of groups",
		Subcommands: []*cli.Command{
			{
				Name: "create", Usage: "create a team catalog", ArgsUsage: "NAME", Action: runCatalogCreate,
				Description: "" +
					"Without --database, --metastore or --rest, the catalog and its tables are in the group's\n" +
					"directory in the storage.\n\n" +
					"With --database, it creates a role and a database called NAME. That needs psql, which must\n" +
					"connect as a role with CREATEROLE and CREATEDB (PGUSER, PGPASSWORD). For an existing database,\n" +
					"use --database ROLE@HOST:PORT/DATABASE with --secret CATALOG_PASSWORD. Except for Iceberg, it\n" +
					"also needs Java, and a Spark home with the library set postgresql.\n\n" +
					"The keys of the bucket are the secrets AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.",
				Flags: changeFlags(
					&cli.StringFlag{Name: "group", Usage: "`GROUP` whose members can use it", DefaultText: "NAME"},
					&cli.StringFlag{Name: "database", Usage: "keep the catalog in PostgreSQL at `HOST:PORT`"},
					&cli.StringFlag{Name: "metastore", Usage: "use the Hive metastore at `URI`, thrift://HOST:PORT"},
					&cli.StringFlag{Name: "rest", Usage: "use the Iceberg REST catalog at `URL`"},
					&cli.StringFlag{Name: "format", Usage: "`FORMAT` of new tables: delta, iceberg or parquet",
						DefaultText: "delta; iceberg with --rest"},
					&cli.StringFlag{Name: "spark-home", Usage: "`DIR` of the Spark home that creates the schema",
						DefaultText: "$SPARK_HOME, else pip's PySpark, else that of clusterd setup"}),
			},
			{Name: "list", Aliases: []string{"ls"}, Usage: "list the team catalogs of your groups",
				Action: runCatalogList},
			{Name: "show", Usage: "show the settings of a team catalog", ArgsUsage: "NAME", Action: runCatalogShow},
			{
				Name: "update", Usage: "change the settings of a team catalog", ArgsUsage: "NAME",
				Action: runCatalogUpdate,
				Flags: changeFlags(&cli.StringSliceFlag{Name: "unset",
					Usage: "remove the setting or the secret's variable `KEY` (repeatable)"}),
			},
			{
				Name: "use", Usage: "choose the catalog that you get without selecting one", ArgsUsage: "[NAME]",
				Flags:  withConfirmation(&cli.BoolFlag{Name: "private", Usage: "choose your private catalog"}),
				Action: runCatalogUse,
			},
			{Name: "remove", Aliases: []string{"rm"}, Usage: "remove a team catalog, but not its tables",
				ArgsUsage: "NAME", Flags: withConfirmation(), Action: runCatalogRemove},
		},
	}
}

const aCatalogName = "a catalog name"

func runCatalogCreate(c *cli.Context) error {
	if err := arguments(c, 1, 1, aCatalogName); err != nil {
		return err
	}
	name := c.Args().First()
	d := catalogs.Definition{Name: name, Group: cmp.Or(c.String("group"), name), Database: c.String("database"),
		Metastore: c.String("metastore"), REST: c.String("rest"), Warehouse: c.String("warehouse"),
		Format: c.String("format")}
	if _, _, err := newCatalog(c, d); err != nil { // a mistake is reported without a cluster
		return err
	}
	return with(c, 1, 1, aCatalogName, func(ctx context.Context, cl *client.Client) error {
		d, err := d.Complete(ctx, func(ctx context.Context) (catalogs.Workers, error) {
			return doctor.ExamineSparkWorkers(ctx, cl)
		})
		if err != nil {
			return err
		}
		change, warning, err := newCatalog(c, d)
		if err != nil {
			return err
		}
		if d.Database != "" {
			change.AddDatabase(d, func() (string, error) { return oneSparkHome(c) })
		}
		if warning != "" {
			change.Warn("%s", warning)
		}
		return putCatalog(ctx, c, cl, change, "created", "Check it with clusterctl doctor.")
	})
}

// newCatalog returns the change that creates a catalog, and a warning about its warehouse, or "".
func newCatalog(c *cli.Context, d catalogs.Definition) (change *catalogs.Change, warning string, err error) {
	properties, warning, err := d.Properties()
	if err = cmp.Or(teamcatalog.CheckName(d.Name), err); err != nil {
		return nil, "", cliflags.Errorf(c, "%v", err)
	}
	change = newCatalogChange(c, &clusterpb.TeamCatalog{Name: d.Name, Group: d.Group, Properties: properties})
	return change, warning, applyCatalogFlags(c, change)
}

func runCatalogUpdate(c *cli.Context) error {
	update := func(ctx context.Context, cl *client.Client, catalog *clusterpb.TeamCatalog) error {
		if !slices.ContainsFunc([]string{"warehouse", "endpoint", "region", "secret", "conf", "default", "unset"},
			c.IsSet) {
			return cliflags.Errorf(c, "nothing to change: specify at least one flag")
		}
		change := newCatalogChange(c, catalog)
		for _, key := range c.StringSlice("unset") {
			if err := change.Unset(key); err != nil {
				return cliflags.Errorf(c, "%v", err)
			}
		}
		note := "Running applications keep the previous settings."
		if c.IsSet("warehouse") {
			if err := change.MoveWarehouse(c.String("warehouse"), c.String("endpoint")); err != nil {
				return cliflags.Errorf(c, "%v", err)
			}
			note += " Existing databases and tables keep their locations."
		}
		if err := applyCatalogFlags(c, change); err != nil {
			return err
		}
		if change.Empty() { // storing it would mark running work as outdated
			return showDone(c, view.Result{ID: catalog.GetName(), Done: "unchanged"})
		}
		return putCatalog(ctx, c, cl, change, "updated", note)
	}
	return retryUpdate(func() error { return withCatalog(c, update) })
}

func newCatalogChange(c *cli.Context, catalog *clusterpb.TeamCatalog) *catalogs.Change {
	return catalogs.NewChange(catalog, progress(c), func(format string, args ...any) {
		warn(c, "warning: "+format, args...)
	})
}

// applyCatalogFlags applies the flags that create and update share.
func applyCatalogFlags(c *cli.Context, change *catalogs.Change) error {
	if c.IsSet("default") {
		change.Catalog.GroupDefault = c.Bool("default")
	}
	err := cmp.Or(change.SetStore(c.String("endpoint"), c.String("region")),
		change.BindSecrets(c.StringSlice("secret")))
	if err != nil {
		return cliflags.Errorf(c, "%v", err)
	}
	for _, setting := range c.StringSlice("conf") {
		key, value, found := strings.Cut(setting, "=")
		if !found {
			return cliflags.Errorf(c, "invalid --conf: use KEY=VALUE")
		}
		change.Catalog.Properties[appconf.ServerKey(strings.TrimSpace(key))] = value
	}
	return nil
}

func putCatalog(ctx context.Context, c *cli.Context, cl *client.Client, change *catalogs.Change,
	done, note string) error {
	name := change.Catalog.GetName()
	if err := change.Check(ctx, cl); err != nil {
		return err
	}
	if c.Bool("dry-run") {
		if err := change.CheckDatabase(ctx, cl); err != nil {
			return err
		}
	}
	if change.Catalog.GetUpdatedMs() != 0 {
		for _, line := range change.Differences() {
			progress(c)("%s", line)
		}
	}
	if proceed, err := approveCatalog(ctx, c, cl, change); !proceed {
		return err
	}
	reply, err := change.Put(ctx, cl)
	if err != nil {
		return err
	}
	if others := reply.GetOtherDefaultUsers(); len(others) > 0 {
		note += " These members have private tables or another default, or no worker could check that; each can " +
			"switch with clusterctl catalog use " + name + ": " + strings.Join(others, ", ") + "."
	}
	return showDone(c, view.Result{ID: name, Done: done, Note: note})
}

// approveCatalog lists the work that gets other settings or another catalog by a change, see approve.
func approveCatalog(ctx context.Context, c *cli.Context, cl *client.Client, change *catalogs.Change) (bool, error) {
	var reconfigured, redirected affected
	if change.ChangesSettings() {
		reconfigured = affectedBy(ctx, cl, dependents.Catalog, change.Catalog.GetName())
		reconfigured.print(c, "Its next runs use its tables, with the new settings and keys.")
	}
	if change.ChangesDefault() {
		redirected = affectedBy(ctx, cl, dependents.GroupDefault, change.Catalog.GetGroup())
		redirected.record = "the default catalog of group " + change.Catalog.GetGroup()
		effect := "Its next runs fail until the group has a default again, or their owner runs clusterctl catalog use."
		if change.Catalog.GetGroupDefault() {
			progress(c)("It replaces any other default catalog of the group.")
			effect = "Its next runs use the tables of " + change.Catalog.GetName() + "."
		}
		redirected.print(c, effect)
	}
	return approve(c, reconfigured.needsApproval() || redirected.needsApproval())
}

// withCatalog calls run with the catalog that the command's argument names.
func withCatalog(c *cli.Context, run func(context.Context, *client.Client, *clusterpb.TeamCatalog) error) error {
	return with(c, 1, 1, aCatalogName, func(ctx context.Context, cl *client.Client) error {
		reply, err := clusterpb.NewCatalogsClient(cl).ListCatalogs(ctx, &clusterpb.ListCatalogsRequest{})
		if err != nil {
			return err
		}
		for _, catalog := range reply.GetCatalogs() {
			if catalog.GetName() == c.Args().First() {
				return run(ctx, cl, catalog)
			}
		}
		return exit.Errorf(exit.NotFound, "team catalog not found: %.70s (see clusterctl catalog list)",
			c.Args().First())
	})
}

func runCatalogShow(c *cli.Context) error {
	return withCatalog(c, func(_ context.Context, _ *client.Client, catalog *clusterpb.TeamCatalog) error {
		return show(c, catalogs.Of(catalog))
	})
}

func runCatalogList(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		reply, err := clusterpb.NewCatalogsClient(cl).ListCatalogs(ctx, &clusterpb.ListCatalogsRequest{})
		if err != nil {
			return err
		}
		return show(c, catalogs.ListOf(reply))
	})
}

func runCatalogUse(c *cli.Context) error {
	name := c.Args().First()
	if c.Bool("private") == (name != "") {
		return cliflags.Errorf(c, "specify either a catalog name or --private")
	}
	if name == "" {
		return with(c, 0, 1, "", func(ctx context.Context, cl *client.Client) error { return useCatalog(ctx, c, cl) })
	}
	return withCatalog(c, func(ctx context.Context, cl *client.Client, _ *clusterpb.TeamCatalog) error {
		return useCatalog(ctx, c, cl)
	})
}

func useCatalog(ctx context.Context, c *cli.Context, cl *client.Client) error {
	request := &clusterpb.UseCatalogRequest{Name: c.Args().First()}
	if err := checkDryRun(c, cl, request); err != nil {
		return err
	}
	var work affected
	if me, err := whoami(ctx, cl); err == nil { // otherwise the change reports the error
		work = affectedBy(ctx, cl, dependents.User, me.User).followers()
	}
	work.record = "your default catalog"
	if proceed, err := work.approve(c, "Its next runs use the new one."); !proceed {
		return err
	}
	if _, err := clusterpb.NewCatalogsClient(cl.Once()).UseCatalog(ctx, request); err != nil {
		return err
	}
	return showDone(c, view.Result{ID: cmp.Or(request.Name, "private catalog"), Done: "selected",
		Note: "It applies to new notebooks and submissions. Running jobs keep their catalog, and so do schedules " +
			"that have stored one: see clusterctl schedule show."})
}

func runCatalogRemove(c *cli.Context) error {
	return withCatalog(c, func(ctx context.Context, cl *client.Client, catalog *clusterpb.TeamCatalog) error {
		request := &clusterpb.RemoveCatalogRequest{Name: c.Args().First()}
		if err := checkDryRun(c, cl, request); err != nil {
			return err
		}
		work := affectedBy(ctx, cl, dependents.Catalog, request.Name)
		const effect = "Its next runs and new sessions fail, unless a directory catalog has the same name."
		if proceed, err := work.approve(c, effect); !proceed {
			return err
		}
		if _, err := clusterpb.NewCatalogsClient(cl.Once()).RemoveCatalog(ctx, request); err != nil {
			return err
		}
		progress(c)("These settings are discarded, and catalog create does not bring them back by itself:")
		progress(c)("  --default=%t", catalog.GetGroupDefault())
		for _, key := range slices.Sorted(maps.Keys(catalog.GetProperties())) {
			progress(c)("  %s=%s", key, catalog.Properties[key])
		}
		return showDone(c, view.Result{ID: request.Name, Done: "removed",
			Note: "Its tables, database and secrets remain. Running applications keep using it."})
	})
}
