"""Checks what the sessions of one user get from their servers. Usage: cache|settings|remedies"""

import concurrent.futures
import json
import os
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from pyspark.errors import PySparkException
from pyspark.sql import SparkSession
from pyspark.sql.functions import udf

URL = os.environ["SPARK_REMOTE"]
TARGET = "spark.executorEnv.TARGET"
# Leaves blocks on an executor. Its argument is how it ends. It skips Python's finalization, in which PySpark hangs if a
# checkpoint still exists.
HOLDER = """import atexit, os, sys
from pyspark.sql import SparkSession
atexit.register(os._exit, 0)
spark = SparkSession.builder.getOrCreate()
assert spark.range(10, numPartitions=1).cache().count() == 10
kept = spark.range(10, numPartitions=1).localCheckpoint()
print(flush=True)
input()
if sys.argv[1] == "stop":
    spark.stop()
"""


def clusterctl(*arguments: str) -> Any:
    return json.loads(subprocess.check_output(["clusterctl", "-o", "json", *arguments]))


def servers() -> list[Any]:
    return [s for s in clusterctl("connect", "list")["servers"] if s["service"].get("requestedName")]


def cached_blocks(spark: SparkSession) -> int:
    """Returns the number of blocks of RDDs on the server's executors, according to its web UI."""
    application = spark.conf.get("spark.app.id")
    leader = URL.removeprefix("sc://").partition(":")[0]
    url = f"http://{leader}:8080/proxy/{application}/api/v1/applications/{application}/storage/rdd"
    token = os.environ["SPARK_CONNECT_AUTHENTICATE_TOKEN"]
    rdds = json.loads(subprocess.check_output(["curl", "-fsSL", "--oauth2-bearer", token, url]))
    return sum(rdd["numCachedPartitions"] for rdd in rdds)


def await_blocks(spark: SparkSession, want: int) -> None:
    deadline = time.monotonic() + 60
    while (got := cached_blocks(spark)) != want:
        assert time.monotonic() < deadline, f"the executors have {got} blocks, want {want}"
        time.sleep(0.2)


def cache() -> None:
    """The blocks of a session are freed at its end, and those of another stay."""
    spark = SparkSession.builder.remote(URL).create()
    own = spark.range(10, numPartitions=1).cache()
    own.count()
    with open("holder.py", "w") as file:
        file.write(HOLDER)
    tells_of_exit = not spark.version.startswith("4.0.")
    for end in ("stop", "exit") if tells_of_exit else ("stop",):
        before = cached_blocks(spark)
        holder = subprocess.Popen([sys.executable, "holder.py", end], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert holder.stdout is not None and holder.stdout.readline()
        await_blocks(spark, before + 2)
        holder.communicate(b"\n")
        await_blocks(spark, before)
    assert own.storageLevel.useMemory
    spark.stop()


def session(target: str | None, url: str = URL) -> SparkSession:
    return SparkSession.builder.remote(url).config(map={TARGET: target} if target else {}).create()


def target_of(spark: SparkSession) -> object:
    read = udf(lambda: os.environ.get("TARGET"), useArrow=False)
    return spark.range(1, numPartitions=1).select(read()).collect()[0][0]


def run(target: str | None, url: str = URL) -> object:
    spark = session(target, url)
    try:
        return target_of(spark)
    finally:
        spark.stop()


def settings() -> None:
    for target in ("test", "prod", None):
        assert run(target) == target
        assert len(servers()) == 1, "the unused server was not replaced"

    first = session("test")
    first.sql("CREATE TABLE shared AS SELECT 7")
    second = session("prod")
    assert (target_of(first), target_of(second)) == ("test", "prod")
    assert second.table("shared").collect()[0][0] == 7
    assert run(None, URL + ";server=default") == "test"
    try:
        SparkSession.builder.config(TARGET, "other").getOrCreate()
    except PySparkException as error:
        assert f"Settings not applied: {TARGET}" in str(error), error
    else:
        raise AssertionError("an open session has ignored a changed setting")
    first.stop()
    second.stop()

    for directory in ("first", "second"):
        path = Path(os.environ["DIR"], directory, "rates.txt")
        path.parent.mkdir()
        path.write_text(directory)
        spark = session(None)
        spark.sql(f"ADD FILE '{path}'")
        spark.stop()

    targets = ["test", "other", "prod", "other"]
    with concurrent.futures.ThreadPoolExecutor(len(targets)) as pool:
        assert list(pool.map(run, targets)) == targets


def remedies() -> None:
    """A default server has a directory for checkpoints, and its error for a barrier stage leads to one that works."""
    spark = session(None)
    keys = spark.range(5, numPartitions=1).selectExpr("uuid()").checkpoint()
    assert keys.collect() == keys.collect()
    assert "driver-" in checkpoints()

    def train(spark: SparkSession) -> int:
        return spark.range(4, numPartitions=2).mapInArrow(lambda batches: batches, "id long", barrier=True).count()

    try:
        train(spark)
    except PySparkException as error:
        assert "spark.dynamicAllocation.enabled=false and a spark.cores.max" in str(error), error
    else:
        raise AssertionError("a barrier stage has run under dynamic allocation")
    spark.stop()
    fixed: dict[str, Any] = {"spark.dynamicAllocation.enabled": "false", "spark.cores.max": "2"}
    assert train(SparkSession.builder.remote(URL).config(map=fixed).create()) == 4
    assert "driver-" not in checkpoints(), "the replaced server has left its checkpoints"


def checkpoints() -> str:
    listing = ["clusterctl", "storage", "list", "storage:~/default/.firesteel-checkpoints"]
    return subprocess.check_output(listing, text=True)


{"cache": cache, "settings": settings, "remedies": remedies}[sys.argv[1]]()
