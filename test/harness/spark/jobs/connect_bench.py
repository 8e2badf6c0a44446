"""connect_bench.py MEASUREMENT ARGUMENT...: prints "TIME SUBJECT MILLISECONDS" for each sample."""

import sys
import time

from pyspark.sql import functions as F
from pyspark.sql.connect.session import SparkSession


def report(subject: str, began: float) -> None:
    print("TIME", subject, f"{(time.perf_counter() - began) * 1000:.3f}")


def first(url: str) -> None:
    """A new session and its first result, with the query of first_result.py."""
    began = time.perf_counter()
    spark = SparkSession(url)
    assert spark.range(0, 1000, 1, 2).selectExpr("sum(id * 3)").collect()[0][0] == 1498500
    report("first", began)
    spark.stop()


def short(warm_up: str, queries: str, *subjects: str) -> None:
    """Queries on each connection (SUBJECT=URL), in alternating order, after some that are not measured."""
    sessions = [(subject, SparkSession(url)) for subject, url in (s.split("=", 1) for s in subjects)]
    for i in range(int(warm_up) + int(queries)):
        sessions.reverse()
        for subject, spark in sessions:
            began = time.perf_counter()
            assert spark.sql(f"values ({i})").collect()[0][0] == i
            if i >= int(warm_up):
                report(subject, began)


def large(url: str) -> None:
    """900 MB of results, in 36 partitions."""
    spark = SparkSession(url)
    began = time.perf_counter()
    rows = spark.range(0, 9000, 1, 36).select(F.repeat(F.lit("x"), 100_000)).toLocalIterator()
    assert sum(len(row[0]) for row in rows) == 900_000_000
    report("large", began)


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
    print("RESULT ok")
