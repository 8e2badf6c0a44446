"""Changes tables between the default format of a Delta Lake catalog and Delta Lake's own rules."""
from collections.abc import Callable
from functools import partial
from pathlib import Path

from format_helpers import (
    days,
    delta_as_default,
    expect_error,
    here,
    location_of,
    orders,
    spark,
)
from pyspark.sql import DataFrame


def convert_with_sql(name: str) -> None:
    spark.sql(f"CONVERT TO DELTA {name}")


def convert_with_api(name: str) -> None:
    """Makes the call of DeltaTable.convertToDelta, whose Python package is not installed."""
    spark._jvm.io.delta.tables.DeltaTable.convertToDelta(spark._jsparkSession, name)  # type: ignore[union-attr]


def create_shops(table: str, clause: str = "") -> None:
    spark.sql(f"CREATE TABLE {table} {clause} PARTITIONED BY (day) AS SELECT 'web' AS shop, 'a' AS day")


def mark_of(table: str) -> str | None:
    properties = {row.key: row.value for row in spark.sql(f"SHOW TBLPROPERTIES {table}").collect()}
    return properties.get("firesteel.defaultFormat")


def versions_of(table: str) -> list[int]:
    return sorted(row.version for row in spark.sql(f"DESCRIBE HISTORY {table}").collect())


def expect_converted(table: str) -> None:
    """Under Parquet's rules, the overwrite would delete the row, and the new column would precede the day."""
    spark.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic")
    spark.sql(f"INSERT OVERWRITE {table} PARTITION (day = 'a') SELECT 'app' WHERE false")
    spark.conf.unset("spark.sql.sources.partitionOverwriteMode")
    spark.sql(f"ALTER TABLE {table} ADD COLUMN note STRING")
    assert [tuple(row) for row in spark.table(table).collect()] == [("web", "a", None)], table


def convert_tables() -> None:
    """A converted table must follow Delta Lake's rules, whatever its format was."""
    spark.sql("CREATE DATABASE converted")
    cases = [
        ("with_sql", "", convert_with_sql),
        ("converted.with_api", "", convert_with_api),
        ("parquet_with_sql", "USING parquet", convert_with_sql),
        ("parquet_with_api", "USING parquet", convert_with_api),
    ]
    for table, using, convert in cases:
        create_shops(table, using)
        convert(table)
        convert(table)
        expect_converted(table)


def convert_paths() -> None:
    """Only its name converts a table that was created without a format."""
    create_shops("by_path")
    location = location_of("by_path")
    expect_error(partial(convert_with_sql, f"parquet.`{location}/day=a`"), "Delta table read as Parquet")
    for convert in [convert_with_sql, convert_with_api]:
        convert(f"delta.`{location}`")  # it does nothing in stock Spark
    by_path = partial(convert_with_sql, f"parquet.`{location}` PARTITIONED BY (day STRING)")
    expect_error(by_path, "Statement changes the format")
    assert mark_of("by_path") == "true"
    convert_with_sql("by_path")
    by_path()
    expect_converted("by_path")

    # Spark cannot read these directories as Parquet. One is empty, and the other has the files of two layouts.
    spark.sql("CREATE TABLE empty (shop STRING, day STRING) PARTITIONED BY (day)")
    orders("b").write.partitionBy("shop", "amount").saveAsTable("repartitioned")
    orders("b").write.saveAsTable("repartitioned", mode="overwrite")
    for table in ["empty", "repartitioned"]:
        for convert in [convert_with_sql, convert_with_api]:
            expect_error(partial(convert, f"parquet.`{location_of(table)}`"), "Statement changes the format")
        assert mark_of(table) == "true"

    spark.range(1).write.parquet(str(here / "converted"))
    for convert in [convert_with_sql, convert_with_api]:
        convert(f"parquet.`{here}/converted`")
    assert spark.read.load(str(here / "converted"), format="delta").count() == 1


def expect_parquet_rows(path: Path, want: list[str]) -> None:
    """A Delta table must not begin in a directory that has Parquet rows and an empty log."""
    assert (path / "_delta_log").is_dir()
    with delta_as_default():
        stream = spark.readStream.format("rate").load().writeStream
        writes: list[Callable[[], object]] = [
            partial(orders("x").write.save, str(path), mode="append"),
            partial(orders("x").write.saveAsTable, "hiding", path=str(path)),
            partial(spark.sql, f"CREATE TABLE IF NOT EXISTS hiding LOCATION '{path}' AS SELECT 'x' AS day"),
            partial(spark.sql, f"CREATE TABLE delta.`{path}` AS SELECT 'x' AS day"),
            partial(stream.start, str(path), checkpointLocation=f"{path}_checkpoint"),
        ]
        for write in writes:
            expect_error(write, "Parquet directory written as Delta")
    assert sorted(row.day for row in spark.read.parquet(str(path)).collect()) == want, path


def fail_to_convert_path() -> None:
    """The conversion leaves an empty log. A dynamic overwrite leaves no _SUCCESS."""
    for mode in ["static", "dynamic"]:
        path = here / f"not_converted_{mode}"
        orders("a").write.option("partitionOverwriteMode", mode).parquet(str(path), "overwrite", "day")
        expect_error(partial(convert_with_sql, f"parquet.`{path}`"), "partition column")
        expect_parquet_rows(path, ["a"])
        orders("b").write.parquet(str(path), "append", "day")
        expect_parquet_rows(path, ["a", "b"])
        convert_with_sql(f"parquet.`{path}` PARTITIONED BY (day STRING)")
        orders("c").write.save(str(path), "delta", "append")
        assert days(f"delta.`{path}`") == ["a", "b", "c"]

    path = here / "not_converted_table"
    orders("a").write.saveAsTable("not_converted", "parquet", path=str(path))
    (path / "_SUCCESS").unlink()
    (path / "corrupt.txt").write_text("This is not Parquet.")
    expect_error(partial(convert_with_sql, "not_converted"), "corrupt.txt")
    (path / "corrupt.txt").unlink()
    (path / "_delta_log/.00000000000000000000.json.tmp").touch()  # a killed driver leaves its unfinished commit
    expect_parquet_rows(path, ["a"])
    spark.sql(f"CREATE TABLE IF NOT EXISTS not_converted USING delta LOCATION '{path}' AS SELECT 'x' AS day")
    assert days("not_converted") == ["a"]


def use_logs_of_other_programs() -> None:
    """A conversion without Firesteel's extension has left the empty log, and no label."""
    streamed = here / "streamed"
    orders("a").write.parquet(str(here / "stream_input"))
    source = spark.readStream.schema(orders("a").schema).parquet(str(here / "stream_input"))
    sink = source.writeStream.trigger(availableNow=True)
    sink.start(str(streamed), "parquet", checkpointLocation=f"{streamed}_progress").awaitTermination()
    (streamed / "_delta_log").mkdir()
    expect_parquet_rows(streamed, ["a"])

    path = here / "unlabeled"
    orders("a").write.parquet(str(path))
    (path / "_delta_log").mkdir()
    expect_parquet_rows(path, ["a"])
    (path / "_SUCCESS").unlink()
    expect_error(spark.read.parquet(str(path)).count, "Unfinished Delta table")
    next(path.glob("part-*")).rename(path / "orders.parquet")
    expect_parquet_rows(path, ["a"])


def retry_first_write() -> None:
    """A failed first write leaves an empty log too, beside files that the retry must ignore."""
    bad = spark.range(2, numPartitions=1).selectExpr("if(id = 0, 'a', raise_error('bad value')) AS day")
    path = here / "retried"
    expect_error(partial(bad.write.save, str(path), "delta", "append"), "bad value")
    assert list(path.glob("*.parquet"))
    expect_error(spark.read.parquet(str(path)).count, "Unfinished Delta table")
    expect_error(partial(orders("x").write.parquet, str(path), "append"), "Unfinished Delta table")
    expect_error(partial(convert_with_sql, f"parquet.`{path}`"), "Unfinished Delta table")
    orders("b").write.save(str(path), "delta", "append")
    assert days(f"delta.`{path}`") == ["b"]


def convert_views() -> None:
    """Converting a view must not change a table of its subquery. A temporary view hides no table from the command."""
    create_shops("hidden")
    spark.sql("CREATE VIEW of_hidden AS SELECT * FROM hidden WHERE (shop, day) IN (TABLE hidden)")
    expect_error(partial(convert_with_api, "of_hidden"), "view")
    assert mark_of("hidden") == "true"
    spark.range(1).createTempView("hidden")
    convert_with_sql("hidden")
    expect_converted("default.hidden")


def save_with_other_formats() -> None:
    """In stock Spark, an overwrite with saveAsTable changes a table to the writer's format."""
    create_shops("changed")
    shops = spark.sql("SELECT 'web' AS shop, 'a' AS day")
    bad = shops.selectExpr("string(raise_error('bad value')) AS shop", "day")
    writers = [
        shops.write.partitionBy("day"),
        shops.select("day").write.partitionBy("day"),
        shops.write,
        shops.write.partitionBy("day").option("partitionOverwriteMode", "dynamic"),
        shops.write.option("overwriteSchema", True),
        shops.write.option("replaceWhere", "day = 'a'"),
        bad.write,
    ]
    for writer in writers:
        expect_error(partial(writer.saveAsTable, "changed", "delta", "overwrite"), "Statement changes the format")
    by_path = partial(shops.write.save, location_of("changed"), "delta", "overwrite")
    expect_error(by_path, "Statement changes the format")
    assert versions_of("changed") == [0]
    convert_with_sql("changed")  # as the error advises
    expect_error(partial(spark.range(1).write.saveAsTable, "changed", "delta", "overwrite"), "overwriteSchema")
    shops.write.saveAsTable("changed", "delta", "overwrite", "day")
    expect_converted("changed")

    spark.table("changed").write.saveAsTable("changed", mode="overwrite", replaceWhere="day = 'a'")
    assert mark_of("changed") == "converted"
    shops.write.saveAsTable("changed", mode="overwrite", partitionBy="day")
    spark.sql("ALTER TABLE changed ADD COLUMN note STRING")
    assert [tuple(row) for row in spark.table("changed").collect()] == [("web", None, "a")]
    convert_with_sql("changed")
    shops.write.saveAsTable("changed", "delta", "overwrite", "day", overwriteSchema=True)
    expect_converted("changed")

    expect_error(partial(bad.write.saveAsTable, "changed", mode="overwrite"), "bad value")
    assert mark_of("changed") == "converted"
    assert days("changed") == ["a"]


def accept_history(table: str) -> None:
    """Follows the advice of the error."""
    spark.sql(f"ALTER TABLE {table} SET TBLPROPERTIES (firesteel.defaultFormat = false)")


def read_converted_versions() -> None:
    """Version 1 of this table has two rows. In stock Spark, it would be the DELETE that follows the conversion."""
    create_shops("versions", "TBLPROPERTIES (delta.enableChangeDataFeed = true)")
    spark.sql("INSERT INTO versions VALUES ('app', 'b')")
    assert spark.sql("SELECT * FROM versions VERSION AS OF 0").count() == 1
    convert_with_sql("versions")
    spark.sql("DELETE FROM versions WHERE day = 'b'")
    location = location_of("versions")
    selected = "SELECT * FROM versions VERSION AS OF 1"
    saved_at = spark.sql("DESCRIBE HISTORY versions").where("version = 1").selectExpr("string(timestamp)").head(1)[0][0]
    queries: list[Callable[[], DataFrame]] = [
        partial(spark.sql, selected),
        partial(spark.sql, f"SELECT * FROM versions TIMESTAMP AS OF '{saved_at}'"),
        partial(spark.sql, "SELECT * FROM range(2) WHERE 2 = (SELECT count(*) FROM versions VERSION AS OF 1)"),
        partial(spark.sql, "SELECT * FROM table_changes('versions', 0, 1)"),
        lambda: spark.read.option("versionAsOf", 1).table("versions"),
        lambda: spark.read.format("delta").option("versionAsOf", 1).load(location),
        lambda: spark.read.format("delta").load(location + "@v1"),
    ]
    spark.sql("CREATE TABLE merged (shop STRING, day STRING)")
    copies = {
        "at_version": "CREATE TABLE at_version SHALLOW CLONE versions VERSION AS OF 1",
        "at_path": f"CREATE TABLE at_path SHALLOW CLONE delta.`{location}@v1`",
        "of_version": f"CREATE TABLE of_version USING parquet AS {selected}",
        "merged": f"MERGE INTO merged USING ({selected}) ON false WHEN NOT MATCHED THEN INSERT *",
    }
    streams: list[Callable[[], DataFrame]] = [
        lambda: spark.readStream.options(startingVersion=0, ignoreDeletes=True).table("versions"),
        lambda: spark.readStream.load(location, "delta", startingTimestamp="2020-01-01", ignoreDeletes=True),
    ]
    for read in queries + streams:
        expect_error(read, "History precedes the conversion")
    for copy in copies.values():
        expect_error(partial(spark.sql, copy), "History precedes the conversion")
    assert spark.readStream.option("startingVersion", "latest").table("versions").isStreaming
    assert days("versions") == ["a"]

    accept_history("versions")
    assert [query().count() for query in queries] == [2] * len(queries)
    for table, copy in copies.items():
        spark.sql(copy)
        assert days(table) == ["a", "b"], table
    for number, rows in enumerate(streams):
        view = f"history_{number}"
        rows().writeStream.trigger(availableNow=True).start(format="memory", queryName=view).awaitTermination()
        assert days(view) == ["a", "b"]


def copy_and_replace_converted_table() -> None:
    """A copy has a history of its own, and a replaced table continues its history."""
    create_shops("continued")
    convert_with_sql("continued")
    for table, clause, rows in [("new_clone", "SHALLOW CLONE", 1), ("new_like", "LIKE", 0)]:
        spark.sql(f"CREATE TABLE {table} {clause} continued")
        assert spark.sql(f"SELECT * FROM {table} VERSION AS OF 0").count() == rows

    # Delta Lake clones only into an empty table, so a list of columns precedes each CLONE.
    replace = "CREATE OR REPLACE TABLE continued "
    with delta_as_default():
        for clause in ["USING delta AS SELECT 'app' AS shop", "(shop STRING)", "SHALLOW CLONE new_clone"]:
            spark.sql(replace + clause)
            assert mark_of("continued") == "converted", clause
    for clause in ["(shop STRING) USING delta", "SHALLOW CLONE new_clone"]:
        spark.sql("ALTER TABLE continued SET TBLPROPERTIES (firesteel.defaultFormat = 'converted')")
        spark.sql(f"{replace} {clause} TBLPROPERTIES (firesteel.defaultFormat = false)")
        assert mark_of("continued") == "false", clause


def restore_converted_table() -> None:
    """Version 0 is the creation of this table, and would be its conversion in stock Spark."""
    create_shops("restored")
    convert_with_sql("restored")
    spark.sql("DELETE FROM restored")
    restore = "RESTORE TABLE restored TO VERSION AS OF "
    expect_error(partial(spark.sql, restore + "1"), "History precedes the conversion")
    accept_history("restored")
    expect_error(partial(spark.sql, restore + "0"), "Version precedes the conversion")
    spark.sql(restore + "1")
    assert mark_of("restored") == "converted"
    expect_converted("restored")
    spark.sql("ALTER TABLE restored SET TBLPROPERTIES (firesteel.defaultFormat = true)")  # as the error advises
    spark.sql(restore + "0")
    assert [tuple(row) for row in spark.table("restored").collect()] == [("web", "a")]


def overwrite_older_table() -> None:
    """A catalog of 0.9.0 has created the table, and has then switched to the default format."""
    with delta_as_default():
        orders("a", "b").write.partitionBy("day").saveAsTable("older")
    spark.sql("INSERT INTO older VALUES ('c', 'web', 7)")
    orders("d").write.saveAsTable("older", mode="append")
    assert days("older") == ["a", "b", "c", "d"]

    bad = spark.sql("SELECT string(raise_error('bad value')) AS day")
    expect_error(partial(bad.write.saveAsTable, "older", mode="overwrite"), "bad value")
    assert versions_of("older") == [0, 1, 2]
    assert mark_of("older") is None

    spark.table("older").where("day = 'd'").write.partitionBy("day").saveAsTable("older", mode="overwrite")
    assert versions_of("older") == [0, 1, 2, 3]
    assert days("older VERSION AS OF 3") == ["d"]
    spark.sql("INSERT INTO older VALUES ('web', 7, 'f')")
    assert mark_of("older") == "true"
    assert days("older") == ["d", "f"]
    spark.sql("RESTORE TABLE older TO VERSION AS OF 2")
    assert days("older") == ["a", "b", "c", "d"]
    assert spark.table("older").columns == ["day", "shop", "amount"]
    assert mark_of("older") is None


def overwrite_with_same_columns() -> None:
    """Delta Lake itself would leave the metadata out of this commit. The mark must be its only change."""
    spark.sql("CREATE TABLE same (day STRING) USING delta COMMENT 'Days' TBLPROPERTIES (team = 'sales')")
    spark.sql("ALTER TABLE same ADD CONSTRAINT known CHECK (day IS NOT NULL)")
    before = spark.sql("DESCRIBE DETAIL same").collect()[0]
    orders("a").select("day").write.saveAsTable("same", mode="overwrite")
    after = spark.sql("DESCRIBE DETAIL same").collect()[0]
    assert (after.id, after.description) == (before.id, "Days")
    assert after.properties == {**before.properties, "firesteel.defaultFormat": "true"}
    assert versions_of("same") == [0, 1, 2]
    assert days("same") == ["a"]


def overwrite_external_table() -> None:
    """Stock Spark leaves the directory unchanged, unless the overwrite specifies it."""
    path = str(here / "external")
    orders("a").write.save(path, "delta")
    spark.sql(f"CREATE TABLE external USING delta LOCATION '{path}'")
    expect_error(partial(orders("b").write.saveAsTable, "external", mode="overwrite"), "is an external Delta table")
    assert versions_of("external") == [0]

    orders("c").write.saveAsTable("external", mode="overwrite", path=path)
    assert days("external") == ["c"]
    assert mark_of("external") == "true"
    orders("d").write.saveAsTable("external", mode="overwrite")
    assert days(f"delta.`{path}`") == ["d"]


convert_tables()
convert_paths()
fail_to_convert_path()
use_logs_of_other_programs()
retry_first_write()
convert_views()
save_with_other_formats()
read_converted_versions()
copy_and_replace_converted_table()
restore_converted_table()
overwrite_older_table()
overwrite_with_same_columns()
overwrite_external_table()
