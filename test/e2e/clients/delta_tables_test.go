//go:build realspark && recipes

package clients

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const storagePage = "docs/user-guide/storage.md"

// TestDeltaTablesOfATeam lets two members change the same tables with DeltaTable, overwrites and dbt. The catalog has
// the stored format of 0.10.0, as between the upgrade of the workers and finish-upgrade.
func TestDeltaTablesOfATeam(t *testing.T) {
	c := &team{cluster: start(t, "")}
	c.createCatalog("--conf spark.sql.sources.default=" + teamcatalog.FormerDefaultFormat)
	c.mergeWithDeltaTable()
	c.overwriteParts()
	c.restoreAfterAMonth()
	c.failDbtModel()
}

// mergeScript sets the orders of a day to its argument.
const mergeScript = `import sys
from delta.tables import DeltaTable
from pyspark.sql import SparkSession

spark = SparkSession.builder.getOrCreate()
new = spark.sql(f"SELECT '2026-01-03' AS day, {sys.argv[1]}L AS orders").alias("new")
sales = DeltaTable.forName(spark, "sales").alias("sales")
sales.merge(new, "sales.day = new.day").whenMatchedUpdateAll().whenNotMatchedInsertAll().execute()
print("FORMAT", spark.conf.get("spark.sql.sources.default"))
`

func (c *team) mergeWithDeltaTable() {
	cache := filepath.Dir(c.Release.Venv)
	scope.Must(c, os.CopyFS(c.Ana.Home(), os.DirFS(filepath.Join(cache, "table-clients/notebook"))))
	c.ana.Run(blockOf(c.T, teamPage, "Write and change tables", "python"))
	c.ana.Run("import importlib; importlib.invalidate_caches()")
	c.ana.Run(blockOf(c.T, teamPage, "With `DeltaTable`", "python"))
	c.bobsLaptop.Write("merge.py", mergeScript)
	// The second job has the stored format as its own property, like a schedule.
	for orders, flags := range []string{"", "--conf spark.sql.sources.default=" + teamcatalog.FormerDefaultFormat} {
		c.run(c.bobsLaptop, fmt.Sprintf("clusterctl submit --connect %s merge.py %d", flags, orders), "FORMAT delta\n")
		c.ana.Run(fmt.Sprintf(`
assert rows("SELECT * FROM sales") == [("2026-01-02", 950), ("2026-01-03", %d)]`, orders))
	}
}

// overwriteParts lets each member replace a part of a table, so that one also replaces the other's notice for pandas.
func (c *team) overwriteParts() {
	const days = `
spark.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic")
def days(n, *names):
    return spark.createDataFrame([(day, n) for day in names], "day STRING, n INT").coalesce(1).write
`
	c.ana.Run(days + `
days(1, "mon", "tue").partitionBy("day").saveAsTable("daily")
days(2, "tue").saveAsTable("daily", mode="overwrite")
spark.sql("CREATE TABLE marked (n INT, day STRING) PARTITIONED BY (day) "
          "TBLPROPERTIES (firesteel.defaultFormat = true)")`)
	c.bob.Run(days + `
assert rows("SELECT * FROM daily") == [("mon", 1), ("tue", 2)]
fails(lambda: days(3, "tue").partitionBy("day").saveAsTable("marked", mode="overwrite"), "former rules of Parquet")
fails(lambda: spark.sql("INSERT INTO daily SELECT n, day FROM marked"), "Columns in another order")
spark.conf.unset("spark.sql.sources.partitionOverwriteMode")
path = spark.sql("DESCRIBE DETAIL daily").first().location.removeprefix("file:")
days(3, "tue").option("replaceWhere", "day = 'tue'").save(path, mode="overwrite")
import pandas
with_pandas = udf(lambda: len(pandas.read_parquet(path)), "int")
fails(spark.range(1).select(with_pandas()).collect, "` + staleFilesNotice + `")`)
	c.ana.Run(`
assert rows("SELECT * FROM daily") == [("mon", 1), ("tue", 3)]
spark.conf.unset("spark.sql.sources.partitionOverwriteMode")`)
}

func (c *team) restoreAfterAMonth() {
	c.ana.Run(`spark.range(2).write.saveAsTable("monthly")`)
	c.run(c.admin, "find "+teamStorage+"/"+catalogDir+"/warehouse/monthly -exec touch -d '40 days ago' {} +")
	c.bob.Run(`
spark.sql("DELETE FROM monthly")
spark.sql("RESTORE TABLE monthly TO VERSION AS OF 0")
assert rows("SELECT * FROM monthly") == [(0,), (1,)]`)
}

func (c *team) failDbtModel() {
	tools := filepath.Join(filepath.Dir(c.Release.Venv), "storage-recipes/python/bin")
	dbt := "export PATH=$PATH:" + tools + " DO_NOT_TRACK=1\n" + blockOf(c.T, storagePage, "Run dbt", "sh")
	c.Ana.Write("profiles.yml", blockOf(c.T, storagePage, "dbt", "yaml"))
	c.Ana.Write("dbt_project.yml", "name: shop\nprofile: analytics\nflags: {send_anonymous_usage_stats: false}\n"+
		blockOf(c.T, storagePage, "Keep a table whose model fails", "yaml"))
	model := func(query string) string {
		return fmt.Sprintf("mkdir -p models; echo %q >models/total.sql\n", "{{ config(materialized='table') }} "+query)
	}
	c.run(c.Ana, model("select 1 as n")+dbt)
	c.run(c.Ana, model("select int(raise_error('bad value')) as n")+"! {\n"+dbt+"}", "bad value")
	c.bob.Run(`assert rows("SELECT * FROM shop.total") == [(1,)]`)
	c.run(c.Ana, model("select 2 as n, 'new' as note")+dbt)
	c.bob.Run(`
assert rows("SELECT * FROM shop.total") == [(2, "new")]
assert rows("SELECT * FROM shop.total VERSION AS OF 0") == [(1,)]`)
}
