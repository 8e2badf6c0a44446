"""A job that runs twice in one process, the second time right after the first. It is told "on" before each run ends."""
from pyspark.sql import SparkSession

from firesteel_job import Control, result, say

control = Control()


def total():
    return spark.sparkContext.parallelize(range(100), 4).sum()


for run in (1, 2):
    spark = SparkSession.builder.getOrCreate()
    first = total()
    say(f"RUN {run}", spark.sparkContext.applicationId)
    control.wait("on")
    if run == 2:
        result(first == total() == 4950, f"spark={spark.version}")
    spark.stop()
