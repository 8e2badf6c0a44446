"""delta_statements.py URL: appends one row to a table, repeats a query on another, and prints the milliseconds."""

import sys
import time
import uuid

from pyspark.sql import SparkSession

SAMPLES = 10

spark = SparkSession.builder.remote(sys.argv[1]).getOrCreate()
appended = f"appended_{uuid.uuid4().hex}"
queried = f"queried_{uuid.uuid4().hex}"
spark.range(1).write.saveAsTable(appended)
spark.range(0, 1000, 1, 1).write.saveAsTable(queried)
for number in range(SAMPLES):
    began = time.monotonic()
    spark.range(number, number + 1, 1, 1).write.saveAsTable(appended, mode="append")
    print(f"TIME append {(time.monotonic() - began) * 1000:.0f}", flush=True)
for _ in range(SAMPLES):
    began = time.monotonic()
    assert spark.sql(f"SELECT sum(id) FROM {queried} WHERE id < 10").collect()[0][0] == 45
    print(f"TIME query {(time.monotonic() - began) * 1000:.0f}", flush=True)
assert spark.table(appended).count() == SAMPLES + 1
spark.stop()
