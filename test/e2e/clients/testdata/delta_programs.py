"""Small programs, each written for Parquet or for Delta Lake as the default format. It prints the outcome of each.

Its argument is a new directory for their tables and files.
"""

import json
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pandas  # type: ignore[import-untyped]
from pyspark.sql import DataFrame, SparkSession
from pyspark.sql import functions as F
from pyspark.sql.streaming import DataStreamWriter

spark = SparkSession.builder.getOrCreate()
sql = spark.sql
MODE = "spark.sql.sources.partitionOverwriteMode"
path = ""  # each program gets one that does not exist yet


def orders(*days: str, n: int = 1) -> DataFrame:
    values = ", ".join(f"('{day}', 'web', {n})" for day in days)
    return sql(f"SELECT * FROM VALUES {values} AS v(day, shop, n)").coalesce(1)


def day_last(frame: DataFrame) -> DataFrame:
    return frame.select("shop", "n", "day")


def show(frame: DataFrame) -> object:
    return frame.dtypes, sorted(str(row) for row in frame.collect())


def rows() -> object:
    return show(spark.table("t"))


def run(*statements: str) -> None:
    for statement in statements:
        sql(statement)


def set_dynamic() -> None:
    spark.conf.set(MODE, "dynamic")


def fails(action: Callable[[], object]) -> bool:
    try:
        action()
    except Exception:  # noqa: BLE001
        return True
    return False


def with_pandas(directory: str) -> list[str]:
    return sorted(map(str, pandas.read_parquet(directory).to_dict("records")))


def location() -> str:
    return str(sql("DESCRIBE EXTENDED t").where("col_name = 'Location'").collect()[0][1]).removeprefix("file:")


def stream() -> DataFrame:
    orders("a", "b").write.parquet(path + "-input")
    return spark.readStream.schema(orders("a").schema).parquet(path + "-input")


def once(frame: DataFrame) -> DataStreamWriter:
    return frame.writeStream.trigger(availableNow=True).option("checkpointLocation", path + "-checkpoint")


def bad() -> DataFrame:
    return orders("x").selectExpr("day", "shop", "int(raise_error('bad value')) AS n")


def csv() -> DataFrame:
    Path(path + ".csv").write_text("Order ID,Unit Price\n1,2.5\n")
    return spark.read.csv(path + ".csv", header=True)


# Written for Parquet as the default.
def parquet_overwrite_and_append() -> object:
    orders("a").write.saveAsTable("t")
    orders("b").write.saveAsTable("t", mode="overwrite")
    orders("c").write.saveAsTable("t", mode="append")
    return rows()


def parquet_overwrite_fewer_columns() -> object:
    orders("a").write.saveAsTable("t")
    orders("b").drop("shop").write.saveAsTable("t", mode="overwrite")
    return rows()


def parquet_overwrite_other_type() -> object:
    orders("a").write.saveAsTable("t")
    orders("b").selectExpr("day", "shop", "n / 2 AS n").write.saveAsTable("t", mode="overwrite")
    return rows()


def parquet_append_long_to_int() -> object:
    orders("a").write.saveAsTable("t")
    orders("b").selectExpr("day", "shop", "bigint(n) AS n").write.saveAsTable("t", mode="append")
    return rows()


def parquet_append_int_to_long() -> object:
    run("CREATE TABLE t (day STRING, shop STRING, n BIGINT)")
    orders("b").write.saveAsTable("t", mode="append")
    return rows()


def parquet_append_other_decimal() -> object:
    run("CREATE TABLE t (n DECIMAL(10,2))")
    sql("SELECT 1.5 * 3 AS n").write.saveAsTable("t", mode="append")
    return rows()


def parquet_csv_header_with_spaces() -> object:
    csv().write.saveAsTable("t")
    return rows()


def parquet_unnamed_aggregate() -> object:
    orders("a").groupBy("day").sum("n").write.saveAsTable("t")
    return rows()


def parquet_bucket_by() -> object:
    orders("a").write.bucketBy(2, "day").sortBy("n").saveAsTable("t")
    return rows()


def parquet_insert_into_partition_last() -> object:
    orders("a").drop("n").write.partitionBy("day").saveAsTable("t")
    orders("b").select("shop", "day").write.insertInto("t")
    return rows()


def parquet_insert_values_partition_last() -> object:
    run("CREATE TABLE t (day STRING, shop STRING) PARTITIONED BY (day)", "INSERT INTO t VALUES ('web', 'a')")
    return rows()


def parquet_insert_into_table_order() -> object:
    orders("a").write.partitionBy("day").saveAsTable("t")
    set_dynamic()
    orders("b").select(spark.table("t").columns).write.insertInto("t", overwrite=True)
    return rows()


def parquet_insert_into_with_option() -> object:
    day_last(orders("a")).write.partitionBy("day").saveAsTable("t")
    day_last(orders("b")).write.option("partitionOverwriteMode", "dynamic").insertInto("t", overwrite=True)
    return rows()


def parquet_full_refresh_in_dynamic_session() -> object:
    set_dynamic()
    for day in "ab":
        day_last(orders(day)).write.partitionBy("day").saveAsTable("t", mode="overwrite")
    return rows()


def parquet_named_partitions() -> object:
    run(
        "CREATE TABLE t (n INT) PARTITIONED BY (y INT, m INT)",
        "INSERT INTO t VALUES (1, 2025, 1), (2, 2026, 1), (3, 2026, 2)",
        "INSERT OVERWRITE t PARTITION (y = 2026, m) VALUES (9, 3)",
    )
    return rows()


def parquet_empty_named_partition() -> object:
    day_last(orders("a", "b")).write.partitionBy("day").saveAsTable("t")
    set_dynamic()
    run("INSERT OVERWRITE t PARTITION (day = 'a') SELECT 'web', 1 WHERE false")
    return rows()


def parquet_latest_partition() -> object:
    day_last(orders("a", "b")).write.partitionBy("day").saveAsTable("t")
    return max(r[0] for r in sql("SHOW PARTITIONS t").collect())


def parquet_drop_partition() -> object:
    day_last(orders("a", "b")).write.partitionBy("day").saveAsTable("t")
    run("ALTER TABLE t DROP IF EXISTS PARTITION (day = 'a')")
    return rows()


def parquet_repair() -> object:
    day_last(orders("a")).write.partitionBy("day").saveAsTable("t")
    run("MSCK REPAIR TABLE t")
    return rows()


def parquet_analyze() -> object:
    orders("a").write.saveAsTable("t")
    run("ANALYZE TABLE t COMPUTE STATISTICS")
    return rows()


def parquet_truncate() -> object:
    orders("a").write.saveAsTable("t")
    run("TRUNCATE TABLE t")
    return rows()


def parquet_show_create() -> object:
    orders("a").write.saveAsTable("t")
    return "CREATE TABLE" in sql("SHOW CREATE TABLE t").collect()[0][0]


def parquet_append_named_parquet() -> object:
    run("CREATE TABLE t (day STRING, shop STRING, n INT)")
    orders("b").write.saveAsTable("t", "parquet", "append")
    return rows()


def parquet_append_to_parquet_table() -> object:
    run("CREATE TABLE t (day STRING, shop STRING, n INT) USING parquet")
    orders("b").write.saveAsTable("t", mode="append")
    return rows()


def parquet_path_for_pandas() -> object:
    for day in "ab":
        orders(day).write.save(path, mode="overwrite")
    return with_pandas(path)


def parquet_load_parquet_path() -> object:
    orders("a").write.parquet(path)
    return show(spark.read.load(path))


def parquet_external_table_for_pandas() -> object:
    for day in "ab":
        orders(day).write.saveAsTable("t", mode="overwrite", path=path)
    return with_pandas(path)


def parquet_warehouse_for_pandas() -> object:
    for day in "ab":
        orders(day).write.saveAsTable("t", mode="overwrite")
    return with_pandas(location())


def parquet_register_parquet_files() -> object:
    orders("a").write.parquet(path)
    run(f"CREATE TABLE t LOCATION '{path}'")
    return rows()


def parquet_stream_to_table() -> object:
    once(stream()).toTable("t").awaitTermination()
    return rows()


def parquet_pandas_on_spark() -> object:
    frame: Any = orders("a", "b").pandas_api()
    frame.to_table("t", partition_cols="day")
    frame.to_table("t", mode="a", partition_cols="day")
    first = rows()
    frame[frame.day == "a"].to_table("t", partition_cols="day")
    return first, rows()


def parquet_interval_column() -> object:
    sql("SELECT timestamp'2026-01-02' - timestamp'2026-01-01' AS took").write.saveAsTable("t")
    return rows()


def parquet_overwrite_adds_timestamp_ntz() -> object:
    orders("a").write.saveAsTable("t")
    sql("SELECT timestamp_ntz'2026-01-01' AS at").write.saveAsTable("t", mode="overwrite")
    return rows()


def parquet_char_columns() -> object:
    run("CREATE TABLE t (c CHAR(3), v VARCHAR(3))", "INSERT INTO t VALUES ('a', 'b')")
    return rows(), show(sql("SELECT * FROM t WHERE c = 'a'"))


def parquet_swap_by_rename() -> object:
    orders("a").write.saveAsTable("t")
    orders("b").write.saveAsTable("u")
    run("DROP TABLE t", "ALTER TABLE u RENAME TO t")
    return rows()


def parquet_add_column_then_insert() -> object:
    run(
        "CREATE TABLE t (shop STRING) PARTITIONED BY (day STRING)",
        "ALTER TABLE t ADD COLUMNS (note STRING)",
        "INSERT INTO t SELECT 'web' AS shop, 'paid' AS note, 'a' AS day",
    )
    return rows()


def parquet_column_default() -> object:
    run("CREATE TABLE t (n INT, shop STRING DEFAULT 'web')", "INSERT INTO t (n) VALUES (1)")
    return rows()


def parquet_append_lacks_column_is_caught() -> object:
    orders("a").write.saveAsTable("t")
    return fails(lambda: orders("b").drop("n").write.saveAsTable("t", mode="append")), rows()


def parquet_external_dynamic_overwrite() -> object:
    set_dynamic()
    for day in "ab":
        day_last(orders(day)).write.partitionBy("day").saveAsTable("t", mode="overwrite", path=path)
    return rows()


def parquet_convert_if_needed_then_restore() -> object:
    orders("a").write.saveAsTable("t")
    orders("b").write.saveAsTable("t", mode="append")
    if not Path(location(), "_delta_log").exists():
        run("CONVERT TO DELTA t")
    run("DELETE FROM t", "RESTORE TABLE t TO VERSION AS OF 0")
    return rows()


# Written for Delta Lake as the default.
def delta_tutorial() -> object:
    run("CREATE OR REPLACE TABLE t (day STRING, shop STRING, n INT)")
    orders("a", "b").write.saveAsTable("t", mode="overwrite")
    orders("b", "c", n=2).createOrReplaceTempView("new")
    run(
        "MERGE INTO t USING new ON t.day = new.day WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *",
        "UPDATE t SET n = 5 WHERE day = 'a'",
        "DELETE FROM t WHERE day = 'c'",
        "OPTIMIZE t ZORDER BY (day)",
    )
    now = rows()
    run("RESTORE TABLE t TO VERSION AS OF 1")
    return now, rows()


def delta_failed_overwrite() -> object:
    orders("a").write.saveAsTable("t")
    return fails(lambda: bad().write.saveAsTable("t", mode="overwrite")), rows()


def delta_failed_overwrite_external() -> object:
    orders("a").write.saveAsTable("t", path=path)
    fails(lambda: bad().write.saveAsTable("t", mode="overwrite", path=path))
    return rows() if spark.catalog.tableExists("t") else "the table is gone"


def delta_daily_dynamic_overwrite() -> object:
    set_dynamic()
    for day in "ab":
        orders(day).write.partitionBy("day").saveAsTable("t", mode="overwrite")
    return rows()


def delta_dynamic_overwrite_using_delta() -> object:
    orders("a", "b").write.partitionBy("day").saveAsTable("t", "delta")
    set_dynamic()
    orders("b", n=2).write.saveAsTable("t", mode="overwrite")
    return rows()


def delta_dynamic_option() -> object:
    orders("a", "b").write.partitionBy("day").saveAsTable("t")
    orders("b", n=2).write.option("partitionOverwriteMode", "dynamic").saveAsTable("t", mode="overwrite")
    return rows()


def delta_dynamic_option_named_format() -> object:
    orders("a", "b").write.partitionBy("day").saveAsTable("t")
    orders("b", n=2).write.option("partitionOverwriteMode", "dynamic").saveAsTable("t", "delta", "overwrite")
    return rows()


def delta_dynamic_option_insert_into() -> object:
    day_last(orders("a", "b")).write.partitionBy("day").saveAsTable("t")
    day_last(orders("b", n=2)).write.option("partitionOverwriteMode", "dynamic").insertInto("t", overwrite=True)
    return rows()


def delta_replace_where() -> object:
    orders("a", "b").write.saveAsTable("t")
    orders("b", n=2).write.option("replaceWhere", "day = 'b'").saveAsTable("t", mode="overwrite")
    return rows()


def delta_replace_where_named_format() -> object:
    orders("a", "b").write.saveAsTable("t")
    orders("b", n=2).write.option("replaceWhere", "day = 'b'").saveAsTable("t", "delta", "overwrite")
    return rows()


def delta_replace_where_path() -> object:
    orders("a", "b").write.save(path)
    orders("b", n=2).write.option("replaceWhere", "day = 'b'").save(path, mode="overwrite")
    return show(spark.read.load(path))


def delta_replace_where_external() -> object:
    orders("a", "b").write.saveAsTable("t", path=path)
    orders("b", n=2).write.option("replaceWhere", "day = 'b'").saveAsTable("t", mode="overwrite", path=path)
    return rows()


def delta_create_then_named_overwrite() -> object:
    run("CREATE TABLE t (day STRING, shop STRING, n INT)")
    orders("a").write.saveAsTable("t", "delta", "overwrite")
    return rows()


def delta_named_overwrite_after_unnamed() -> object:
    orders("a").write.saveAsTable("t", "delta")
    orders("b").write.saveAsTable("t", mode="overwrite")
    orders("c").write.saveAsTable("t", "delta", "overwrite")
    return rows()


def delta_insert_values_declared_order() -> object:
    run(
        "CREATE OR REPLACE TABLE t (id INT, country STRING, name STRING) PARTITIONED BY (country)",
        "INSERT INTO t VALUES (1, 'DE', 'ana')",
    )
    return rows()


def delta_insert_into_same_frame() -> object:
    orders("a").drop("n").write.partitionBy("day").saveAsTable("t")
    orders("b").drop("n").write.insertInto("t")
    return rows()


def delta_insert_after_overwrite_using_delta() -> object:
    run("CREATE TABLE t (day STRING, shop STRING) USING delta PARTITIONED BY (day)")
    orders("a").drop("n").write.partitionBy("day").saveAsTable("t", mode="overwrite")
    run("INSERT INTO t VALUES ('b', 'web')")
    return rows()


def delta_overwrite_keeps_partitioning() -> object:
    run("CREATE TABLE t (shop STRING, n INT, day STRING) USING delta PARTITIONED BY (day)")
    day_last(orders("a", "b")).write.saveAsTable("t", mode="overwrite")
    set_dynamic()
    run("INSERT OVERWRITE t VALUES ('web', 2, 'b')")
    return rows()


def delta_not_null() -> object:
    run("CREATE TABLE t (day STRING NOT NULL, shop STRING, n INT) USING delta")
    orders("a").write.saveAsTable("t", mode="overwrite")
    return fails(lambda: run("INSERT INTO t VALUES (NULL, 'web', 1)")), rows()


def delta_check_constraint() -> object:
    orders("a").write.saveAsTable("t")
    run("ALTER TABLE t ADD CONSTRAINT c CHECK (n > 0)")
    return fails(lambda: orders("b", n=0).write.saveAsTable("t", mode="overwrite")), rows()


def delta_generated_column() -> object:
    run("CREATE TABLE t (n INT, twice INT GENERATED ALWAYS AS (n * 2)) USING delta")
    orders("a").select("n").write.saveAsTable("t", mode="overwrite")
    return rows()


def delta_identity_column() -> object:
    run("CREATE TABLE t (id BIGINT GENERATED ALWAYS AS IDENTITY, day STRING)")
    orders("a").select("day").write.saveAsTable("t", mode="overwrite")
    return rows()


def delta_schema_enforcement() -> object:
    run("CREATE TABLE t (day STRING, shop STRING, n INT) USING delta")
    return fails(lambda: sql("SELECT 'x' AS other").write.saveAsTable("t", mode="overwrite")), spark.table("t").columns


def delta_merge_schema_append() -> object:
    orders("a").write.saveAsTable("t")
    orders("b").withColumn("x", F.lit(1)).write.option("mergeSchema", True).saveAsTable("t", mode="append")
    return rows()


def delta_merge_schema_external() -> object:
    orders("a").write.saveAsTable("t", mode="append", path=path)
    orders("b").withColumn("x", F.lit(1)).write.option("mergeSchema", True).saveAsTable("t", mode="append", path=path)
    return rows()


def delta_version_of_path() -> object:
    for day in "ab":
        orders(day).write.save(path, mode="overwrite")
    return show(spark.read.option("versionAsOf", 0).load(path))


def delta_idempotent_path() -> object:
    for _ in "12":
        orders("a").write.options(txnAppId="job", txnVersion=1).save(path, mode="append")
    return show(spark.read.load(path))


def delta_sql_on_path() -> object:
    orders("a").write.save(path)
    return show(sql(f"SELECT * FROM delta.`{path}`"))


def delta_update_external() -> object:
    run(f"CREATE TABLE t LOCATION '{path}' AS SELECT 1 AS n", "UPDATE t SET n = 2")
    return rows()


def delta_change_feed() -> object:
    run("CREATE TABLE t (day STRING, shop STRING, n INT) TBLPROPERTIES (delta.enableChangeDataFeed = true)")
    for day in "ab":
        orders(day).write.saveAsTable("t", mode="overwrite")
    return show(sql("SELECT day, _change_type FROM table_changes('t', 1)"))


def delta_cluster_by() -> object:
    run("CREATE TABLE t (day STRING, shop STRING, n INT) CLUSTER BY (day)")
    orders("a").write.saveAsTable("t", mode="overwrite")
    return sql("DESCRIBE DETAIL t").collect()[0].clusteringColumns, rows()


def delta_add_column_after() -> object:
    orders("a").write.saveAsTable("t")
    run("ALTER TABLE t ADD COLUMNS (note STRING AFTER day)")
    return spark.table("t").columns


def delta_overwrite_from_itself() -> object:
    orders("a", "a").write.saveAsTable("t")
    spark.table("t").distinct().write.saveAsTable("t", mode="overwrite")
    return rows()


def delta_write_to() -> object:
    orders("a", "b").writeTo("t").partitionedBy(F.col("day")).createOrReplace()
    orders("b", n=2).writeTo("t").overwritePartitions()
    return rows()


def delta_complete_stream() -> object:
    once(stream().groupBy("shop").count()).outputMode("complete").toTable("t").awaitTermination()
    return rows()


def delta_third_overwrite() -> object:
    for day in "abc":
        sql(f"SELECT 1 AS id, '{day}' AS day, 'x' AS v").write.partitionBy("day").saveAsTable("t", mode="overwrite")
    return rows()


def delta_insert_overwrite_partition_clause() -> object:
    day_last(orders("a", "b")).write.partitionBy("day").saveAsTable("t")
    run("INSERT OVERWRITE t PARTITION (day) VALUES ('web', 2, 'b')")
    return rows()


def delta_merge_null_struct() -> object:
    run(
        "CREATE TABLE t AS SELECT 1 AS id, named_struct('a', 1) AS s",
        "MERGE WITH SCHEMA EVOLUTION INTO t "
        "USING (SELECT 2 AS id, CAST(NULL AS STRUCT<a: INT, b: INT>) AS s) u ON t.id = u.id "
        "WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *",
    )
    return rows()


def delta_merge_changed_type() -> object:
    run("CREATE TABLE t AS SELECT 1 AS id, 10 AS n")
    return fails(
        lambda: run("MERGE INTO t USING (SELECT 2 AS id, 'ten' AS n) u ON t.id = u.id WHEN NOT MATCHED THEN INSERT *")
    ), rows()


# The statements of dbt-spark for models without file_format, which it treats as Parquet.
def dbt_columns() -> str:
    names = [r[0] for r in sql("DESCRIBE EXTENDED t").collect()]
    return ", ".join(names[: next(i for i, n in enumerate(names) if not n or n.startswith("#"))])


def dbt_first_run() -> None:
    run(
        "DROP TABLE IF EXISTS t",
        "CREATE TABLE t PARTITIONED BY (day) AS SELECT * FROM VALUES ('a', 'web'), ('b', 'web') AS v(day, shop)",
        "CREATE OR REPLACE TEMPORARY VIEW t__dbt_tmp AS SELECT 'b' AS day, 'app' AS shop, 'paid' AS note",
    )


def parquet_dbt_table_then_append() -> object:
    dbt_first_run()
    dbt_first_run()
    run(f"INSERT INTO TABLE t SELECT {dbt_columns()} FROM t__dbt_tmp")
    return rows()


def parquet_dbt_insert_overwrite_with_new_column() -> object:
    set_dynamic()
    dbt_first_run()
    run("ALTER TABLE t ADD COLUMNS note STRING")
    run(f"INSERT OVERWRITE TABLE t PARTITION (day) SELECT {dbt_columns()} FROM t__dbt_tmp")
    return rows()


def delta_dbt_python_model_replaces_sql_model() -> object:
    dbt_first_run()
    orders("c").write.mode("overwrite").format("delta").option("overwriteSchema", "true").saveAsTable("t")
    return rows()


def delta_dbt_merge_after_adding_file_format() -> object:
    dbt_first_run()
    run(
        "MERGE INTO t USING t__dbt_tmp u ON u.day = t.day WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *"
    )
    return rows()


def main() -> None:
    global path
    programs = {name: value for name, value in globals().items() if name.startswith(("parquet_", "delta_"))}
    for name, program in programs.items():
        directory = Path(sys.argv[1], name)
        directory.mkdir(parents=True)
        path = str(directory / "data")
        run(f"CREATE DATABASE {name} LOCATION '{directory}/tables'", f"USE {name}")
        spark.conf.unset(MODE)
        try:
            outcome = {"result": str(program())}
        except Exception as error:  # noqa: BLE001
            outcome = {"error": " ".join(str(error).split())[:600]}
        print("OUTCOME", json.dumps({"program": name, **outcome}), flush=True)


main()
