//go:build realspark && recipes

package compat

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/postgres"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/released"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/harness/wholelines"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// appendUser adds its argument to a table, and prints the table.
const appendUser = `import sys
from pyspark.sql import SparkSession
spark = SparkSession.builder.getOrCreate()
spark.sql("SELECT :name AS name", {"name": sys.argv[1]}).write.mode("append").saveAsTable("users")
print("USERS", *sorted(row.name for row in spark.table("users").collect()))
`

// On the reference deployment, the latest release creates a team catalog, in which ana saves a table. After
// the upgrade, bob extends it.
func TestTeamCatalogSurvivesAnUpgrade(t *testing.T) {
	old, current := versions(t, released.Latest())
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	releases, err := spark.Chosen()
	scope.Must(t, err)
	r := releases[len(releases)-1]
	site := reference.Start(t, reference.Config{Releases: []spark.Release{r}, Clusterd: old.clusterd,
		Clusterctl: old.clusterctl, Source: released.Source(t, released.Latest())})
	expect := func(cmd *exec.Cmd, want string) {
		t.Helper()
		if out, err := wholelines.CombinedOutput(cmd); err != nil || !strings.Contains(out, want) {
			t.Fatalf("%v: %v; want %q in:\n%s", cmd, err, want, out)
		}
	}
	address, superuser := postgres.Start(t, site.TestIP())
	const setPassword = ` psql -c "ALTER ROLE postgres PASSWORD 'superuser'"`
	expect(exec.CommandContext(ctx, "sh", "-c", superuser+setPassword), "ALTER")
	jars := filepath.Join(site.Run.Dir, "jars")
	scope.Must(t, os.CopyFS(jars, os.DirFS(filepath.Join(filepath.Dir(r.Venv), "storage-recipes/jars/postgresql"))))
	create := func(want string) {
		t.Helper()
		w1 := site.Host("w1")
		expect(w1.Sudo("root", "sh", "-c", "PGPASSWORD=superuser clusterd create-catalog --storage-dir "+site.Shared()+
			"/firesteel --spark-home "+w1.SparkHome(r)+" --database "+address+" --jdbc-driver "+jars+"/*.jar "+
			reference.Group), want)
	}
	add := func(u *reference.User, want string) {
		t.Helper()
		u.Write("append.py", appendUser)
		expect(u.Command(ctx, r, "clusterctl driver submit --upload-local --follow --total-executor-cores 1 "+
			"--conf spark.firesteel.catalog="+reference.Group+" append.py "+u.Name), want)
	}
	site.Ana.Output("clusterctl storage usage") // creates the group's directory
	create("Created team catalog")
	add(site.Ana, "USERS ana\n")

	site.Install("clusterd", current.clusterd)
	site.Install("clusterctl", current.clusterctl)
	for _, m := range site.Masters {
		scope.Must(t, m.Term(ctx))
		scope.Must(t, m.Start())
		_, err := site.WaitWhole(ctx)
		scope.Must(t, err)
	}
	site.Admin.Output("clusterctl worker reload --all; clusterctl masters finish-upgrade")
	add(site.Bob, "USERS ana bob\n")
	create("Team catalog " + reference.Group + " exists")
}
