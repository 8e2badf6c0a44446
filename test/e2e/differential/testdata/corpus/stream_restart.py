"""A supervised stream with its checkpoint in /tmp crashes once, and must resume without losing rows."""
# modes: cluster
# supervise: yes
# args: "$OUT"

import sys
from pathlib import Path

from pyspark.sql import SparkSession

inbox, output = Path(sys.argv[1], "in"), sys.argv[1] + "/out"
first_run = not inbox.exists()
inbox.mkdir(parents=True, exist_ok=True)
spark = SparkSession.builder.appName("stream_restart").getOrCreate()
writer = spark.readStream.text(str(inbox)).writeStream.format("text")
query = writer.option("checkpointLocation", "/tmp/firesteel-corpus/checkpoint").start(output)
for word in ["one", "two"] if first_run else ["three", "four", "five"]:
    (inbox / ".new").write_text(word + "\n")
    (inbox / ".new").rename(inbox / f"{word}.txt")
    query.processAllAvailable()
    query.processAllAvailable()  # the first call may have seen a listing from before the file
if first_run:
    sys.exit(1)
query.stop()
print(sorted(row.value for row in spark.read.text(output).collect()))
spark.stop()
