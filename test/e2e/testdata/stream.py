"""Copies a table with a stream, and adds a second row when the file "continue" exists."""

import os
import time

from pyspark.sql import SparkSession

spark = SparkSession.builder.getOrCreate()
spark.range(1, 2).write.saveAsTable("sales")
writer = spark.readStream.table("sales").writeStream.queryName("copy").trigger(processingTime="1 second")
query = writer.option("checkpointLocation", "s3://lake/checkpoints/copy").toTable("copies")
query.processAllAvailable()
print("STREAMING")
while not os.path.exists("continue"):
    time.sleep(0.2)
spark.range(2, 3).write.mode("append").saveAsTable("sales")
while spark.table("copies").count() < 2:
    query.processAllAvailable()
query.stop()
print("COPIED", sorted(row.id for row in spark.table("copies").collect()))
