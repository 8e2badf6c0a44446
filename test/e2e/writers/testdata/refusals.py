"""Checks the statements that a Delta Lake catalog rejects, and their nearest neighbors, which must succeed."""

from functools import partial
from pathlib import Path

from delta_helpers import (
    MODE,
    expect_error,
    location_of,
    orders,
    rows,
    run_cases,
    spark,
    sql,
)
from pyspark.sql import DataFrame

ORDER = "Columns in another order"
MARKED = "Table has the former rules of Parquet"
UNMARK = "ALTER TABLE t UNSET TBLPROPERTIES ('firesteel.defaultFormat')"
BEFORE = [("web", 1, "a"), ("web", 1, "b")]


def positional_inserts() -> None:
    sql("CREATE TABLE t (day STRING, shop STRING, note STRING) USING delta PARTITIONED BY (day)")
    last = sql("SELECT 'web' AS shop, 'paid' AS note, 'a' AS day")
    last.createOrReplaceTempView("last")
    expect_error(lambda: last.write.insertInto("t"), ORDER)
    expect_error(lambda: last.write.insertInto("t", overwrite=True), ORDER)
    expect_error(lambda: sql("INSERT INTO t SELECT SHOP, upper(note), 'a' FROM last"), ORDER)
    expect_error(lambda: sql("INSERT INTO t SELECT day, note, shop FROM last"), ORDER)
    expect_error(lambda: sql("FROM last INSERT INTO t SELECT day, shop, note INSERT INTO t SELECT *"), ORDER)
    spark.conf.set(MODE, "dynamic")
    expect_error(lambda: sql("INSERT OVERWRITE t PARTITION (day) SELECT * FROM last"), ORDER)
    assert rows("t") == []
    sql("INSERT INTO t BY NAME SELECT * FROM last")
    sql("INSERT INTO t (shop, note, day) SELECT * FROM last")
    sql("INSERT INTO t PARTITION (day = 'a') SELECT shop, note FROM last")
    sql("INSERT INTO t VALUES ('a', 'web', 'paid')")
    last.write.saveAsTable("t", mode="append")
    assert rows("t") == [("a", "web", "paid")] * 5


def declarations() -> None:
    columns = "(day STRING, shop STRING) PARTITIONED BY (day)"
    expect_error(lambda: sql(f"CREATE TABLE t {columns}"), "Table format required")
    sql(f"CREATE OR REPLACE TABLE t {columns}")
    sql(f"CREATE TABLE IF NOT EXISTS t {columns}")
    sql("CREATE TABLE clustered (day STRING, shop STRING) CLUSTER BY (day)")
    assert spark.table("t").columns == spark.table("clustered").columns == ["day", "shop"]
    assert sql("DESCRIBE DETAIL t").collect()[0].properties == {}


def mixed_directories() -> None:
    files = str(Path("files").resolve())
    orders("a").write.parquet(files)
    as_delta = "Parquet directory written as Delta"
    for mode in ["append", "overwrite", "ignore"]:
        expect_error(partial(orders("b").write.save, files, mode=mode), as_delta)
        expect_error(partial(orders("b").write.saveAsTable, "external", mode=mode, path=files), as_delta)
    stream = spark.readStream.format("rate").load().writeStream.option("checkpointLocation", "checkpoint")
    expect_error(lambda: stream.start(files), as_delta)
    assert rows(f"parquet.`{files}`") == [("web", 1, "a")]

    orders("a").write.partitionBy("day").saveAsTable("t")
    table = location_of("t")
    expect_error(lambda: spark.read.parquet(table).count(), "Delta table read as Parquet")
    expect_error(lambda: spark.read.parquet(table + "/day=a").count(), "Delta table read as Parquet")
    expect_error(lambda: orders("b").write.parquet(table, "overwrite"), "Files written to a Delta table")
    expect_error(lambda: orders("b").drop("day").write.save(table + "/day=b"), "Files written to a Delta table")
    assert rows("t") == [("web", 1, "a")]


def external_parquet_table() -> None:
    """Version 0.10.0 has saved such a table as Parquet, also without a format."""
    files = str(Path("external").resolve())
    orders("a").write.saveAsTable("t", "parquet", path=files)
    overwrite_files = partial(orders("b").write.saveAsTable, "t", mode="overwrite", path=files)
    expect_error(overwrite_files, "Parquet directory written as Delta")
    assert rows(f"parquet.`{files}`") == [("web", 1, "a")]
    overwrite_files(format="parquet")
    assert rows("t") == [("web", 1, "b")]


def failed_first_write() -> None:
    path = str(Path("unfinished").resolve())
    bad = spark.range(0, 2, 1, 2).selectExpr("if(id = 0, id, raise_error('bad value')) AS id")
    expect_error(lambda: bad.write.save(path), "bad value")
    expect_error(lambda: spark.read.schema("id LONG").parquet(path).count(), "Unfinished Delta table")
    spark.range(1).write.save(path, mode="overwrite")
    assert rows(f"delta.`{path}`") == [(0,)]


def create_marked(partitioning: str = "PARTITIONED BY (day)", mark: str = "true") -> None:
    orders("a", "b").createOrReplaceTempView("first")
    properties = f"TBLPROPERTIES ('firesteel.defaultFormat' = '{mark}')"
    sql(f"CREATE TABLE t {partitioning} {properties} AS SELECT * FROM first")


def overwrite(frame: DataFrame, partition: str | None = "day", **options: str) -> None:
    frame.write.options(**options).saveAsTable("t", mode="overwrite", partitionBy=partition)


def marked_table_with_other_columns() -> None:
    create_marked()
    new = orders("b", amount=2)
    expect_error(lambda: overwrite(new.drop("shop")), MARKED)
    expect_error(lambda: overwrite(new.drop("shop"), mergeSchema="true"), MARKED)
    expect_error(lambda: overwrite(new.select("amount", "shop", "day")), MARKED)
    expect_error(lambda: overwrite(new.selectExpr("shop", "smallint(amount) AS amount", "day")), MARKED)
    expect_error(lambda: overwrite(new, partition=None), MARKED)
    expect_error(lambda: overwrite(new.select("day", "shop"), overwriteSchema="true"), MARKED)
    expect_error(lambda: sql("CREATE OR REPLACE TABLE t (day STRING, shop STRING) PARTITIONED BY (day)"), MARKED)
    expect_error(lambda: sql("ALTER TABLE t ADD COLUMN note STRING"), MARKED)
    assert rows("t") == BEFORE
    assert sql("DESCRIBE HISTORY t").count() == 1
    sql(UNMARK)
    overwrite(new.drop("shop"))
    assert rows("t") == [(None, 2, "b")]


def marked_table_in_the_dynamic_mode() -> None:
    create_marked()
    new = orders("b", amount=2)
    expect_error(lambda: overwrite(new, partitionOverwriteMode="dynamic"), MARKED)
    expect_error(lambda: new.write.option("partitionOverwriteMode", "dynamic").insertInto("t", overwrite=True), MARKED)
    spark.conf.set(MODE, "dynamic")
    expect_error(lambda: overwrite(new), MARKED)
    expect_error(lambda: new.write.insertInto("t", overwrite=True), MARKED)
    expect_error(lambda: sql("INSERT OVERWRITE t PARTITION (day = 'a') SELECT 'web', 1 WHERE false"), MARKED)
    assert rows("t") == BEFORE
    sql(UNMARK)
    overwrite(new)
    assert rows("t") == [("web", 1, "a"), ("web", 2, "b")]


def marked_table_with_unchanged_results() -> None:
    create_marked()
    overwrite(orders("b", amount=2), replaceWhere="day = 'b'")
    assert rows("t") == [("web", 1, "a"), ("web", 2, "b")]
    overwrite(orders("c").select("day", "shop", "amount"))
    orders("d").write.saveAsTable("t", mode="append")
    sql("ALTER TABLE t ADD COLUMN note STRING AFTER amount")
    assert rows("t") == [("web", 1, None, "c"), ("web", 1, None, "d")]
    overwrite(orders("e").drop("shop"), overwriteSchema="true")
    assert rows("t") == [(1, "e")]
    expect_error(lambda: overwrite(orders("e").select("day")), MARKED)  # the mark has stayed
    expect_error(lambda: sql("CREATE OR REPLACE TABLE t (n INT, day STRING) PARTITIONED BY (day)"), MARKED)
    expect_error(orders("f").writeTo("t").partitionedBy("day").createOrReplace, MARKED)
    sql("CREATE OR REPLACE TABLE t AS SELECT 1 AS id")
    assert rows("t") == [(1,)]
    sql("CREATE TABLE codes (code CHAR(5)) TBLPROPERTIES ('firesteel.defaultFormat' = 'true')")
    expect_error(lambda: sql("SELECT 'ab' AS code").write.saveAsTable("codes", mode="overwrite"), MARKED)


def marked_table_without_partitions() -> None:
    create_marked(partitioning="")
    spark.conf.set(MODE, "dynamic")
    expect_error(lambda: overwrite(orders("c").drop("shop"), partition=None), MARKED)
    overwrite(orders("c"), partition=None)
    assert rows("t") == [("web", 1, "c")]


def converted_table() -> None:
    create_marked(mark="converted")
    overwrite(orders("c").drop("shop"))
    assert rows("t") == [(None, 1, "c")]
    assert rows("t VERSION AS OF 0") == BEFORE


run_cases(
    positional_inserts,
    declarations,
    mixed_directories,
    external_parquet_table,
    failed_first_write,
    marked_table_with_other_columns,
    marked_table_in_the_dynamic_mode,
    marked_table_with_unchanged_results,
    marked_table_without_partitions,
    converted_table,
)
