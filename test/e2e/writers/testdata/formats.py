"""Writes tables and paths without naming a format, and prints what a program observes of them.

Each line that begins with OBSERVED must be the same on stock Spark and with the default format of a Delta Lake catalog.
"""
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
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

has_delta = "Delta" in str(spark.conf.get("spark.sql.extensions", ""))


def observe(what: str, rows: DataFrame) -> None:
    print("OBSERVED", what, rows.dtypes, sorted(str(tuple(row)) for row in rows.collect()), flush=True)


def observe_files(path: Path) -> None:
    """Reads a directory as Spark's readers and as other programs do."""
    observe(f"load {path.name}", spark.read.load(str(path)))
    observe(f"parquet {path.name}", spark.read.parquet(str(path)))
    observe(f"all files of {path.name}", spark.read.parquet(*map(str, path.rglob("*.parquet"))))


def expect_provider(table: str, with_delta: str) -> None:
    want = with_delta if has_delta else "parquet"
    provider = spark.sql(f"DESCRIBE EXTENDED {table}").where("col_name = 'Provider'").collect()[0][1]
    assert provider == want, f"{table} has the provider {provider}, want {want}"


def stream(path: Path) -> DataFrame:
    return spark.readStream.schema(orders("a").schema).load(str(path))


def stream_to_table(table: str, **options: str) -> None:
    writer = stream(here / "saved").writeStream.trigger(availableNow=True).options(**options)
    writer.option("checkpointLocation", str(here / f"{table}-checkpoint")).toTable(table).awaitTermination()
    observe(f"stream to {table}", spark.table(table))


def write_paths() -> None:
    path = here / "saved"
    orders("a").write.save(str(path))
    expect_error(lambda: orders("b").write.save(str(path)), "already exists")
    orders("c").write.save(str(path), mode="overwrite")
    orders("d").write.save(str(path), mode="append")
    orders("e").write.parquet(str(path), mode="append")
    orders("f").write.save(str(path), mode="ignore")
    observe_files(path)
    observe("wildcard", spark.read.load(f"{path}/*.parquet"))
    observe("schema", spark.read.schema("amount INT").load([str(path), str(path)]))
    for day in "ab":
        orders(day).write.partitionBy("day").save(str(here / "parts"), mode="overwrite")
    observe_files(here / "parts")
    writer = stream(path).writeStream.trigger(availableNow=True).option("checkpointLocation", str(here / "checkpoint"))
    writer.start(str(here / "streamed")).awaitTermination()
    observe_files(here / "streamed")


def write_tables_at_paths() -> None:
    path = here / "external"
    for day in "ab":
        spark.sql("DROP TABLE IF EXISTS external")
        orders(day).write.saveAsTable("external", mode="overwrite", path=str(path))
    orders("c").write.saveAsTable("external", mode="overwrite", path=str(path))
    orders("d").write.saveAsTable("external", mode="append")
    observe_files(path)
    spark.sql(f"CREATE TABLE located LOCATION '{path}'")
    spark.sql(f"CREATE TABLE selected LOCATION '{here}/selected' AS SELECT * FROM located")
    spark.catalog.createTable("registered", str(path))
    for table in ["external", "located", "selected", "registered"]:
        observe(table, spark.table(table))
        expect_provider(table, "parquet")


def write_tables() -> None:
    orders("a").write.partitionBy("DAY").saveAsTable("saved")
    spark.sql("CREATE TABLE created (day STRING, shop STRING, amount INT) PARTITIONED BY (day)")
    spark.sql("CREATE TABLE copied PARTITIONED BY (shop, day) AS SELECT * FROM saved")
    orders("a").writeTo("written").create()
    spark.sql("SELECT 'web', 7, 'b'").write.insertInto("saved")
    spark.sql("INSERT INTO created VALUES ('web', 7, 'b')")
    orders("c").write.saveAsTable("written", mode="append")
    for table in ["saved", "created", "copied", "written"]:
        observe(table, spark.table(table))
        expect_provider(table, "delta")


def add_columns() -> None:
    orders("a").write.partitionBy("shop", "day").saveAsTable("widened")
    spark.sql("ALTER TABLE widened ADD COLUMNS (note STRING, clerk STRING)")
    spark.sql("ALTER TABLE widened ADD COLUMN till STRING")
    spark.sql("INSERT INTO widened VALUES (7, 'paid', 'ana', 'first', 'web', 'b')")
    observe("added columns", spark.table("widened"))


def overwrite_tables() -> None:
    spark.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic")
    orders("c").write.partitionBy("day").saveAsTable("saved", mode="overwrite")
    observe("other partitions", spark.table("saved"))
    spark.sql("INSERT OVERWRITE created PARTITION (day) VALUES ('web', 8, 'c'), ('web', 9, 'd'), ('web', 1, 'e')")
    spark.sql("INSERT OVERWRITE created PARTITION (day = 'b') SELECT shop, amount FROM saved WHERE amount < 0")
    spark.sql("""FROM saved INSERT OVERWRITE created PARTITION (day = 'c') SELECT shop, amount WHERE amount < 0
        INSERT OVERWRITE created PARTITION (day = 'd') SELECT shop, amount""")
    observe("named partitions", spark.table("created"))
    spark.conf.unset("spark.sql.sources.partitionOverwriteMode")
    orders("d").select("amount", "day").write.saveAsTable("saved", mode="overwrite")
    observe("fewer columns", spark.table("saved"))
    expect_provider("saved", "delta")


def write_from_thread() -> None:
    """The JVM's thread that serves a thread of Python has no active session."""
    writes = [
        lambda: orders("a").write.partitionBy("day").saveAsTable("threaded", mode="append"),
        lambda: orders("b").write.partitionBy("day").saveAsTable("threaded", mode="append"),
        lambda: orders("c").write.partitionBy("day").saveAsTable("threaded", mode="overwrite"),
        lambda: orders("d").select("shop", "amount", "day").write.insertInto("threaded"),
        lambda: orders("e").select("shop", "amount", "day").write.insertInto("threaded", overwrite=True),
    ]
    with ThreadPoolExecutor(1) as pool:
        for write in writes:
            pool.submit(write).result()
            observe("from a thread", spark.table("threaded"))
    expect_provider("threaded", "delta")


def write_structs(table: str, column: str) -> None:
    """An insert by position must assign the fields of a struct by position, or change nothing."""
    ordered = column.format("named_struct('x', 1, 'y', 2)")
    swapped = column.format("named_struct('y', 1, 'x', 2)")
    spark.sql(f"CREATE TABLE {table} PARTITIONED BY (k) AS SELECT {ordered} AS p, 1 AS k")
    rows = f"SELECT to_json(p) AS p, k FROM {table}"
    spark.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic")
    inserts: list[Callable[[str], object]] = [
        lambda value: spark.sql(f"INSERT INTO {table} SELECT {value} AS p, 1 AS k"),
        lambda value: spark.sql(f"INSERT OVERWRITE {table} SELECT {value} AS p, 1 AS k"),
        lambda value: spark.sql(f"INSERT INTO {table} SELECT {value} AS other_name, 1"),
        lambda value: spark.sql(f"SELECT {value} AS p, 1 AS k").write.insertInto(table, overwrite=True),
    ]
    for number, insert in enumerate(inserts):
        before = sorted(spark.sql(rows).collect())
        try:
            insert(swapped)
        except Exception as error:  # noqa: BLE001
            assert has_delta and "Struct fields in another order" in str(error), error
            assert sorted(spark.sql(rows).collect()) == before
            insert(ordered)  # as the error advises
        observe(f"insert {number} into {table}", spark.sql(rows))
    spark.conf.unset("spark.sql.sources.partitionOverwriteMode")
    spark.sql(f"INSERT INTO {table} SELECT {ordered} AS p, 4 AS k")
    spark.sql(f"INSERT INTO {table} (p, k) SELECT {swapped}, 2")
    spark.sql(f"SELECT {swapped} AS p, 3 AS k").write.partitionBy("k").saveAsTable(table, mode="append")
    observe(table, spark.sql(rows))


def write_void() -> None:
    """Only recent versions of Spark save a column without a type."""
    try:
        spark.sql("SELECT 1 AS k, NULL AS nothing").write.saveAsTable("untyped")
    except Exception as error:  # noqa: BLE001
        assert ("Column type not supported" if has_delta else "VOID") in str(error), error
        assert not spark.catalog.tableExists("untyped")
    else:
        observe("void", spark.table("untyped"))


def write_parquet_tables() -> None:
    orders("a").write.saveAsTable("chosen", format="parquet")
    orders("b").write.saveAsTable("chosen", mode="append")
    observe("appended", spark.table("chosen"))
    orders("c").write.saveAsTable("chosen", mode="overwrite")
    observe("overwritten", spark.table("chosen"))
    spark.sql("CREATE VIEW shown AS SELECT * FROM chosen")
    spark.sql("CREATE TABLE alike LIKE shown")
    expect_provider("chosen", "parquet")
    expect_provider("alike", "parquet")


def write_streams() -> None:
    stream_to_table("streamed")
    orders("g").write.save(str(here / "saved"), mode="append")
    stream_to_table("streamed")
    expect_provider("streamed", "delta")
    stream_to_table("streamed_files", path=str(here / "streamed_files"))
    expect_provider("streamed_files", "parquet")


def use_delta() -> None:
    """Checks what stock Spark cannot do."""
    bad = orders("e").selectExpr("raise_error('bad value') IS NULL AS day")
    expect_error(lambda: bad.write.saveAsTable("saved", mode="overwrite"), "bad value")
    assert days("saved") == ["d"]

    spark.sql("ALTER TABLE written SET TBLPROPERTIES (steward = 'ana')")
    orders("c", "c").write.option("replaceWhere", "day = 'c'").saveAsTable("written", mode="overwrite")
    assert days("written") == ["a", "c", "c"]
    spark.sql("SELECT 'f' AS day").write.saveAsTable("written", mode="overwrite")
    assert spark.sql("SHOW TBLPROPERTIES written (steward)").collect()[0].value == "ana"
    keeping = orders("g").write.option("overwriteSchema", False)
    expect_error(lambda: keeping.saveAsTable("written", mode="overwrite"), "overwriteSchema")

    location = location_of("written")
    own_mode = orders("h").write.option("partitionOverwriteMode", "dynamic")
    expect_error(lambda: own_mode.saveAsTable("written", mode="overwrite"), "Table format required")
    for clause in [f"LOCATION '{location}'", "(day STRING) OPTIONS (partitionOverwriteMode 'dynamic')"]:
        expect_error(partial(spark.sql, "CREATE TABLE rejected " + clause), "Table format required")
    for path in [location, location + "/*.parquet"]:
        expect_error(spark.read.load(path).count, "Delta table read as Parquet")
        expect_error(spark.readStream.schema("day STRING").load(path).writeStream.format("noop").start, "as Parquet")
    for path, mode in [(location, "append"), (location, "overwrite"), (location + "/day=f", "overwrite")]:
        expect_error(partial(orders("h").write.save, path, mode=mode), "Files written to a Delta table")
    writer = stream(here / "saved").writeStream.trigger(availableNow=True)
    writer.option("checkpointLocation", str(here / "delta-checkpoint"))
    expect_error(lambda: writer.start(location), "Files written to a Delta table")
    assert days("written") == ["f"]
    expect_error(lambda: writer.format("parquet").toTable("streamed"), "input source(parquet) is different")
    writer.format("delta").toTable("specified").awaitTermination()
    assert days("specified") == ["c", "d", "e", "g"]

    spark.sql("CREATE OR REPLACE TABLE replaced AS SELECT 'i' AS day")
    expect_provider("replaced", "delta")


def compare_insert_rules() -> None:
    """Only a table that was created without a format must behave like Parquet."""
    orders("a", "b").write.partitionBy("day").saveAsTable("unspecified")
    spark.table("unspecified").write.partitionBy("day").saveAsTable("of_delta", format="delta")
    own_mode = spark.sql("SELECT 'web', 7, 'c'").write.option("partitionOverwriteMode", "dynamic")
    expect_error(lambda: own_mode.insertInto("unspecified", overwrite=True), "Option not supported by insertInto")
    own_mode.insertInto("of_delta", overwrite=True)
    spark.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic")
    own_mode.insertInto("unspecified", overwrite=True)
    for table in ["unspecified", "of_delta"]:
        spark.sql(f"INSERT OVERWRITE {table} PARTITION (day = 'a') SELECT 'web', 7 WHERE false")
    spark.conf.unset("spark.sql.sources.partitionOverwriteMode")
    assert days("unspecified") == ["b", "c"]
    assert days("of_delta") == ["a", "b", "c"]

    # The order of the stored fields depends on the version of Delta Lake. Firesteel must only accept the insert.
    spark.sql("CREATE TABLE delta_points (p STRUCT<x: INT, y: INT>) USING delta")
    spark.sql("INSERT INTO delta_points SELECT named_struct('y', 1, 'x', 1) AS p")
    assert spark.table("delta_points").count() == 1


def copy_tables() -> None:
    """A copy must follow Delta Lake's rules if it would use Delta Lake in stock Spark."""
    spark.sql("CREATE TABLE original (shop STRING, day STRING) PARTITIONED BY (day)")
    spark.conf.set("source", "default.original")
    as_parquet = ["shop", "note", "day"]
    as_delta = ["shop", "day", "note"]
    marked = "TBLPROPERTIES (firesteel.defaultFormat = true)"
    copies = [
        ("like_default", "LIKE original", as_parquet),
        ("like_delta", "/* \N{GRINNING FACE} */ LIKE ${source} USING DELTA", as_delta),
        ("like_marked", f"LIKE original USING delta {marked}", as_parquet),
        ("cloned", "SHALLOW CLONE original", as_delta),
        ("cloned_marked", f"SHALLOW CLONE original {marked}", as_parquet),
    ]
    for table, clause, want in copies:
        spark.sql(f"CREATE TABLE {table} {clause}")
        spark.sql(f"ALTER TABLE {table} ADD COLUMN note STRING")
        assert spark.table(table).columns == want, table
    for clause in ["USING csv", "STORED AS ORC", f"LOCATION '{here}/like'"]:
        expect_error(partial(spark.sql, "CREATE TABLE rejected LIKE original " + clause), "not supported by LIKE")
    spark.sql("INSERT INTO original VALUES ('web', 'a')")
    location = location_of("original")
    expect_error(partial(spark.sql, f"CREATE TABLE rejected SHALLOW CLONE parquet.`{location}`"), "read as Parquet")


def place_columns() -> None:
    """Stock Spark ignores the position of a new column."""
    spark.sql("CREATE TABLE placed (shop STRING, day STRING)")
    for position in ["FIRST", "AFTER shop"]:
        expect_error(partial(spark.sql, "ALTER TABLE placed ADD COLUMN note STRING " + position), "Position not")
    spark.sql("ALTER TABLE placed ADD COLUMN note STRING AFTER Day")
    spark.sql("ALTER TABLE placed ADD COLUMNS (clerk STRING, till STRING)")
    spark.sql("ALTER TABLE placed ALTER COLUMN note FIRST")
    assert spark.table("placed").columns == ["note", "shop", "day", "clerk", "till"]


@delta_as_default()
def use_delta_for_paths() -> None:
    path = str(here / "unnamed")
    for day in "ab":
        orders(day).write.partitionBy("amount").save(path, mode="overwrite")
    assert [row.day for row in spark.read.load(path).collect()] == ["b"]
    for directory in [path, path + "/amount=1"]:
        expect_error(spark.read.parquet(directory).count, "Delta table read as Parquet")
    expect_error(lambda: orders("c").write.parquet(path, mode="append"), "Files written to a Delta table")
    expect_error(lambda: orders("c").write.save(str(here / "saved"), mode="append"), "directory written as Delta")


write_paths()
write_tables_at_paths()
write_tables()
add_columns()
overwrite_tables()
write_from_thread()
write_structs("points", "{}")
write_structs("nested_points", "map(1, array({}))")
write_void()
write_parquet_tables()
write_streams()
if has_delta:
    use_delta()
    compare_insert_rules()
    copy_tables()
    place_columns()
    use_delta_for_paths()
