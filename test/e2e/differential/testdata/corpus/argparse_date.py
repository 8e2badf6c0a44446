"""A daily job whose first argument is an option, and which writes a partitioned report."""
# args: --date 2026-12-28 --output "$OUT" --label 'two words' --label '' --label '$HOME;"x"'
# may-fail: client

import argparse

from pyspark.sql import SparkSession
from pyspark.sql import functions as F

parser = argparse.ArgumentParser()
parser.add_argument("--date", required=True)
parser.add_argument("--output", required=True)
parser.add_argument("--label", action="append")
args = parser.parse_args()
print(args.date, args.label)

spark = SparkSession.builder.appName("argparse_date").getOrCreate()
orders = spark.range(12).select("id", (F.col("id") % 3).alias("shop"), F.lit(args.date).alias("day"))
orders.write.mode("overwrite").partitionBy("day", "shop").csv(args.output)
print(spark.read.csv(args.output).count())
spark.stop()
