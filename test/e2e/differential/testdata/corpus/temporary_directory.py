"""A round trip through tempfile's directory, as in the examples of PySpark's API reference."""
# modes: client cluster
# hosts: one
# may-fail: client

import tempfile

from pyspark.sql import SparkSession

spark = SparkSession.builder.appName("temporary_directory").getOrCreate()
with tempfile.TemporaryDirectory() as directory:
    spark.range(5).write.json(directory + "/numbers")
    print(spark.read.schema("id long").json(directory + "/numbers").count())
spark.stop()
