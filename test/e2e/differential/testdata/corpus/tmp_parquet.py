"""Writes to /tmp, and reads the files back with a schema, which hides missing files."""
# hosts: one
# may-fail: client

from pyspark.sql import SparkSession

spark = SparkSession.builder.appName("tmp_parquet").getOrCreate()
spark.range(10).write.mode("overwrite").parquet("/tmp/firesteel-corpus/numbers")
print(spark.read.schema("id long").parquet("/tmp/firesteel-corpus/numbers").count())
spark.stop()
