"""connect_storage.py save|load|reject|local|remote|grown [URL]: checks what a Spark Connect server does with saved data."""

import os
import sys

from pyspark.errors import PySparkException
from pyspark.sql import DataFrame, SparkSession


def check_executor_directory(spark: SparkSession, directory: str) -> None:
    """Checks the base of relative Hadoop paths in a task, on which writers such as Iceberg rely."""
    in_task = spark.range(0, 1, 1, 1).selectExpr("reflect('java.lang.System', 'getProperty', 'user.dir', string(id))")
    assert (found := in_task.collect()[0][0]) == directory, found


def save(spark: SparkSession) -> None:
    """Saves a table, a relative path, and a file of a Python process of the server."""

    def write_note(_: DataFrame, batch: int) -> None:
        with open("note.txt", "w") as note:
            note.write(f"batch {batch}")

    warehouse = str(spark.conf.get("spark.sql.warehouse.dir")).removeprefix("file:")
    print("WAREHOUSE", warehouse)
    assert spark.sql("VALUES (1)").collect()[0][0] == 1
    assert not os.path.exists(warehouse + "/../metastore_db"), "the catalog has started without a table"
    check_executor_directory(spark, os.path.dirname(warehouse))
    spark.range(0, 10, 1, 1).write.saveAsTable("kept")
    spark.range(0, 5, 1, 1).write.parquet("out/five")
    source = spark.readStream.schema("id long").parquet("out/five")
    for remaining in reversed(range(5)):  # Spark allows Python 10 s to start, which a busy machine exceeds
        try:
            source.writeStream.foreachBatch(write_note).trigger(availableNow=True).start().awaitTermination()
            return
        except PySparkException as error:
            if not remaining or "failed to connect back" not in str(error):
                raise


def load(spark: SparkSession) -> None:
    assert [row.tableName for row in spark.sql("SHOW TABLES").collect()] == ["kept"]
    assert len(spark.table("kept").collect()) == 10
    assert len(spark.read.parquet("out/five").collect()) == 5
    assert spark.read.text("note.txt").collect()[0].value == "batch 0"
    spark.sql("CREATE TABLE moved USING parquet LOCATION 'moved'")  # as in docs/operations/workers.md
    assert len(spark.table("moved").collect()) == 5


def reject(spark: SparkSession) -> None:
    one = spark.range(0, 1, 1, 1)
    for write in (lambda: one.write.saveAsTable("lost"), lambda: one.write.csv("lost")):
        try:
            write()
        except PySparkException as error:
            assert "2 worker hosts and no shared storage; set spark.firesteel.storage.dir" in str(error), error
        else:
            raise AssertionError("a write has succeeded")
    assert len(one.collect()) == 1
    check_executor_directory(spark, "/proc/firesteel-storage-not-available")


def local(spark: SparkSession) -> None:
    print("NOTICES", str(spark.conf.get("spark.firesteel.storage.notices")).replace("\n", " "))
    print("WAREHOUSE", spark.conf.get("spark.sql.warehouse.dir"))


def remote(spark: SparkSession) -> None:
    """Saves a table in a remote warehouse, and a relative path on the only host."""
    spark.range(0, 1, 1, 1).write.saveAsTable("remote")
    spark.range(0, 1, 1, 1).write.csv("relative")


def grown(spark: SparkSession) -> None:
    """Continues after a second host has joined."""
    spark.range(0, 1, 1, 1).write.mode("append").saveAsTable("remote")
    assert len(spark.table("remote").collect()) == 2
    try:
        spark.range(0, 1, 1, 1).write.csv("lost")
    except PySparkException as error:
        assert "Cannot use relative paths: the cluster has 2 worker hosts" in str(error), error
    else:
        raise AssertionError("a write has succeeded")


builder = SparkSession.builder
if len(sys.argv) > 2:
    builder = builder.remote(sys.argv[2])
if sys.argv[1] == "load":  # a server setting rules out a spare
    builder = builder.config("spark.cores.max", "1")
if sys.argv[1] == "local":  # it uses no table, so the database is never opened
    builder = builder.config("spark.hadoop.javax.jdo.option.ConnectionURL", "jdbc:derby:;databaseName=/site/metastore")
session = builder.getOrCreate()
steps = {"save": save, "load": load, "reject": reject, "local": local, "remote": remote, "grown": grown}
steps[sys.argv[1]](session)
session.stop()
print("DONE")
