"""A Python worker that takes more memory than an executor has beside its heap. The job does not succeed."""
from pyspark.sql import SparkSession

spark = SparkSession.builder.getOrCreate()
spark.sparkContext.parallelize([0], 1).map(lambda _: len(b"x" * (3 << 30))).collect()
