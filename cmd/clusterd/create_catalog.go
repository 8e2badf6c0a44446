package main

import (
	"fmt"
	"path/filepath"

	"github.com/firesteel/firesteel/cmd/clusterd/internal/catalog"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/urfave/cli/v2"
)

func createCatalogCommand() *cli.Command {
	return &cli.Command{
		Name: "create-catalog", ArgsUsage: "NAME",
		Usage: "create a team catalog: a Hive metastore in PostgreSQL for the members of a group",
		Description: "" +
			"Run it as root on a host that has the storage directory, Spark, Java and psql. psql must connect\n" +
			"with CREATEROLE and CREATEDB: set PGUSER (default: postgres), and PGPASSWORD or ~/.pgpass. It creates\n" +
			"a role and a database called NAME. Repeating it completes an interrupted run, and otherwise only\n" +
			"replaces the JDBC driver, and widens columns that are narrower than Hive's.\n" +
			"Members select the catalog with " + storage.CatalogProperty + "=NAME.",
		HideHelpCommand: true,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "storage-dir", Usage: "storage directory `DIR` on this host"},
			&cli.StringFlag{Name: "database", Usage: "`HOST:PORT` of PostgreSQL, as workers reach it"},
			&cli.StringFlag{Name: "jdbc-driver", Usage: "jar `FILE` of PostgreSQL's JDBC driver"},
			&cli.StringFlag{Name: "spark-home", Usage: "Spark installation `DIR`", EnvVars: []string{"SPARK_HOME"}},
			&cli.StringFlag{Name: "group", Usage: "`GROUP` whose members can use the catalog", DefaultText: "NAME"},
		},
		Action: createCatalog,
	}
}

func createCatalog(c *cli.Context) error {
	if c.NArg() != 1 {
		return cliflags.Errorf(c, "create-catalog takes one argument after its flags: the name of the catalog")
	}
	spec := catalog.Spec{Name: c.Args().First(), Group: c.String("group"), Database: c.String("database"),
		StorageDir: c.String("storage-dir"), JDBCDriver: c.String("jdbc-driver"), SparkHome: c.String("spark-home")}
	for _, flag := range []string{"storage-dir", "database", "jdbc-driver", "spark-home"} {
		if c.String(flag) == "" {
			return cliflags.Errorf(c, "--%s is required", flag)
		}
	}
	if err := spec.Validate(); err != nil {
		return cliflags.Errorf(c, "%v", err)
	}
	created, err := catalog.Create(c.Context, spec)
	if err != nil {
		return fmt.Errorf("team catalog %s not created: %w", spec.Name, err)
	}
	result := "Created team catalog %s in %s.\n"
	if !created {
		result = "Team catalog %s exists in %s. Its tables and its password are unchanged.\n"
		if err := catalog.UpdateSchema(c.Context, spec); err != nil {
			fmt.Fprintf(c.App.ErrWriter, "Warning: schema not updated; long column comments may fail: %v\n", err)
		}
	}
	fmt.Fprintf(c.App.Writer, result, spec.Name, filepath.Clean(spec.Dir()))
	fmt.Fprintf(c.App.Writer, "Members select it with the Spark property %s=%s\n", storage.CatalogProperty, spec.Name)
	return nil
}
