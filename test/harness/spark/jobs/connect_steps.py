"""connect_steps.py N: a Spark Connect session with one executor of 2 cores runs N queries.

Each query but the first waits for a file in the working directory: step1, step2 and so on.
"""

import os
import sys
import time

from connect_query import SMALL
from pyspark.sql import SparkSession

settings = {
    **SMALL,
    "spark.executor.cores": "2",
    "spark.cores.max": "2",
    "spark.dynamicAllocation.executorIdleTimeout": "1h",  # only preemption takes the executor
}
spark = SparkSession.builder.config(map=settings).getOrCreate()
for step in range(int(sys.argv[1])):
    while step > 0 and not os.path.exists(f"step{step}"):
        time.sleep(0.05)
    print("SUM", step, sum(row.id for row in spark.range(0, 100, 1, 2).collect()), flush=True)
spark.stop()
