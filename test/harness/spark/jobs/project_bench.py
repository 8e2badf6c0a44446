"""project_bench.py own|project|changes: prints the milliseconds until the result of a UDF, as "TIME NAME MS"."""

import importlib
import sys
import time
import uuid
from pathlib import Path

from pyspark.sql import SparkSession
from pyspark.sql.functions import udf


def open_project() -> SparkSession:
    session: SparkSession = importlib.import_module("firesteel").session(quiet=True)
    return session


def report(name: str, began: float, spark: SparkSession, module: str) -> None:
    imported = udf(lambda _: importlib.import_module(module).__name__)
    assert spark.range(0, 1, 1, 1).select(imported("id")).collect()[0][0] == module
    print(f"TIME {name} {(time.monotonic() - began) * 1000:.0f}", flush=True)


importlib.import_module("pyspark.sql.connect.session")  # the import is not measured
started = time.monotonic()
spark = SparkSession.builder.getOrCreate() if sys.argv[1] == "own" else open_project()
spark.range(0, 1, 1, 1).collect()
report(sys.argv[1], time.monotonic(), spark, "json")
print(f"TIME {sys.argv[1]}_session {(time.monotonic() - started) * 1000:.0f}")
if sys.argv[1] == "changes":
    edited = f"edit_{uuid.uuid4().hex}"
    Path(edited + ".py").touch()
    report("edit", time.monotonic(), open_project(), edited)
    with open("requirements.txt", "a") as requirements:
        print(sys.argv[2], file=requirements)
    report("package", time.monotonic(), open_project(), sys.argv[2])
spark.stop()
