"""connect_idle.py SECONDS: leaves a streaming query alone for some time, in the session of SPARK_REMOTE."""

import sys
import time

from pyspark.sql import SparkSession

spark = SparkSession.builder.getOrCreate()
print("COUNT", spark.range(10).count())
query = spark.readStream.format("rate").load().writeStream.format("noop").trigger(processingTime="1 hour").start()
time.sleep(float(sys.argv[1]))  # no request reaches the server
assert query.isActive
query.stop()
spark.stop()
