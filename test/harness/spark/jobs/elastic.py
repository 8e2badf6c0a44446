"""Jobs that outgrow a heap of 512 MiB, and ordinary jobs for a heap of 1 GiB.

Each argument is a command: the name of a function below, and its arguments. Without arguments, the commands come from
the control connection. Each prints "DONE NUMBER ok RESULT" or "DONE NUMBER failed ERROR", counting from 1.
"""
import json
import os
import shutil
import sys
import tempfile
import time
from collections.abc import Callable, Iterable
from typing import Any

from pyspark import SparkConf, SparkContext, StorageLevel
from pyspark.sql import Column, DataFrame, SparkSession
from pyspark.sql import functions as f

KIB, MIB = 1 << 10, 1 << 20
commands: dict[str, Callable[..., object]] = {}
cached_rdds: list[object] = []  # Spark unpersists an RDD without references
scratch = tempfile.TemporaryDirectory()


def command(function: Callable[..., object]) -> Callable[..., object]:
    commands[function.__name__] = function
    return function


def session() -> SparkSession:
    return SparkSession.builder.getOrCreate()


def java_context() -> Any:
    """Returns the JavaSparkContext, whose RDDs keep their data in the heap and not in a Python worker."""
    return SparkContext.getOrCreate()._jsc


def text(size: int) -> Column:
    return f.rpad(f.col("id").cast("string"), size, "x" * min(size, KIB))


def rows(count: int, size: int, partitions: int = 1) -> DataFrame:
    """Returns rows with an id and a distinct text of `size` bytes."""
    return session().range(0, count, 1, partitions).select("id", text(size).alias("text"))


def zeros(mib: str) -> str:
    """Returns the path of a sparse file."""
    path = os.path.join(scratch.name, "zeros")
    with open(path, "wb") as file:
        file.truncate(int(mib) * MIB)
    return path


def drain(frame: DataFrame) -> None:
    frame.write.format("noop").mode("overwrite").save()


def expect(got: object, want: object) -> None:
    if got != want:
        raise ValueError(f"wrong result {got}, want {want}")


@command
def application(*settings: str) -> str:
    """Replaces the application with a new one. Settings are KEY=VALUE."""
    stop()
    conf = SparkConf().setAll([(key, value) for key, _, value in (s.partition("=") for s in settings)])
    return SparkContext(conf=conf).applicationId


@command
def stop() -> None:
    if running := SparkSession.getActiveSession() or SparkContext._active_spark_context:
        running.stop()


@command
def attempt(job: str) -> None:
    """Runs a job. If it fails, the next job gets a new application, and so no executor that is about to exit."""
    try:
        session()
        commands[job]()
    except Exception:
        stop()
        raise


@command
def pool() -> object:
    """Returns the size of the memory pool that the first executor has reported, in bytes."""
    return java_context().sc().statusStore().executorSummary("0").maxMemory()


@command
def wait_while(path: str) -> None:
    while os.path.exists(path):
        time.sleep(0.1)


@command
def sleep(seconds: str) -> None:
    """Runs a task that waits, as for a remote database."""
    java_context().parallelize([0], 1).pipe(f"sleep {seconds}").count()


@command
def hold(mib: str) -> None:
    """Runs a task that has a partition of some MiB in its heap, with little CPU time."""
    hold_file(zeros(mib))


@command
def hold_file(path: str, keep: str = "") -> None:
    """Runs a task that reads a file into its heap, and optionally keeps it there while the file `keep` exists."""
    partition = java_context().binaryRecords(path, 32 * KIB).coalesce(1).glom()
    if keep:
        wait = ["sh", "-c", 'while [ -e "$0" ]; do sleep 0.5; done', keep]
        partition.cartesian(java_context().parallelize([0], 1).pipe(wait)).count()
    else:
        expect(partition.count(), 1)


@command
def cache_off_heap(mib: str) -> None:
    """Caches some MiB in Spark's off-heap pool until the application stops."""
    blocks = java_context().binaryRecords(zeros(mib), 32 * KIB)
    cached_rdds.append(blocks.persist(SparkContext.getOrCreate()._getJavaStorageLevel(StorageLevel.OFF_HEAP)))
    blocks.count()
    java_context().sc().listenerBus().waitUntilEmpty()
    expect(java_context().sc().getRDDStorageInfo()[0].memSize() >= int(mib) * MIB, True)


@command
def hold_native(mib: str) -> None:
    """Runs a task that fills some MiB outside the heap at once, as a native library would, and never frees them."""
    call, size = "reflect('org.apache.spark.unsafe.Platform'", int(mib) * MIB
    address = f"bigint({call}, 'allocateMemory', id + {size}))"
    session().range(0, 1, 1, 1).selectExpr(f"{call}, 'setMemory', {address}, 1Y, {size}L)").collect()


@command
def hold_python(tasks: str, mib: str) -> None:
    """Runs concurrent tasks whose Python workers each fill some MiB at once, and hold them for half a minute."""
    def fill(_: int) -> int:
        data = b"x" * (int(mib) * MIB)
        time.sleep(30)
        return len(data)

    SparkContext.getOrCreate().parallelize(range(int(tasks)), int(tasks)).map(fill).collect()


# Jobs that outgrow the heap.


@command
def collect_list() -> None:
    skewed = rows(20_000, 10 * KIB, 4).repartition(4).withColumn("key", f.greatest(f.col("id") - 19_900, f.lit(0)))
    lists = skewed.groupBy("key").agg(f.collect_list("text").alias("texts"))
    sizes = lists.select(f.size("texts"), f.hash("texts")).collect()
    expect(sum(size for size, _ in sizes), 20_000)


@command
def group_by_key() -> None:
    frame = rows(20_000, 32 * KIB, 4)
    keys, values = (frame.select(column)._jdf.toJavaRDD() for column in (f.lit(0), f.col("text")))
    expect(keys.zip(values).groupByKey(1).count(), 1)


@command
def explode() -> None:
    document = session().range(0, 1, 1, 1).select(f.expr("repeat('word ', 6000000 + id)").alias("text"))
    expect(document.select(f.explode(f.split("text", " "))).count(), 6_000_001)


@command
def percentile() -> None:
    expect(session().range(0, 4_000_001, 1, 1).selectExpr("percentile(id, 0.5)").collect()[0][0], 2_000_000)


@command
def wide_rows() -> None:
    path = tempfile.mkdtemp(dir=scratch.name)
    rows(4096, 48 * KIB).write.mode("overwrite").parquet(path)
    expect(session().read.parquet(path).agg(f.sum(f.octet_length("text"))).collect()[0][0], 4096 * 48 * KIB)


@command
def json_document() -> None:
    path = os.path.join(scratch.name, "document.json")
    with open(path, "w") as file:
        json.dump({"items": ["x" * 10 * KIB] * 25_000}, file)
    document = session().read.schema("items array<string>").json(path, multiLine=True)
    expect(document.select(f.size("items")).collect()[0][0], 25_000)


@command
def python_udf() -> None:
    length = f.udf(lambda value: len(value), "long")
    expect(rows(100, 1200 * KIB).agg(f.sum(length("text"))).collect()[0][0], 100 * 1200 * KIB)


def joined_bytes(hint: str, count: int) -> None:
    ids = session().range(0, count, 1, 1)
    joined = ids.join(rows(count, 10 * KIB, 4).hint(hint), "id")
    expect(joined.agg(f.sum(f.octet_length("text"))).collect()[0][0], count * 10 * KIB)


@command
def hash_join() -> None:
    joined_bytes("shuffle_hash", 30_000)


@command
def broadcast_join() -> None:
    joined_bytes("broadcast", 30_000)


@command
def driver_collect() -> None:
    expect(len(rows(20_000, 32 * KIB, 8).collect()), 20_000)


# Ordinary jobs.


def records(count: int) -> DataFrame:
    value = f.concat(f.xxhash64("id").cast("string"), f.lit("x" * 60))
    return session().range(0, count, 1, 4).select("id", value.alias("text"))


@command
def sort() -> None:
    drain(records(800_000).orderBy("text"))


@command
def join() -> None:
    drain(records(800_000).join(records(800_000).withColumnRenamed("text", "other").hint("merge"), "id"))


@command
def cache() -> None:
    cached = records(1_200_000).cache()
    expect(cached.count(), 1_200_000)
    cached.agg(f.max("text")).collect()
    cached.unpersist(blocking=True)


@command
def parse_json() -> None:
    lines = records(300_000).select(f.to_json(f.struct("id", "text", (f.col("id") % 5000).alias("key"))).alias("line"))
    padded = f.concat("line", f.lit(" "))  # or the optimizer would remove both conversions
    parsed = lines.select(f.from_json(padded, "id long, text string, key long").alias("row"))
    drain(parsed.groupBy("row.key").agg(f.collect_set("row.text")))


@command
def stream() -> None:
    source, checkpoint = os.path.join(scratch.name, "source"), tempfile.mkdtemp(dir=scratch.name)
    session().range(0, 240_000, 1, 3).write.mode("ignore").parquet(source)
    events = session().readStream.schema("id long").option("maxFilesPerTrigger", 1).parquet(source)
    counts = events.groupBy((f.xxhash64("id") % 50_000).cast("string")).count()
    writer = counts.writeStream.outputMode("update").format("noop").option("checkpointLocation", checkpoint)
    writer.trigger(availableNow=True).start().awaitTermination()
    shutil.rmtree(checkpoint)


def run(lines: Iterable[str]) -> None:
    for number, line in enumerate(lines, 1):
        name, *arguments = line.split()
        try:
            result = commands[name](*arguments)
            print("DONE", number, "ok", "" if result is None else result, flush=True)
        except Exception as error:  # noqa: BLE001
            lines_of_error = (part.strip() for part in str(error).splitlines())
            print("DONE", number, "failed", *(p for p in lines_of_error if not p.startswith("at ")), flush=True)


if sys.argv[1:]:
    run(sys.argv[1:])
else:
    from firesteel_job import Control  # a cluster-mode driver has only this file

    run(iter(Control().next, "exit"))
stop()
