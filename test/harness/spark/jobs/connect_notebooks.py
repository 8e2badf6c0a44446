"""connect_notebooks.py URL USER...: one notebook for each user, with a cached temporary view. All run a cell at the
start, and another for each SIGUSR1. The program prints "CELLS NUMBER ok" when all have the right result."""

import signal
import sys
from concurrent.futures import ThreadPoolExecutor

signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])  # before gRPC starts its threads

from pyspark.sql.connect.session import SparkSession


def open_notebook(user: str) -> SparkSession:
    spark = SparkSession(f"{sys.argv[1]}/;user_id={user}")
    spark.range(0, 100, 1, 1).cache().createTempView("numbers")  # cached data keeps the executor
    return spark


def cell(spark: SparkSession) -> bool:
    return bool(spark.sql("select sum(id) from numbers").collect()[0][0] == 4950)


with ThreadPoolExecutor(len(sys.argv)) as pool:
    notebooks = list(pool.map(open_notebook, sys.argv[2:]))
    number = 0
    while all(pool.map(cell, notebooks)):
        print("CELLS", number, "ok")
        number += 1
        signal.sigwait([signal.SIGUSR1])
sys.exit("wrong result")
