"""A child process computes a date and overwrites one partition. Its own setting overrides the submission's."""
# modes: job
# conf: spark.sql.session.timeZone=Asia/Tokyo spark.sql.sources.partitionOverwriteMode=dynamic spark.shop.mode=submitted
# setup: mkdir lib; echo 'def fee(n): return n + 3' >lib/fees.py
# submit: --py-files lib/fees.py
# args: "$OUT"

import subprocess
import sys

CHILD = """
import sys
import fees
from pyspark.sql import SparkSession
from pyspark.sql.functions import expr, udf

spark = SparkSession.builder.config("spark.shop.mode", "own").getOrCreate()
columns = expr("string(to_date(timestamp_seconds(72000)))"), udf(fees.fee, "long")("id")
result = tuple(spark.range(0, 1, 1, 1).select(*columns).first())
for day in 1, 2:
    spark.range(0, 1, 1, 1).withColumn("day", expr(str(day))).write.partitionBy("day").csv(sys.argv[1], "overwrite")
print("RESULT", result, spark.conf.get("spark.shop.mode"))
"""

subprocess.run([sys.executable, "-c", CHILD, sys.argv[1]], check=True)
