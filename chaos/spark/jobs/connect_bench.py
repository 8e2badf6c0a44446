"""connect_bench.py MEASUREMENT URL...: prints "TIME SUBJECT MILLISECONDS" for each sample."""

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


def short(gateway: str, direct: str) -> None:
    """50 queries on each connection, in alternating order, after 10 that are not measured."""
    sessions = [("gateway", SparkSession(gateway)), ("direct", SparkSession(direct))]
    for i in range(60):
        sessions.reverse()
        for subject, spark in sessions:
            began = time.perf_counter()
            assert spark.sql(f"values ({i})").collect()[0][0] == i
            if i >= 10:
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
