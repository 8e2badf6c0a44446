"""Shuffles and a streaming query until told "stop". It is wrong if a task failed or a stage was retried."""
import json
import os
import sys
import time
from pathlib import Path

from firesteel_job import Control, result, say
from pyspark.sql import DataFrame, SparkSession
from pyspark.sql import functions as f

ROWS, KEYS = 200_000, 5_000

work = Path(sys.argv[1])
events = work / "events"
events.mkdir()
spark = (
    SparkSession.builder.config("spark.eventLog.enabled", "true")
    .config("spark.eventLog.dir", events.as_uri())
    .config("spark.eventLog.compress", "false")
    .config("spark.eventLog.rolling.enabled", "false")
    .getOrCreate()
)
control = Control()
counted: list[int] = []


def batch(counts: DataFrame, _: int) -> None:
    counted.append(sum(row["count"] for row in counts.collect()))
    say(f"BATCH {len(counted)} rows={counted[-1]}")


# The counts are state on the executors, and each batch is a shuffle.
query = (
    spark.readStream.format("rate-micro-batch").option("rowsPerBatch", 100).option("numPartitions", 4).load()
    .groupBy(f.col("value") % 7).count()
    .writeStream.outputMode("complete").foreachBatch(batch)
    .option("checkpointLocation", os.fspath(work / "checkpoint")).start()
)
# Every round reads this shuffle again, so a lost map output would be noticed.
base = spark.range(ROWS, numPartitions=8).repartition(8).rdd.map(lambda row: (row.id % KEYS, row.id)).groupByKey(8)

rounds, ok = 0, True
while ok and not control.told("stop"):
    rounds += 1
    sums = base.map(lambda kv: (kv[0] % 11, sum(kv[1]))).reduceByKey(lambda a, b: a + b, 4).values().sum()
    ok = sums == ROWS * (ROWS - 1) // 2 and query.isActive
    say(f"ROUND {rounds}", "ok" if ok else "wrong")

ok = ok and query.exception() is None and counted == [100 * (i + 1) for i in range(len(counted))]
until = time.time() * 1000  # stopping the query cancels its tasks
query.stop()
spark.stop()

tasks, problems = 0, []
for line in next(events.glob("app-*")).read_text().splitlines():
    event = json.loads(line)
    kind = event["Event"]
    if kind == "SparkListenerTaskEnd" and event["Task Info"]["Finish Time"] < until:
        tasks += 1
        if event["Task End Reason"]["Reason"] != "Success" or event["Task Info"]["Attempt"] > 0:
            problems.append(f"task: {event['Task End Reason']}")
    elif kind == "SparkListenerStageSubmitted" and event["Stage Info"]["Stage Attempt ID"] > 0:
        problems.append(f"retry of stage {event['Stage Info']['Stage ID']}")
    elif kind == "SparkListenerExecutorRemoved" and event["Timestamp"] < until:
        problems.append(f"executor removed: {event['Removed Reason']}")
result(ok and tasks > 0 and not problems, f"rounds={rounds} batches={len(counted)} tasks={tasks}", *problems[:5])
