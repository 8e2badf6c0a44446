"""connect_user.py STEP...: what a user does through the Spark Connect gateway in SPARK_REMOTE.

Each step checks its results and prints "DONE STEP". Files are in the working directory.
"""

import os
import sys
import time
import warnings
from collections.abc import Callable
from pathlib import Path
from typing import Any

from connect_query import ROWS, SMALL, Settings, stream
from pyspark.errors import AnalysisException, PySparkException
from pyspark.sql import SparkSession
from pyspark.sql import functions as F

URL = os.environ["SPARK_REMOTE"]


def fails(action: Callable[[], object], text: str) -> None:
    """Checks that an action fails with a text, and without the client's minutes of retries."""
    began = time.monotonic()
    try:
        action()
    except PySparkException as error:
        print("ERROR", error)
        assert text in str(error) and "RpcError" not in str(error), error
        assert time.monotonic() - began < 120
    else:
        raise AssertionError(f"no error with {text!r}")


def errors() -> None:
    def query(parameters: str, settings: Settings) -> Callable[[], object]:
        return lambda: SparkSession.builder.remote(URL + parameters).config(map=settings).create().range(1).count()

    token = os.environ["SPARK_CONNECT_AUTHENTICATE_TOKEN"]
    fails(query(";token=" + token[:-4] + "aaaa", {}), "authentication failed")
    fails(query(";server=big", {"spark.driver.memory": "900g"}), "cannot start a Spark Connect server")
    fails(query(";server=a%20b", {}), "invalid server name")
    fails(query(";user_agent=spark%2F9.9.0", {}), "pip install 'pyspark-client==4.")
    del os.environ["SPARK_CONNECT_AUTHENTICATE_TOKEN"]
    fails(lambda: SparkSession.builder.remote(URL.split("/;")[0]).create().range(1).count(), "requires a token")


def features() -> None:
    with warnings.catch_warnings(record=True) as seen:
        warnings.simplefilter("always")
        spark = SparkSession.builder.config(map=SMALL).config("spark.sql.shuffle.partitions", "2").getOrCreate()
        texts = [str(w.message) for w in seen if "docs/user-guide/storage.md" not in str(w.message)]
        assert not [text for text in texts if "spark." in text], texts
        SparkSession.builder.config("spark.executor.memory", "3g").getOrCreate()
        assert any("Settings not applied: spark.executor.memory" in str(w.message) for w in seen)
    assert spark.conf.get("spark.executor.memory") == "512m"
    assert spark.conf.get("spark.sql.shuffle.partitions") == "2"

    frame = spark.createDataFrame([(1, "a"), (2, "b"), (3, "a")], "n long, key string")
    sums: Any = frame.groupBy("key").sum("n").orderBy("key").toPandas()
    assert sums["sum(n)"].tolist() == [4, 2]
    frame.write.saveAsTable("private")
    try:
        spark.sql("select missing")
    except AnalysisException as error:
        assert "UNRESOLVED_COLUMN" in str(error)
    else:
        raise AssertionError("no AnalysisException")

    Path("helper.py").write_text(f"OFFSET = 40\n# {os.urandom(200_000).hex()}\n")  # several chunks
    spark.addArtifacts("helper.py", pyfile=True)
    shifted = F.udf(lambda n: n + __import__("helper").OFFSET, "long")
    doubled = F.pandas_udf(lambda n: 2 * n, "long")  # type: ignore[call-overload]  # its stub lacks this form
    assert tuple(spark.range(2, 3, 1, 1).select(shifted("id"), doubled("id")).collect()[0]) == (42, 4)

    source = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 5).option("numPartitions", 1).load()
    assert source.writeStream.format("memory").queryName("ticks").trigger(once=True).start().awaitTermination(240)
    assert sorted(row.value for row in spark.table("ticks").collect()) == list(range(5))


def failover() -> None:
    assert stream(SparkSession.builder.getOrCreate(), os.path.abspath("killed")) == list(range(ROWS))


def lost() -> None:
    while not os.path.exists("next"):  # the query would block the only core
        time.sleep(0.05)
    spark = SparkSession.builder.getOrCreate()
    try:
        stream(spark, os.path.abspath("never"))
    except PySparkException as error:
        print("ERROR", error)
        assert "Spark Connect session lost" in str(error) and "driver-" in str(error), error
    assert spark.is_stopped  # type: ignore[attr-defined]  # only a Connect session has it


def impersonate() -> None:
    """Claims to be ana, who has the table "private"."""
    idle = {**SMALL, "spark.dynamicAllocation.initialExecutors": "0"}
    spark = SparkSession.builder.remote(URL + ";user_id=ana").config(map=idle).create()
    assert not spark.catalog.tableExists("private")
    spark.stop()


if __name__ == "__main__":
    for step in sys.argv[1:]:
        {f.__name__: f for f in (errors, features, failover, lost, impersonate)}[step]()
        print("DONE", step)
