"""A small PySpark application: one Python stage and one SQL shuffle."""

from pyspark.sql import SparkSession
from pyspark.sql import functions as f

spark = SparkSession.builder.getOrCreate()
assert spark.sparkContext.parallelize(range(1000), 2).map(lambda i: i * i).sum() == 332833500
digits = spark.range(10000).withColumn("digit", f.substring(f.col("id").cast("string"), -1, 1))
assert len(digits.groupBy("digit").agg(f.avg("id"), f.min("id")).collect()) == 10
spark.stop()
