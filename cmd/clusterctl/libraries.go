package main

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/sparkhome"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/cmd/internal/findspark"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/urfave/cli/v2"
)

const runningJVMsNote = "Running drivers and Spark Connect servers keep their old jars. clusterctl doctor lists " +
	"them, and clusterctl connect stop replaces a server."

func librariesCommand() *cli.Command {
	flags := func(more ...cli.Flag) []cli.Flag {
		return append(more, &cli.StringFlag{Name: "spark-home",
			Usage: "`DIR` of the Spark distribution or pyspark package (default: SPARK_HOME, or the installed Spark)"})
	}
	return &cli.Command{
		Name: "libraries", Aliases: []string{"library"},
		Usage: "manage the connectors and table formats in a Spark home on this host",
		Description: "The sets are " + strings.Join(libraries.Names(), ", ") + ". Each has tested versions for\n" +
			"the home's Spark. Add the same sets on all workers and on the hosts of client-mode drivers.",
		Subcommands: []*cli.Command{
			{Name: "add", ArgsUsage: "SET...", Usage: "install or update sets", Action: runLibrariesAdd,
				Flags: flags(&cli.StringFlag{Name: "from", Usage: "copy the jars from `DIR` instead of downloading"})},
			{Name: "remove", Aliases: []string{"rm"}, ArgsUsage: "SET...", Usage: "delete the jars of sets",
				Action: runLibrariesRemove, Flags: flags()},
			{Name: "list", Aliases: []string{"ls"}, Usage: "show the installed and the available sets",
				Action: runLibrariesList, Flags: flags()},
			{Name: "download", ArgsUsage: "SET...", Usage: "save the jars of sets for add --from on another host",
				Action: runLibrariesDownload,
				Flags:  flags(&cli.StringFlag{Name: "to", Usage: "save the jars in `DIR` (required)"})},
		},
	}
}

// oneSparkHome returns the directory of --spark-home, or of this host's only Spark installation.
func oneSparkHome(c *cli.Context) (string, error) {
	dirs, err := findspark.Homes(c.Context, config.SplitList(c.String("spark-home")))
	if installed := findspark.Installed(findspark.SetupDir); err != nil && len(installed) > 0 {
		dirs, err = installed, nil
	}
	if err != nil {
		return "", err
	}
	if len(dirs) != 1 {
		return "", cliflags.Errorf(c, "%s requires one Spark home: select it with --spark-home", cliflags.Name(c))
	}
	return dirs[0], nil
}

// openHome returns the Spark home of a libraries command.
func openHome(c *cli.Context) (*sparkhome.Home, error) {
	dir, err := oneSparkHome(c)
	if err != nil {
		return nil, err
	}
	home, err := sparkhome.Open(dir)
	if err == nil {
		home.Progress = progress(c)
	}
	return home, err
}

// openHomeWithSets returns the Spark home, and its variants of the sets in the arguments.
func openHomeWithSets(c *cli.Context) (*sparkhome.Home, []libraries.Set, error) {
	if err := cmp.Or(arguments(c, 1, -1, "a set"), checkOutput(c)); err != nil {
		return nil, nil, err
	}
	home, err := openHome(c)
	if err != nil {
		return nil, nil, err
	}
	sets, err := home.Sets(libraries.Normalize(c.Args().Slice()))
	return home, sets, err
}

func showSets(c *cli.Context, sets []libraries.Set, done string) error {
	var all view.Results
	for _, s := range sets {
		all.Results = append(all.Results, view.Result{ID: s.Name, Done: s.Jars[0].Version + " is " + done})
	}
	return showResults(c, &all)
}

func runLibrariesAdd(c *cli.Context) error {
	home, sets, err := openHomeWithSets(c)
	if err != nil {
		return err
	}
	home.From = c.String("from")
	changed, err := home.Add(c.Context, sets)
	if err != nil {
		return err
	}
	if changed {
		progress(c)(runningJVMsNote)
	}
	return showSets(c, sets, "installed in "+home.Dir)
}

func runLibrariesDownload(c *cli.Context) error {
	if c.String("to") == "" {
		return cliflags.Errorf(c, "%s requires --to", cliflags.Name(c))
	}
	home, sets, err := openHomeWithSets(c)
	if err != nil {
		return err
	}
	if err := home.Download(c.Context, sets, c.String("to")); err != nil {
		return err
	}
	return showSets(c, sets, "saved in "+c.String("to"))
}

func runLibrariesRemove(c *cli.Context) error {
	if err := cmp.Or(arguments(c, 1, -1, "a set"), checkOutput(c)); err != nil {
		return err
	}
	home, err := openHome(c)
	if err != nil {
		return err
	}
	removed, err := home.Remove(libraries.Normalize(c.Args().Slice()))
	if err != nil {
		return err
	}
	if len(removed) > 0 {
		progress(c)("Applications and team catalogs that need a removed set now fail on this host. clusterctl " +
			"doctor tries each catalog.")
	}
	var all view.Results
	for _, name := range libraries.Normalize(c.Args().Slice()) {
		r := view.Result{ID: name, Done: "removed from " + home.Dir}
		if !slices.Contains(removed, name) {
			r.Done = "not installed as a set in " + home.Dir
		}
		all.Results = append(all.Results, r)
	}
	return showResults(c, &all)
}

type librariesJSON struct {
	SparkHome    string           `json:"sparkHome"`
	SparkVersion string           `json:"sparkVersion"`
	Sets         []librarySetJSON `json:"sets"`
	Problems     []string         `json:"problems"`
}

type librarySetJSON struct {
	Name      string   `json:"name"`
	Installed string   `json:"installed"` // the version in the home
	Managed   bool     `json:"managed"`   // clusterctl has added it
	Available string   `json:"available"` // the version that add would install
	Spark     []string `json:"spark"`
}

func runLibrariesList(c *cli.Context) error {
	if err := cmp.Or(arguments(c, 0, 0, ""), checkOutput(c)); err != nil {
		return err
	}
	out := &librariesJSON{Problems: []string{}}
	for _, name := range libraries.Names() {
		out.Sets = append(out.Sets, librarySetJSON{Name: name, Spark: libraries.Releases(name)})
	}
	home, err := openHome(c)
	if errors.Is(err, findspark.ErrNotFound) {
		warn(c, "%v", err)
		return show(c, out)
	} else if err != nil {
		return err
	}
	versions, problems := libraries.Inspect(home.Jars.Dir, home.Jars.Version, home.Jars.Scala)
	record, _ := libraries.ReadRecord(home.Jars.Dir) // an error is among the problems
	out.SparkHome, out.SparkVersion, out.Problems = home.Dir, home.Jars.Version, append(out.Problems, problems...)
	for i := range out.Sets {
		s := &out.Sets[i]
		s.Installed, s.Managed = versions[s.Name], record.Sets[s.Name] != nil
		if set, err := libraries.For(s.Name, home.Jars.Version, home.Jars.Scala); err == nil {
			s.Available = set.Jars[0].Version
		}
	}
	return show(c, out)
}

func (l *librariesJSON) Table(t *output.Table) {
	if l.SparkHome != "" {
		t.Line("Spark %s in %s", l.SparkVersion, l.SparkHome)
	}
	var rows [][]string
	for _, s := range l.Sets {
		if s.Installed != "" && !s.Managed {
			s.Installed += " (by hand)"
		}
		rows = append(rows, []string{s.Name, cmp.Or(s.Installed, "-"), cmp.Or(s.Available, "-"),
			strings.Join(s.Spark, ", ")})
	}
	t.Rows([]string{"SET", "INSTALLED", "AVAILABLE", "SPARK VERSIONS"}, rows)
	for _, problem := range l.Problems {
		t.Line("warning: %s", problem)
	}
}
