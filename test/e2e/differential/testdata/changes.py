"""Uses tables, views and functions before and after they are changed. Usage: DIRECTORY reader|writer|both

The reader uses each object, waits until the writer has changed all of them, and then reads and writes again. With
"both", one session runs the same statements in the same order.
"""

import os
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from pyspark.sql import DataFrame, SparkSession

root = Path(sys.argv[1])
role = sys.argv[2]
spark = SparkSession.builder.config("spark.sql.shuffle.partitions", "1").getOrCreate()
spark.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic")
frames: dict[str, DataFrame] = {}
os.umask(0)

# A step is SQL in which {t} is the name of the case's object, or a function that gets this name.
Step = str | Callable[[str], object]


@dataclass
class Case:
    before: list[Step]
    change: list[Step]
    after: list[Step]


def repartition(name: str) -> None:
    spark.sql("SELECT 2 id, 'tue' day").write.mode("overwrite").format("parquet").partitionBy("day").saveAsTable(name)


def keep_frame(name: str) -> None:
    frames[name] = spark.table(name)


def read_frame(name: str) -> DataFrame:
    return frames[name].select("*")


def create_view_of_frame(name: str) -> None:
    spark.table(name).createOrReplaceTempView(f"{name}_view")


def upload(text: str) -> Step:
    def write(name: str) -> None:
        (root / name).mkdir(exist_ok=True)
        (root / name / "data.csv").write_text(text)
        refresh(name)

    return write


def add_file(number: int) -> Step:
    def write(name: str) -> None:
        (root / name).mkdir(exist_ok=True)
        (root / name / f"{number}.csv").write_text(f"{number}\n")
        refresh(name)

    return write


def stream(name: str) -> None:
    """Adds a batch to a table with a streaming query."""
    inbox = root / f"{name}-inbox"
    inbox.mkdir(exist_ok=True)
    number = len(list(inbox.iterdir()))
    (inbox / f"{number}.csv").write_text(f"{number},mon\n")
    writer = spark.readStream.schema("id INT, day STRING").csv(str(inbox)).writeStream.format("parquet")
    writer = writer.partitionBy("day").option("checkpointLocation", str(root / f"{name}-checkpoint"))
    writer.trigger(availableNow=True).toTable(name).awaitTermination()
    refresh(name)


def refresh(name: str) -> None:
    """Tells the reference's session of a change that no statement has made."""
    if role == "both" and spark.catalog.tableExists(name):
        spark.catalog.refreshTable(name)


PLAIN = "CREATE TABLE {t} USING parquet AS SELECT 1 id, 'mon' day"
PARTITIONED = "CREATE TABLE {t} USING parquet PARTITIONED BY (day) AS SELECT 1 id, 'mon' day"
READ = "SELECT * FROM {t}"
APPEND = "INSERT INTO {t} VALUES (2, 'mon')"
INSERT = "INSERT INTO {t} VALUES (3, 'wed')"
RENAME_COLUMN = ["CREATE TABLE {t}_new USING parquet AS SELECT 2 id, 'tue' weekday", "DROP TABLE {t}",
                 "ALTER TABLE {t}_new RENAME TO {t}"]

CASES = {
    "append": Case([PLAIN, READ], [APPEND], [READ]),
    "duplicates": Case([PARTITIONED, READ], [APPEND], ["INSERT OVERWRITE {t} SELECT DISTINCT * FROM {t}", READ]),
    "subquery": Case([PLAIN, READ], [APPEND], ["SELECT (SELECT max(id) FROM {t})"]),
    "hive_format": Case(["CREATE TABLE {t} STORED AS parquet AS SELECT 1 id, 'mon' day", READ], [APPEND], [READ]),
    "partitioning": Case([PLAIN, READ], [repartition], [INSERT, READ]),
    "renamed_column": Case([PLAIN, READ], [*RENAME_COLUMN], [INSERT, READ]),
    "added_column": Case([PLAIN, READ], ["ALTER TABLE {t} ADD COLUMNS (n INT)"], [READ]),
    "kept_frame": Case([PLAIN, keep_frame, read_frame], [APPEND], [read_frame]),
    "view_of_frame": Case([PARTITIONED, create_view_of_frame, "SELECT * FROM {t}_view"], [APPEND],
                          ["INSERT OVERWRITE {t} SELECT DISTINCT * FROM {t}_view", READ]),
    "own_write": Case([PLAIN, keep_frame, read_frame], [], [INSERT, read_frame]),
    "own_cache": Case([PLAIN, "CACHE TABLE {t}"], [], [READ, spark.catalog.isCached]),
    "upload": Case([upload("1\n"), "CREATE TABLE {t} (id INT) USING csv LOCATION '{root}/{t}'", READ],
                   [upload("22\n333\n")], [READ]),
    "wildcard": Case([add_file(1), "CREATE TABLE {t} (id INT) USING csv OPTIONS (path '{root}/{t}/*.csv')", READ],
                     [add_file(2)], [READ]),
    "first_batch": Case(["CREATE TABLE {t} (id INT, day STRING) USING parquet PARTITIONED BY (day)", READ],
                        [stream], [READ]),
    "next_batch": Case([stream, READ], [stream], [READ]),
    "view": Case(["CREATE VIEW {t} AS SELECT 1", READ], ["CREATE OR REPLACE VIEW {t} AS SELECT 2"], [READ]),
    "hive_function": Case(["CREATE FUNCTION {t} AS 'org.apache.hadoop.hive.ql.udf.UDFSin'", "SELECT {t}(0.0d)"],
                          ["DROP FUNCTION {t}", "CREATE FUNCTION {t} AS 'org.apache.hadoop.hive.ql.udf.UDFCos'"],
                          ["SELECT {t}(0.0d)"]),
}
if not spark.version.startswith("3."):
    CASES["function"] = Case(["CREATE FUNCTION {t}(x INT) RETURN x * 19", "SELECT {t}(1)"],
                             ["DROP FUNCTION {t}", "CREATE FUNCTION {t}(x INT) RETURN x * 20"], ["SELECT {t}(1)"])
    CASES["table_function"] = Case(["CREATE FUNCTION {t}() RETURNS TABLE RETURN SELECT 1 n", "SELECT * FROM {t}()"],
                                   ["DROP FUNCTION {t}", "CREATE FUNCTION {t}() RETURNS TABLE RETURN SELECT 2 n"],
                                   ["SELECT * FROM {t}()"])


def run(case: str, steps: list[Step]) -> object:
    """Returns the results of the steps that have one."""
    name = f"{root.name}_{case}"
    results = []
    for step in steps:
        result = spark.sql(step.format(t=name, root=root)) if isinstance(step, str) else step(name)
        if hasattr(result, "collect"):
            result = sorted(str(tuple(row)) for row in result.collect())
        if result:
            results.append(result)
    return results


def wait_for(event: str) -> None:
    while not (root / event).exists():
        time.sleep(0.1)


if role != "writer":
    for case, steps in CASES.items():
        run(case, steps.before)
    (root / "used").touch()
if role != "reader":
    wait_for("used")
    for case, steps in CASES.items():
        run(case, steps.change)
    (root / "changed").touch()
if role != "writer":
    wait_for("changed")
    for case, steps in CASES.items():
        print(f"new: {case} =", run(case, steps.after), flush=True)
spark.stop()
