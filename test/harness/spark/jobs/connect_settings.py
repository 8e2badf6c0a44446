"""connect_settings.py URL: prints how a Spark Connect server is configured, as lines "SEEN NAME: VALUE"."""

import os
import sys
import warnings

from connect_query import Settings
from pyspark.sql import DataFrame, SparkSession

SITE = [
    "spark.sql.warehouse.dir",
    "spark.eventLog.dir",
    "spark.sql.session.timeZone",
    "spark.executor.memory",
    "spark.deploy.defaultCores",
    "spark.dynamicAllocation.enabled",
]


def see(name: str, value: object) -> None:
    print(f"SEEN {name}: {value}")


def session(name: str, settings: Settings) -> SparkSession:
    """Opens a session, and prints for each of its settings whether it has caused a warning."""
    with warnings.catch_warnings(record=True) as seen:
        warnings.simplefilter("always")
        spark = SparkSession.builder.remote(sys.argv[1]).config(map=settings).create()
    for key in settings:
        see(f"{name} session warns of {key}", any(key in str(w.message) for w in seen))
    return spark


def stream(spark: SparkSession, output: str) -> None:
    def save(batch: DataFrame, _: int) -> None:
        with open(output, "w") as file:
            print(sorted(row.value for row in batch.collect()), file=file)

    source = spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 3).option("numPartitions", 1).load()
    assert source.writeStream.foreachBatch(save).trigger(once=True).start().awaitTermination(240)
    with open(output) as file:
        see("foreachBatch", file.read().strip())


def main() -> None:
    metastore: Settings = {"hive.metastore.uris": "thrift://127.0.0.1:1"}
    first = session("first", {"spark.driver.host": "192.0.2.10", **metastore})
    for key in [*SITE, "spark.hadoop.hive.metastore.uris", "spark.driver.maxResultSize", "spark.site.fromUrl"]:
        see(key, first.conf.get(key, None))
    see("local master", str(first.conf.get("spark.master")).startswith("local"))
    option = "reflect('java.lang.System', 'getProperty', 'site.option')"
    see("driver option", first.sql(f"values (1) |> select {option}").collect()[0][0])
    see("package in a task", first.sql("select reflect('Site', 'twice', id) from range(21, 22, 1, 1)").collect()[0][0])
    stream(first, os.path.abspath("batch"))

    second = session("second", {"spark.sql.session.timeZone": "UTC", **metastore})
    with warnings.catch_warnings(record=True) as seen:
        warnings.simplefilter("always")
        second.conf.set("spark.hadoop.fs.defaultFS", "nosuchfs://lake")
    see("second session warns of spark.hadoop.fs.defaultFS", len(seen) > 0)
    see("own time zone", second.conf.get("spark.sql.session.timeZone"))
    second.stop()
    first.stop()


if __name__ == "__main__":
    main()
