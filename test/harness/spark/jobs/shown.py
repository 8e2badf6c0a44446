"""A job, a cached RDD and an SQL query; then `SHOWN URL` with the address of the driver's pages, until it is told "go"."""
from pyspark.sql import SparkSession

from firesteel_job import Control, result, say

control = Control()
spark = SparkSession.builder.getOrCreate()
sc = spark.sparkContext
cached = sc.parallelize(range(100), 2).cache()
total = cached.sum()
rows = spark.range(100).selectExpr("id % 5 as k").groupBy("k").count().collect()
say("SHOWN", sc.uiWebUrl)
control.wait("go")
result(total == 4950 and len(rows) == 5, f"spark={spark.version}")
spark.stop()
