"""A program that keeps running while others come and go, and those others.

Usage: DIRECTORY resident NAME | DIRECTORY visitor end|fail|kill

A resident caches data that it cannot compute again, and reports its state after each event. A visitor reads the same
plans, drops its own cache, and then ends in some way. They synchronize through empty files in the directory.
"""

import os
import sys
import threading
import time
import uuid
from pathlib import Path

from pyspark.sql import DataFrame, SparkSession
from pyspark.sql.functions import current_timestamp, udf

EVENTS = ("start", "end", "fail", "kill")

root, role, name = Path(sys.argv[1]), sys.argv[2], sys.argv[3]
spark = SparkSession.builder.config("spark.sql.shuffle.partitions", "1").getOrCreate()
os.umask(0)


def wait_for(path: Path) -> None:
    while not path.exists():
        time.sleep(0.1)


def values(frame: DataFrame) -> list[str]:
    return sorted(str(row[0]) for row in frame.collect())


def report(kind: str, value: object) -> None:
    print(f"observed by {name}: {kind} = {value}", flush=True)


def read(directory: str) -> DataFrame:
    return spark.read.schema("value STRING").csv(str(root / directory))


def add_input(directory: str, value: str) -> None:
    (root / directory).mkdir(exist_ok=True)
    (root / directory / f"{value}.csv").write_text(value + "\n")


def begin_long_cached_query() -> threading.Thread:
    """Returns when a cached aggregation is running. It completes after the first visitor has started."""
    began, released = str(root / f"{name}-query"), str(root / "after-start")

    def held(n: int) -> str:
        Path(began).touch()
        while not os.path.exists(released):
            time.sleep(0.1)
        return str(n)

    groups = spark.range(3, numPartitions=1).groupBy(udf(held)("id")).count().cache()
    thread = threading.Thread(target=lambda: report("its long query", groups.count()))
    thread.start()
    wait_for(Path(began))
    return thread


def resident() -> None:
    add_input("common", "first")
    add_input(name, "old")
    merged = read(name).union(spark.sql("VALUES 'added'")).coalesce(1).cache()
    new_key = udf(lambda _: str(uuid.uuid4()))
    drawn = {"keys": spark.range(3, numPartitions=1).select(new_key("id")).cache(),
             "time": spark.range(1, numPartitions=1).select(current_timestamp()).cache()}
    first = {kind: values(frame) for kind, frame in drawn.items()}
    common = read("common").cache()
    report("its input", values(merged) + values(common))
    spark.range(2, numPartitions=1).createTempView("own")
    spark.conf.set("spark.shop.mode", "resident")
    query = begin_long_cached_query()
    (root / f"{name}-ready").touch()

    for event in EVENTS:
        wait_for(root / f"after-{event}")
        query.join()
        for kind, frame in drawn.items():
            report(f"same {kind} after {event}", values(frame) == first[kind])
        report(f"cached input after {event}", (values(common), common.storageLevel.useMemory))
        report(f"view and setting after {event}", (values(spark.table("own")), spark.conf.get("spark.shop.mode")))
        report(f"input that a visitor has cached, after {event}", values(read("changing")))
        (root / f"{name}-{event}").touch()

    merged.write.mode("overwrite").csv(str(root / name))
    report("its overwritten input", sorted(row for f in (root / name).glob("*.csv") for row in f.read_text().split()))


def visitor() -> None:
    add_input("common", name)
    add_input("changing", name)
    spark.conf.set("spark.shop.mode", name)
    spark.range(5).createTempView("own")
    common = read("common").cache()
    report("input that a resident has cached", values(common))
    common.unpersist()
    spark.catalog.clearCache()
    report("its cached input", values(read("changing").cache()))
    add_input("changing", f"{name}-later")
    (root / f"{name}-running").touch()
    wait_for(root / f"{name}-leaves")
    if name == "fail":
        sys.exit(1)


if role == "resident":
    resident()
else:
    visitor()
spark.stop()
