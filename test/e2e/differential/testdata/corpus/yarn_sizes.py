"""Sizes from a YARN cluster with larger hosts, which standalone mode ignores."""
# modes: client cluster
# conf: spark.executor.memoryOverhead=24g spark.driver.memoryOverhead=16g spark.executor.pyspark.memory=12g
# submit: --num-executors 2

from pyspark import SparkContext

with SparkContext(appName="yarn_sizes") as sc:
    print(sc.range(100).sum())
