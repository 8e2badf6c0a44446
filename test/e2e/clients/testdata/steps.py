"""Prints numbered steps until a file exists. Usage: KIND STOP_FILE"""

import itertools
import os
import sys
import time
from collections.abc import Iterator
from typing import Any


def count() -> Iterator[int]:
    for step in itertools.count(1):
        time.sleep(0.5)
        yield step


def increment(spark: Any) -> Iterator[int]:
    """Counts in the session, so a statement that is repeated or lost changes the numbers."""
    spark.sql("DECLARE step = 0")
    slow_one = "length(reflect('java.lang.Thread', 'sleep', 3000L)) - 3"  # the call returns 'null'
    while True:
        spark.sql(f"SET VAR step = (SELECT step + {slow_one} FROM VALUES 0)")
        yield spark.sql("SELECT step FROM VALUES 0").first()[0]


def fetch(spark: Any) -> Iterator[int]:
    """Reads 60 MB so slowly that the transfer is nearly always in progress."""
    for step in itertools.count(1):
        result = spark.range(600, numPartitions=1).selectExpr("id", "repeat(lpad(id, 10, '0'), 10000) AS text")
        ids = []
        for row in result.toLocalIterator():
            assert row.text == f"{row.id:010}" * 10000
            ids.append(row.id)
            time.sleep(0.01)
        assert ids == list(range(600)), ids
        yield step


def jobs(spark: Any) -> Iterator[int]:
    for step in itertools.count(1):
        time.sleep(3)
        yield spark.sparkContext.parallelize([1] * step, 1).sum()


def steps_of(kind: str) -> Iterator[int]:
    if kind == "count":
        return count()
    if kind.startswith("notebook-"):
        spark = __import__("firesteel").session()
    else:
        from pyspark.sql import SparkSession

        spark = SparkSession.builder.getOrCreate()
    return {"increment": increment, "fetch": fetch, "jobs": jobs}[kind.removeprefix("notebook-")](spark)


for number in steps_of(sys.argv[1]):
    print("STEP", number, flush=True)
    if os.path.exists(sys.argv[2]):
        print("LAST", number, flush=True)
        break
