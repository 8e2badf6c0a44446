"""Writes with each of Spark's writers to a shared and an unshared directory. Usage: SHARED UNSHARED WRITER...

Each write has a task on every executor. A line of the output has the number of rows that were read back, or the error.
"""

import os
import re
import sys
import time
import uuid
from collections.abc import Callable
from pathlib import Path

from pyspark.sql import DataFrame, SparkSession

shared, unshared = sys.argv[1:3]
spark = (
    SparkSession.builder.config("spark.dynamicAllocation.enabled", "false")
    .config("spark.executor.cores", "1")
    .config("spark.cores.max", "2")
    .config("spark.locality.wait", "0")
    .getOrCreate()
)
HADOOP = "org.apache.hadoop."


def rows() -> DataFrame:
    return spark.range(0, 1000, 1, 4).selectExpr("id", "id % 2 AS part")


def parquet(path: str) -> int:
    rows().write.mode("overwrite").parquet(path)
    return spark.read.parquet(path).count()


def partitions(path: str) -> int:
    rows().write.mode("overwrite").option("partitionOverwriteMode", "dynamic").partitionBy("part").csv(path)
    return spark.read.csv(path).count()


def own_committer(path: str) -> int:
    committer = HADOOP + "mapreduce.lib.output.PartialFileOutputCommitter"
    rows().write.option("spark.sql.sources.outputCommitterClass", committer).json(path)
    return spark.read.json(path).count()


def staged(path: str, committer: str) -> int:
    """Writes to the shared directory with a committer of Staging.java, which stages in path."""
    output = f"{shared}/output-{uuid.uuid4()}"
    spark.conf.set("spark.sql.sources.outputCommitterClass", committer)
    try:
        rows().write.option("stage", path).json(output)
    finally:
        spark.conf.unset("spark.sql.sources.outputCommitterClass")
    return spark.read.json(output).count()


def staged_output(path: str) -> int:
    return staged(path, "Staging$OwnOutput")


def staged_work(path: str) -> int:
    return staged(path, "Staging$WorkPath")


def scratch(path: str) -> int:
    return staged(path, "Staging$Scratch")


def staged_beside(path: str) -> int:
    spark.conf.set("spark.sql.sources.commitProtocolClass", "Staging$Beside")
    try:
        rows().write.json(path)
    finally:
        spark.conf.unset("spark.sql.sources.commitProtocolClass")
    return spark.read.json(path).count()


def delta(path: str) -> int:
    rows().write.format("delta").save(path)
    return len(spark.read.format("delta").load(path).collect())


def stream(path: str) -> int:
    source = spark.readStream.schema("id LONG").parquet(f"{shared}/parquet").repartition(4)
    query = source.writeStream.trigger(availableNow=True).start(path, checkpointLocation=path + "-checkpoint")
    query.awaitTermination()
    return spark.read.parquet(path).count()


def text_rdd(path: str) -> int:
    spark.sparkContext.range(1000, numSlices=4).saveAsTextFile(path)
    return spark.sparkContext.textFile(path).count()


def save_pairs(path: str, output_format: str) -> None:
    pairs = spark.sparkContext.range(1000, numSlices=4).keyBy(str)
    pairs.saveAsNewAPIHadoopFile(path, HADOOP + "mapreduce.lib.output." + output_format)


def pair_rdd(path: str) -> int:
    save_pairs(path, "TextOutputFormat")
    return spark.sparkContext.textFile(path).count()


def unused_path(path: str) -> int:
    """Like the formats of databases, this one ignores its path."""
    save_pairs(path, "NullOutputFormat")
    return 0


def model(path: str) -> int:
    """Each part of a model is one task, which Spark gives to a random executor."""
    from pyspark.ml.feature import StringIndexer, StringIndexerModel

    fitted = StringIndexer(inputCol="id", outputCol="index").fit(rows())
    for _ in range(20 if path.startswith(unshared) else 1):
        fitted.write().overwrite().save(path)
    return len(StringIndexerModel.load(path).labels)


def relative(path: str) -> int:
    return parquet(path if path.startswith(shared) else "out")


def disabled(path: str) -> int:
    spark.conf.set("spark.firesteel.checkSharedPaths", "false")
    rows().write.parquet(path)
    spark.conf.unset("spark.firesteel.checkSharedPaths")
    return 0


def attempt(write: Callable[[str], int], directory: str) -> str:
    try:
        return str(write(f"{directory}/{write.__name__}"))
    except Exception as error:
        found = re.search(r"Output path not shared: .*", str(error))
        if not found:
            raise
        return found[0]


hosts = rows().selectExpr("reflect('java.lang.System', 'getProperty', 'sun.java.command') AS command")
while len({re.findall(r"--hostname (\S+)", row.command)[0] for row in hosts.collect()}) < 2:
    time.sleep(0.2)
for name in sys.argv[3:]:
    print("SHARED", name, attempt(globals()[name], shared), flush=True)
    print("UNSHARED", name, attempt(globals()[name], unshared), flush=True)
if os.access(shared, os.R_OK):
    print("MARKERS", list(Path(shared).rglob(".firesteel-shared-*")))
spark.stop()
