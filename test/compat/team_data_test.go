//go:build realspark && recipes

package compat

import (
	"fmt"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/test/harness/pythons"
	"github.com/firesteel/firesteel/test/harness/reference"
)

// appendRows appends its argument to two tables without a format, of which one is partitioned by its first column.
const appendRows = `import sys
from pyspark.sql import SparkSession
spark = SparkSession.builder.getOrCreate()
row = spark.createDataFrame([(sys.argv[1], len(sys.argv[1]))], "name string, length int")
row.write.saveAsTable("plain", mode="append")
row.write.saveAsTable("parts", mode="append", partitionBy="name")
for name in ("plain", "parts"):
    table = spark.table(name)
    detail = spark.sql(f"DESCRIBE EXTENDED {name}").where("col_name = 'Provider'").first().data_type
    print("TABLE", name, detail, *table.columns, *sorted(f"{r.name}={r.length}" for r in table.collect()))
`

// overwriteWithFewerColumns has dropped a column in 0.10.0, and would now keep it.
const overwriteWithFewerColumns = `from pyspark.sql import SparkSession
spark = SparkSession.builder.getOrCreate()
spark.sql("SELECT 'x' AS name").write.saveAsTable("plain", mode="overwrite")
`

// appendLine appends its argument to a file in its working directory, and prints that file.
const appendLine = `import sys
with open(sys.argv[1] + ".txt", "a") as lines:
    lines.write(sys.argv[2] + " ")
print("LINES", open(sys.argv[1] + ".txt").read() + "END")
`

// scheduleForms has the flags of each form of a schedule, and whether its runs share their files.
var scheduleForms = []struct {
	name, flags string
	keepsFiles  bool
}{
	{name: "script", keepsFiles: true},
	{name: "fresh", flags: "--job-dir fresh"},
	{name: "named", flags: "--job-dir shared", keepsFiles: true},
	{name: "project", flags: "--project .", keepsFiles: true},
	{name: "connect", flags: "--connect", keepsFiles: true},
	{name: "connect-fresh", flags: "--connect --job-dir fresh"},
	{name: "connect-named", flags: "--connect --job-dir shared", keepsFiles: true},
	{name: "connect-project", flags: "--connect --project .", keepsFiles: true},
}

// On the reference deployment, release 0.10.0 stores a private catalog, a group's catalog with tables in its default
// format, and a schedule of every form with its files. All of them continue after the upgrade.
func TestTablesAndScheduleFilesSurviveAnUpgrade(t *testing.T) {
	old, current := versions(t, releaseWith(fsm.SameDefaultsFormat))
	s := startReference(t, old)
	s.UseMirrors(pythons.Find(t))
	for _, w := range s.Workers {
		s.Host(w.ID).ProvideDelta()
	}
	s.Admin.Output("clusterctl catalog create team --group " + reference.Group)
	s.Ana.Output("mkdir project")
	s.Ana.Write("project/requirements.txt", "")
	s.Ana.Write("project/line.py", appendLine)
	for _, form := range scheduleForms {
		s.Ana.Output(fmt.Sprintf("cd project; clusterctl schedule create %[1]s%[2]s%[3]s line.py %[1]s '{{date}}'",
			form.name, neverDue, form.flags))
	}
	var dates []string
	runSchedules := func(date string) {
		t.Helper()
		dates = append(dates, date)
		for _, form := range scheduleForms {
			want := date
			if form.keepsFiles {
				want = strings.Join(dates, " ")
			}
			s.expectMatch(s.Ana.Account, "clusterctl schedule run --follow "+form.name+" --date "+date,
				"LINES "+want+" END")
		}
	}
	const inTeam = "--conf spark.firesteel.catalog=team"
	appendTo := func(u *reference.User, flags, name, format, rows string) {
		t.Helper()
		u.Write("rows.py", appendRows)
		const tables = "(?is)TABLE plain %[1]s name length %[2]s\n.*TABLE parts %[1]s length name %[2]s\n"
		s.expectMatch(u.Account, "clusterctl submit --connect "+flags+" rows.py "+name,
			fmt.Sprintf(tables, format, rows))
	}
	runSchedules("2026-03-01")
	appendTo(s.Ana, "", "old", "parquet", "old=3")
	appendTo(s.Ana, inTeam, "ana", "delta", "ana=3")

	s.upgrade(old, current)
	s.expectMatch(s.Admin, "clusterctl masters finish-upgrade --dry-run",
		"(?s)User ana has work in a catalog that imitated Parquet: rows.py.*Team catalog team gets")
	s.expectMatch(s.Admin, "clusterctl catalog show team", `sources.default\W+delta`)
	runSchedules("2026-03-02")
	appendTo(s.Ana, "", "later", "parquet", "later=5 old=3")
	appendTo(s.Bob, inTeam, "robert", "delta", "ana=3 robert=6")

	s.Bob.Write("overwrite.py", overwriteWithFewerColumns)
	s.expectMatch(s.Bob.Account, "! clusterctl submit --connect "+inTeam+" overwrite.py", "former rules of Parquet")
	appendTo(s.Ana, inTeam, "z", "delta", "ana=3 robert=6 z=1")
}
