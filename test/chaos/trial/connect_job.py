"""connect_job.py DIR NAME KEY=VALUE...: a Spark Connect job that keeps the journal that journal.go describes."""

import socket
import sys
import time
from pathlib import Path

from pyspark.sql import SparkSession

PLACE = """SELECT concat(java_method('java.net.InetAddress', 'getLocalHost'), '/',
java_method('java.lang.ProcessHandle', 'current')) FROM range(0, 1, 1, 1)"""


def record(event: str, place: str) -> None:
    with Path(sys.argv[1], sys.argv[2]).open("a") as journal:
        journal.write(f"{event} 1 {time.time_ns() // 1_000_000} {place}\n")


def main() -> None:
    builder = SparkSession.builder
    for setting in sys.argv[3:]:
        key, _, value = setting.partition("=")
        builder = builder.config(key, value)
    spark = builder.getOrCreate()
    print("Spark", spark.version)  # waits for the server, and needs no executor
    record("start", socket.gethostname())
    while not Path(sys.argv[1], "go").exists():
        time.sleep(0.1)
    while not Path(sys.argv[1], "stop").exists():
        record("round", spark.sql(PLACE).collect()[0][0])
        time.sleep(1)
    spark.stop()
    record("done", socket.gethostname())


if __name__ == "__main__":
    main()
