"""A shell of one user: `notebook.py USER`, started by Python. "query" runs one query, "work" runs queries until
"stop", which ends it. "hang" runs a query whose first task finishes only when it is retried. Each query prints a
line."""
import os
import sys
import threading
import time
from operator import add

from firesteel_job import Control, result, say
from pyspark import TaskContext
from pyspark.sql import SparkSession

os.environ["SPARK_USER"] = sys.argv[1]  # before the JVM starts
control = Control()
spark = SparkSession.builder.getOrCreate()
sc = spark.sparkContext


def query(number: int, hang: bool) -> bool:
    def slow(i: int) -> tuple[int, int]:
        task = TaskContext.get()
        if hang and i == 0 and task is not None and task.attemptNumber() == 0:
            threading.Event().wait()
        time.sleep(0.05)
        return i % 5, i

    if hang:
        sc.setLogLevel("INFO")  # shows when the task starts
    n = 60 + number % 10  # a stale result would be noticed
    got = dict(sc.parallelize(range(n), 12).map(slow).reduceByKey(add, 4).collect())
    right = got == {k: sum(range(k, n, 5)) for k in range(5)}
    say(f"ROUND {number}", "ok" if right else "wrong")
    return right


done, ok = 0, True
line = control.next()
while ok and line != "stop":
    done += 1
    ok = query(done, line == "hang")
    if line != "work":
        line = control.next()
    elif control.told("stop"):
        line = "stop"
result(ok, f"queries={done} spark={spark.version}")
spark.stop()
