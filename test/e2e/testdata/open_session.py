"""A notebook that makes mistakes. Its session must remain usable, and count as open until its process exits."""

import concurrent.futures
import os
import subprocess
import sys
import time
from typing import Any

import firesteel
import helpers  # type: ignore[import-not-found]  # the server lacks it
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession

ZONE = "spark.sql.session.timeZone"
FIXED = {"spark.sql.globalTempDatabase": "first", "spark.hadoop.shop.region": "first"}


def is_in_use() -> bool:
    """Asks the server as the masters do, in a session that does not count."""
    control = SparkSession.builder.remote(os.environ["SPARK_REMOTE"] + ";server=default;user_id=(firesteel)").create()
    try:
        return control.conf.get("spark.firesteel.service.inUse") == "true"
    finally:
        control.stop()


def rejection(**options: Any) -> str:
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        return repr(pool.submit(firesteel.session, **options).exception())


def notebook() -> None:
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        spark = pool.submit(firesteel.session, conf={**FIXED, ZONE: "UTC"}).result()
    for key in FIXED:
        assert f"cannot change {key}" in (got := rejection(conf={key: "second"})), got
    assert "team catalog not selected" in (got := rejection(conf={"spark.firesteel.catalog": "sales"})), got
    assert "cannot change spark.jars" in (got := rejection(conf={"spark.jars": "added.jar"})), got
    assert firesteel.session(conf={**FIXED, ZONE: "Asia/Tokyo"}) is spark
    assert spark.sql("SELECT current_timezone()").collect()[0][0] == "Asia/Tokyo"

    spark.range(3).createGlobalTempView("numbers")
    sibling = spark.newSession()
    assert sibling.table("first.numbers").count() == 3
    assert sibling.conf.get("spark.hadoop.shop.region") == "first"
    sibling.stop()

    stream = spark.readStream.format("rate").load().writeStream.foreachBatch(helpers.save)
    for attempts_left in reversed(range(5)):  # Spark gives its Python process only 10 s to start
        try:
            stream.start()
        except PySparkException as error:
            if "ModuleNotFoundError" in str(error):
                break
            assert attempts_left, error
    for _ in range(20):  # nothing tells when that process has exited, so this looks for a while
        assert is_in_use(), "the session counts as closed after the error of foreachBatch"
        time.sleep(0.5)


if sys.argv[1:]:
    notebook()
else:
    subprocess.run([sys.executable, __file__, "notebook"], check=True)
    while is_in_use():
        time.sleep(0.2)
    own = SparkSession.builder.getOrCreate()
    assert "another server" in (got := rejection(server="other")), got
    assert firesteel.session() is own
    own.stop()
    print("PASSED")
