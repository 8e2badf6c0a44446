"""Compares writes under SafeWrites with those under Spark's commit protocol, in the current directory."""
import os
import re
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from pyspark import SparkContext
from pyspark.sql import DataFrame, SparkSession

KEY = "spark.sql.sources.commitProtocolClass"
COMMITTER = "mapreduce.fileoutputcommitter."
STOCK = "org.apache.spark.sql.execution.datasources.SQLHadoopMapReduceCommitProtocol"
context = SparkContext()
assert context._jvm is not None
context._jvm.firesteel.SafeWrites.enable(context._jsc.sc().conf())  # as SharedPaths does
spark = SparkSession.builder.getOrCreate()
SAFE = str(spark.conf.get(KEY))
here = Path.cwd()


def rows(start: int, end: int) -> DataFrame:
    return spark.range(start, end, 1, 2).selectExpr("id", "id % 3 AS _p")


def ids(path: str) -> list[int]:
    return sorted(row.id for row in spark.read.parquet(path).collect())


def error_of(write: Callable[[], None]) -> str:
    try:
        write()
    except Exception as error:  # noqa: BLE001
        return str(error)
    return ""


def write_in_every_way(name: str) -> object:
    """Returns the names of the resulting files without their random parts, and the rows."""
    root = here / name
    table = f"{root}/table"
    rows(0, 6).write.partitionBy("_p").parquet(table)
    rows(6, 9).write.option(COMMITTER + "algorithm.version", 2).partitionBy("_p").parquet(table, "append")
    rows(9, 10).write.option("partitionOverwriteMode", "dynamic").partitionBy("_p").parquet(table, "overwrite")
    failing = rows(10, 12).where("assert_true(id < 11) IS NULL").coalesce(1)  # no other task outlives the abort
    assert error_of(lambda: failing.write.partitionBy("_p").parquet(table, "append"))
    rows(0, 2).write.option("parquet.summary.metadata.level", "ALL").parquet(f"{root}/summary")
    rows(0, 2).write.orc(f"{root}/replaced")
    rows(0, 0).write.option(COMMITTER + "marksuccessfuljobs", False).orc(f"{root}/replaced", "overwrite")
    spark.conf.set("spark.sql.sources.useV1SourceList", "parquet")
    rows(0, 2).write.csv(f"{root}/v2", "append")
    spark.conf.unset("spark.sql.sources.useV1SourceList")
    spark.sql(f"CREATE TABLE {name} (id BIGINT, _p BIGINT) USING parquet PARTITIONED BY (_p) LOCATION '{root}/named'")
    spark.sql(f"ALTER TABLE {name} ADD PARTITION (_p = 1) LOCATION '{root}/elsewhere'")
    rows(0, 3).write.insertInto(name)
    files = sorted(re.sub(r"\w{8}(-\w{4}){3}-\w{12}", "", str(path.relative_to(root))) for path in root.rglob("*"))
    return files, ids(table), sorted(spark.table(name).collect())


def interrupt_append(name: str, mode: str, is_dynamic: bool = False) -> tuple[list[int], str]:
    """Writes the ID 9 while an append of 0 and 1 has one committed task and one that has written its row."""
    table, gate = here / name, here / (name + ".gate")

    def slow_rows(index: int, _: object) -> Iterator[tuple[int]]:
        if index == 0:
            yield (0,)
        else:
            yield from [(1,)] * 50_000  # more than Python buffers, so the task opens its file
            while not gate.exists():
                time.sleep(0.05)

    source = context.parallelize([0, 1], 2).mapPartitionsWithIndex(slow_rows)
    slow = spark.createDataFrame(source, "id BIGINT", verifySchema=False)
    with ThreadPoolExecutor() as pool:
        writer = slow.write.mode("append")
        steps = ["task_", "attempt_"]
        if is_dynamic:  # its tasks sort their rows before they open a file
            steps = ["task_"]
            writer = slow.selectExpr("id", "0 AS p").write.partitionBy("p").mode("overwrite")
        append = pool.submit(error_of, lambda: writer.option("partitionOverwriteMode", "dynamic").parquet(str(table)))
        while not append.done() and not all(any(task_dirs(table, step)) for step in steps):
            time.sleep(0.05)
        try:
            spark.range(9, 10, 1, 1).write.parquet(str(table), mode)
        finally:
            gate.touch()
        error = append.result()
    return sorted(row.id for row in spark.read.parquet(str(table)).distinct().collect()), error


def task_dirs(table: Path, prefix: str) -> Iterator[str]:
    """Finds the directories of tasks that have a file. Unlike Path.rglob, it tolerates renames."""
    return (path for path, _, files in os.walk(table) if files and f"/{prefix}" in path)


spark.conf.set(KEY, STOCK)
expected = write_in_every_way("stock")
found, error = interrupt_append("stock_append", "append")
assert found != [0, 1, 9], "the test does not provoke the loss"

spark.conf.set(KEY, SAFE)
actual = write_in_every_way("safe")
assert actual == expected, f"got {actual}, want {expected}"
outcome = interrupt_append("safe_append", "append")
assert outcome == ([0, 1, 9], ""), outcome
found, error = interrupt_append("safe_overwrite", "overwrite")
assert found == [9] and error, (found, error)
found, error = interrupt_append("safe_dynamic", "overwrite", is_dynamic=True)
assert found == [9] and error, (found, error)

# A killed overwrite leaves only its staging directory. A directory with data is not deleted.
for name, left in {"killed": ".spark-staging-1/_temporary/started", "stored": "part-0.parquet"}.items():
    (here / "spark-warehouse" / name / left).parent.mkdir(parents=True)
    (here / "spark-warehouse" / name / left).touch()
rows(0, 2).write.saveAsTable("killed", mode="overwrite")
assert spark.table("killed").count() == 2
assert "LOCATION_ALREADY_EXISTS" in error_of(lambda: rows(0, 2).write.saveAsTable("stored", mode="overwrite"))


def load(checkpoint: str, day: int) -> None:
    rows(day, day + 1).select("id").write.parquet(f"{here}/inbox", "append")
    writer = spark.readStream.schema("id BIGINT").parquet(f"{here}/inbox").writeStream.trigger(availableNow=True)
    writer.toTable("orders", "parquet", checkpointLocation=checkpoint).awaitTermination()


load("first", 0)
load("first", 1)
assert "Checkpoint moved" in error_of(lambda: load("second", 2))
load("first", 3)
assert ids(f"{here}/spark-warehouse/orders") == [0, 1, 2, 3]

# Later releases must find this record of a stream, whose earlier driver has left its checkpoint on another host.
records = here / "storage/users/ana/@streams"
record = records / "9ed39e2ea931/any"
record.parent.mkdir(parents=True)
record.write_text("checkpoint=/work/state\nbase=/work\nhost=h2\nscript=a.py\nsources=4c497874ca53\nsink=7fa460229783\n")
context._jvm.System.setProperty("firesteel.streams.dir", str(records))
assert "/work/state on h2" in error_of(lambda: load("state", 4))


def copy_in(job_dir: str, sink: str) -> None:
    """Runs a stream as a job with a directory would."""
    jvm = context._jvm
    assert jvm
    base = jvm.org.apache.hadoop.fs.Path(f"{here}/storage/users/ana/{job_dir}")
    base.getFileSystem(context._jsc.hadoopConfiguration()).setWorkingDirectory(base)
    jvm.System.setProperty("user.dir", base.toString())
    writer = spark.readStream.schema("id BIGINT").parquet(f"{here}/inbox").writeStream.trigger(availableNow=True)
    writer.start(sink, "delta", checkpointLocation="position").awaitTermination()


# The streams of one script with different sinks are different ones.
for job_dir, sink in (("@jobs/test", f"{here}/test"), ("@jobs/production", f"{here}/production")):
    copy_in(job_dir, sink)
assert "@jobs/production/position" in error_of(lambda: copy_in("@runs/driver-1", f"{here}/production"))
for job_dir in ("@jobs/east", "@jobs/west"):
    copy_in(job_dir, "copies")
assert spark.read.load(f"{here}/storage/users/ana/@jobs/west/copies", "delta").count() == 5

# Executors list the files for VACUUM, and lack the log store's class.
rows(0, 2).write.format("delta").save(f"{here}/delta")
assert context._jsc.sc().conf().get("delta.logStore.file.impl") == "firesteel.DeltaOnFiles"
spark.sql(f"VACUUM delta.`{here}/delta`")
print("RESULT ok")
