"""An incremental aggregation, whose second query continues from the state in the checkpoint."""
# args: "$OUT"
# may-fail: client

import sys

from pyspark.sql import SparkSession

spark = SparkSession.builder.appName("stream_state").getOrCreate()
spark.conf.set("spark.sql.shuffle.partitions", "2")
for rows in (4, 6):
    spark.range(rows).selectExpr("id % 2 AS sensor").write.mode("append").json(sys.argv[1] + "/events")
    counts = spark.readStream.schema("sensor long").json(sys.argv[1] + "/events").groupBy("sensor").count()
    writer = counts.writeStream.format("memory").queryName("counts").outputMode("complete")
    writer.trigger(availableNow=True).start(checkpointLocation=sys.argv[1] + "/checkpoint").awaitTermination()
    print(sorted(spark.table("counts").collect()))
spark.stop()
