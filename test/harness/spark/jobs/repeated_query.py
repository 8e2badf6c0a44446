"""repeated_query.py URL: repeats queries on tables of 1,000 files, and prints the milliseconds that each takes."""

import sys
import time
import uuid

from pyspark.sql import SparkSession

WARM_UP = 15
SAMPLES = 15

spark = SparkSession.builder.remote(sys.argv[1]).getOrCreate()
rows = spark.range(0, 1000, 1, 1).selectExpr("id", "id DIV 10 AS day")
plain = f"plain_{uuid.uuid4().hex}"
partitioned = f"partitioned_{uuid.uuid4().hex}"
rows.write.format("parquet").option("maxRecordsPerFile", 1).saveAsTable(plain)
rows.write.format("parquet").option("maxRecordsPerFile", 1).partitionBy("day").saveAsTable(partitioned)
queries = {
    "unpartitioned": f"SELECT * FROM {plain} LIMIT 1",
    "all_partitions": f"SELECT * FROM {partitioned} LIMIT 1",
    "one_partition": f"SELECT * FROM {partitioned} WHERE day = 7 LIMIT 1",
}
for subject, query in queries.items():
    for number in range(WARM_UP + SAMPLES):
        began = time.monotonic()
        assert len(spark.sql(query).collect()) == 1
        if number >= WARM_UP:
            print(f"TIME {subject} {(time.monotonic() - began) * 1000:.0f}", flush=True)
spark.stop()
