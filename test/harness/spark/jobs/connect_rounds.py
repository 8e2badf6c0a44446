"""connect_rounds.py: a Spark Connect query every few seconds, with a new session after each error."""

import itertools
import time

from connect_query import SMALL
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession


def query(spark: SparkSession, rows: int) -> bool:
    """Reports whether a sum has the right value."""
    return bool(spark.range(0, rows, 1, 2).groupBy().sum().collect()[0][0] == rows * (rows - 1) // 2)


def main() -> None:
    session = None
    for number in itertools.count(1):
        try:
            session = session or SparkSession.builder.config(map=SMALL).create()
            print("ROUND", number, "ok" if query(session, 100 + number) else "wrong", flush=True)
        except PySparkException as error:  # a session is lost with its server's worker
            print("ROUND", number, "failed", repr(error), flush=True)
            session = None
        time.sleep(3)


if __name__ == "__main__":
    main()
