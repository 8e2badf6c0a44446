"""Runs a job and an SQL query. With the argument "crash" it then kills its JVM, which leaves the event log open."""

import os
import signal
import sys

from pyspark.sql import SparkSession

spark = SparkSession.builder.getOrCreate()
context = spark.sparkContext
context.setJobDescription("the first job")
context.parallelize(range(10), 2).count()
spark.range(10).collect()
assert context._jvm is not None
# The JVM forwards Python's output in another thread, so a crash could lose the line of a print call.
context._jvm.System.out.println("completed " + context.applicationId)
if sys.argv[1:] == ["crash"]:
    context._jsc.sc().listenerBus().waitUntilEmpty()
    os.kill(os.getppid(), signal.SIGKILL)
else:
    spark.stop()
