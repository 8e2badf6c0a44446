"""Stops its context, and starts another with other settings."""
# modes: client cluster

from pyspark import SparkConf, SparkContext

for memory in ("600m", "700m"):
    conf = SparkConf().set("spark.executor.memory", memory).set("spark.cores.max", "1")
    with SparkContext(appName="two_contexts", conf=conf) as sc:
        print(sc.getConf().get("spark.executor.memory"), sc.range(10).sum())
