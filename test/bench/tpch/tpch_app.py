"""tpch_app.py DATA OUTPUT ROUNDS QUERY...: runs the queries in rounds, and writes a Result of result.go."""

import json
import os
import re
import sys
import time
from pathlib import Path
from typing import Any

from pyspark.sql import SparkSession

NANOSECONDS = 10**9


def read(pid: int, name: str) -> str:
    try:
        return Path(f"/proc/{pid}/{name}").read_text(errors="replace")
    except OSError:  # the process has exited, or belongs to another account
        return ""


def cpu(pid: int) -> int:
    ticks = read(pid, "stat").rpartition(")")[2].split()[11:13]
    return sum(map(int, ticks)) * NANOSECONDS // os.sysconf("SC_CLK_TCK")


def describe(pid: int) -> dict[str, Any]:
    huge = re.search(r"AnonHugePages: +(\d+)", read(pid, "smaps_rollup"))
    mapped = re.findall(r"\S+\.jsa$", read(pid, "maps"), re.MULTILINE)
    return {
        "command": read(pid, "cmdline").replace("\0", " "),
        "archive": any("/lib/server/" not in path for path in mapped),  # the JDK has its own there
        "hugePagesMiB": int(huge[1]) // 1024 if huge else 0,
        "cpu": cpu(pid),
    }


def executors(driver_port: str) -> list[int]:
    """Finds executors by their driver's URL, since two clusters on one host can assign the same application ID."""
    pids = [int(name) for name in os.listdir("/proc") if name.isdigit()]
    return [pid for pid in pids if f":{driver_port}\0--executor-id\0" in read(pid, "cmdline")]


def run_query(spark: SparkSession, data: Path, driver_port: str, number: int) -> dict[str, Any]:
    text = (data / f"q{number}.sql").read_text()
    driver = os.getppid()
    before = {pid: cpu(pid) for pid in [driver, *executors(driver_port)]}
    began = time.monotonic_ns()
    frame = spark.sql(text)
    rows = frame.collect()
    wall = time.monotonic_ns() - began
    driver_cpu = cpu(driver) - before[driver]
    plan = frame._jdf.queryExecution().executedPlan().toString()
    return {
        "number": number,
        "wall": wall,
        "driverCPU": driver_cpu,
        "executorCPU": sum(cpu(pid) - before.get(pid, 0) for pid in executors(driver_port)),
        "comet": re.search(r"\bComet(HashAggregate|Filter|Project)\b", plan) is not None,
        "rows": [[str(value) for value in row] for row in rows],
    }


def main(data: Path, output: Path, rounds: int, queries: list[int]) -> None:
    spark = SparkSession.builder.appName("tpch").getOrCreate()
    for table in sorted(data.glob("*.parquet")):
        spark.read.parquet(table.as_uri()).createOrReplaceTempView(table.stem)
    driver_port = str(spark.conf.get("spark.driver.port"))
    result = {
        "appID": spark.sparkContext.applicationId,
        "ready": time.time_ns(),
        "rounds": [[run_query(spark, data, driver_port, number) for number in queries] for _ in range(rounds)],
        "driver": describe(os.getppid()),
        "executors": [describe(pid) for pid in executors(driver_port)],
    }
    output.write_text(json.dumps(result))
    spark.stop()


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]), int(sys.argv[3]), [int(number) for number in sys.argv[4:]])
