"""Runs a query, waits until the file in its argument exists, and then exhausts the heap of an executor."""

import os
import sys
import time

from pyspark.sql import SparkSession

spark = SparkSession.builder.getOrCreate()
spark.range(1, numPartitions=1).collect()
print("APPLICATION", spark.conf.get("spark.app.id"), flush=True)
while not os.path.exists(sys.argv[1]):
    time.sleep(0.2)
spark.range(1, numPartitions=1).selectExpr("hash(array_repeat(id, 1500000000))").collect()
