"""A data check that reports its result through sys.exit, without stopping the session."""
# exit: 3

import sys

from pyspark.sql import SparkSession

spark = SparkSession.builder.appName("quality_gate").getOrCreate()
missing = spark.createDataFrame([(1, "a"), (2, None)], "id int, name string").where("name IS NULL").count()
print("rows without a name:", missing)
sys.exit(3 if missing else 0)
