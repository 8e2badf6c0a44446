"""A classic application with one small query, for comparison with a Spark Connect session."""

from pyspark.sql import SparkSession

spark = SparkSession.builder.getOrCreate()
total = spark.range(0, 1000, 1, 2).selectExpr("sum(id * 3)").collect()[0][0]
print("RESULT", "ok" if total == 1498500 else "wrong")
spark.stop()
