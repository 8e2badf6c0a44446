"""Saves files under a relative path, and a table in the default warehouse."""
# hosts: one
# may-fail: client

from pyspark.sql import SparkSession

spark = SparkSession.builder.appName("relative_paths").getOrCreate()
spark.range(6).write.mode("overwrite").parquet("output/numbers")
spark.read.schema("id long").parquet("output/numbers").write.saveAsTable("numbers")
spark.sql("INSERT INTO numbers VALUES (100)")
spark.sql("SELECT count(*), sum(id) FROM numbers").show()
spark.stop()
