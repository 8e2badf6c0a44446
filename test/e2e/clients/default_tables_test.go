//go:build realspark

package clients

import "testing"

// ruleHelpers enables dynamic overwrites, and defines a function that shows whether a table follows the rules of
// Parquet or of Delta Lake. The table must have the row ('web', 'a'), and be partitioned by its day.
const ruleHelpers = `
spark.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic")

def add_column_and_overwrite(table):
    spark.sql(f"ALTER TABLE {table} ADD COLUMN note STRING")
    spark.sql(f"INSERT OVERWRITE {table} PARTITION (day = 'a') SELECT 'app', 'new' WHERE false")
    return spark.table(table).columns, rows(f"SELECT shop, day FROM {table}")

as_parquet = (["shop", "note", "day"], [])
as_delta = (["shop", "day", "note"], [("web", "a")])
`

// convertScript makes the call of DeltaTable.convertToDelta, whose Python package is not installed.
const convertScript = `
from pyspark.sql import SparkSession
spark = SparkSession.builder.getOrCreate()
spark._jvm.io.delta.tables.DeltaTable.convertToDelta(spark._jsparkSession, "with_api")
`

// TestDefaultTablesOfATeam lets one member copy and convert the tables that another has created without a format. The
// owner's open notebook must then apply the rules that each table would have in stock Spark. Statements that
// would give another result must fail.
func TestDefaultTablesOfATeam(t *testing.T) {
	c := &team{cluster: start(t, "")}
	c.createCatalog()
	c.ana.Run(ruleHelpers + `
for table in ["original", "with_sql", "with_api", "overwritten", "reverted"]:
    spark.sql(f"CREATE TABLE {table} PARTITIONED BY (day) AS SELECT 'a' AS day, 'web' AS shop")
    assert rows(f"SELECT * FROM {table}") == [("web", "a")]
spark.sql("CREATE TABLE points AS SELECT named_struct('x', 1, 'y', 2) AS p")`)
	c.bob.Run(`
spark.sql("CREATE TABLE cloned SHALLOW CLONE original")
for table, using in [("like_default", ""), ("like_delta", "USING delta")]:
    spark.sql(f"CREATE TABLE {table} LIKE original {using}")
    spark.sql(f"INSERT INTO {table} SELECT * FROM original")
spark.sql("CONVERT TO DELTA with_sql")
fails(lambda: spark.sql("RESTORE TABLE with_sql TO VERSION AS OF 0"), "History precedes the conversion")
spark.sql("ALTER TABLE with_sql SET TBLPROPERTIES (firesteel.defaultFormat = false)")
fails(lambda: spark.sql("RESTORE TABLE with_sql TO VERSION AS OF 0"), "Version precedes the conversion")
location = spark.sql("DESCRIBE DETAIL original").collect()[0].location
fails(lambda: spark.sql(f"CONVERT TO DELTA parquet.` + "`{location}`" + `"), "changes the format")
shops = spark.table("original")
fails(lambda: shops.write.save(location, "delta", "overwrite"), "changes the format")
fails(lambda: shops.write.saveAsTable("overwritten", "delta", "overwrite"), "changes the format")
for table in ["overwritten", "reverted"]:
    spark.sql(f"CONVERT TO DELTA {table}")
    shops.write.saveAsTable(table, "delta", "overwrite", partitionBy="day")
bad = shops.selectExpr("string(raise_error('bad value')) AS shop")
fails(lambda: bad.write.saveAsTable("overwritten", mode="overwrite"), "bad value")
shops.write.saveAsTable("reverted", mode="overwrite", partitionBy="day")
for table, versions in [("overwritten", 3), ("reverted", 4)]:
    assert spark.sql(f"DESCRIBE HISTORY {table}").count() == versions, table
spark.sql("INSERT INTO points SELECT named_struct('y', 3, 'x', 4) AS p")
fails(lambda: spark.sql("CREATE TABLE rejected LIKE original USING csv"), "Format not supported by LIKE")
fails(lambda: spark.sql("ALTER TABLE original ADD COLUMN note STRING FIRST"), "Position not supported")
own_mode = spark.sql("SELECT 'app', 'b'").write.option("partitionOverwriteMode", "dynamic")
fails(lambda: own_mode.insertInto("original", overwrite=True), "Option not supported by insertInto")`)
	c.bobsLaptop.Write("convert.py", convertScript)
	c.run(c.bobsLaptop, "clusterctl submit --conf spark.cores.max=1 convert.py")
	c.ana.Run(`
assert rows("SELECT p.x, p.y FROM points") == [(1, 2), (3, 4)]  # stock Spark assigns the fields by position
for table in ["original", "with_sql", "cloned"]:
    assert rows(f"SELECT shop, day FROM {table} VERSION AS OF 0") == [("web", "a")], table
for table in ["with_api", "overwritten"]:
    fails(lambda: spark.read.option("versionAsOf", 1).table(table).collect(), "History precedes the conversion")
for table in ["cloned", "like_delta", "with_sql", "with_api", "overwritten"]:
    assert add_column_and_overwrite(table) == as_delta, table
for table in ["original", "like_default", "reverted"]:
    assert add_column_and_overwrite(table) == as_parquet, table`)
}
