"""Reads the project of left_behind_test.go with a local Spark. Its argument is "classic" or "connect"."""

import glob
import os
import socket
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

from pyspark.sql import SparkSession
from pyspark.sql.functions import udf


def start_server() -> str:
    """Starts a Spark Connect server that ends with this process, and returns its URL."""
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    command = [f"{os.environ['SPARK_HOME']}/bin/spark-submit", "--master", "local[1]"]
    for setting in ("ui.enabled=false", "connect.grpc.binding.address=127.0.0.1", f"connect.grpc.binding.port={port}"):
        command += ["--conf", f"spark.{setting}"]
    command += ["--class", "org.apache.spark.sql.connect.service.SparkConnectServer", "spark-internal"]
    subprocess.Popen(["sh", "-c", '"$@" & read -r _; kill $!', "sh", *command], stdin=os.pipe()[0])
    return f"sc://127.0.0.1:{port}"


is_classic = sys.argv[1] == "classic"
if is_classic:
    spark = SparkSession.builder.master("local[1]").config("spark.ui.enabled", "false").getOrCreate()
else:
    spark = SparkSession.builder.remote(start_server()).getOrCreate()
project = os.environ["FIRESTEEL_PROJECT"]


def expect_refusal(name: str, read: Callable[[], object]) -> None:
    try:
        result = read()
    except Exception as error:  # noqa: BLE001 - the class differs between clients
        assert f"File not sent with the project: {name} " in str(error), error
    else:
        raise AssertionError(f"a read without {name} has returned {result}")


def read_days(_: int) -> str:
    return "".join(Path(path).read_text() for path in glob.glob(f"{project}/days/*.csv"))


for path in ("days", "days/", "days/*.csv", "d{ays,x}/[0-9].csv", f"file://{project}/days/?.csv"):
    expect_refusal("days/2.csv", lambda path=path: spark.read.csv(path))  # type: ignore[misc]
expect_refusal("days/2.csv", lambda: spark.read.text(["data/c.json", "days"]))
expect_refusal("days/2.csv", lambda: spark.read.format("csv").option("path", "days").load())
expect_refusal("days/2.csv", lambda: spark.read.parquet("data/c.json", "days"))
expect_refusal("days/2.csv", lambda: spark.read.text(".", recursiveFileLookup=True, pathGlobFilter="[12].csv"))
expect_refusal("days/2.csv", lambda: spark.readStream.text("days"))
expect_refusal("days/2.csv", lambda: spark.sql("SELECT * FROM csv.`days/*`"))
expect_refusal("days/2.csv", lambda: spark.sql("CREATE TEMP VIEW v USING csv OPTIONS (path 'days')"))
expect_refusal("days/2.csv", lambda: spark.range(1).select(udf(read_days)("id")).collect())
if is_classic:
    expect_refusal("days/2.csv", lambda: spark.sparkContext.textFile("data/c.json,days/*"))

assert spark.read.text("days/1.csv").count() == 1
assert spark.read.text("data/*.json").count() == 1
assert spark.read.option("pathGlobFilter", "*.json").text("data").count() == 1
spark.range(3).write.mode("overwrite").parquet("out")  # the laptop has CSV files in partitions there
assert spark.read.parquet("out").count() == 3
assert len(glob.glob("out/**/part-*", recursive=True)) == 1
spark.stop()
print("all reads are as expected")
