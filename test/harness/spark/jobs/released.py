"""Has three executors: one works, one works and is being decommissioned, and one only holds a cached block.

When told "release", it drops the block, so that dynamic allocation releases that executor. When told "go", it waits
until the executor is gone, lets the others finish, and runs another task.
"""
import contextlib
import os
import socket
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from firesteel_job import Control, result, say
from pyspark import TaskContext
from pyspark.sql import SparkSession

control = Control()
spark = SparkSession.builder.getOrCreate()
sc = spark.sparkContext
context = sc._jsc.sc()
jvm: Any = sc._jvm
server = socket.create_server((sc.getConf().get("spark.driver.host"), 0))
address = server.getsockname()


def until(what: str, condition: Callable[[], bool]) -> None:
    """Polls, since Spark has no events for Python."""
    deadline = time.monotonic() + 90
    while not condition():
        if time.monotonic() > deadline:
            say("TIMEOUT waiting until", what)
            os._exit(3)  # the waiting tasks would delay an orderly end
        time.sleep(0.1)


def hold(partition: int) -> int:
    """Returns the number of its attempt when the driver closes its connection, or accepts no more."""
    with contextlib.suppress(ConnectionError), socket.create_connection(address) as connection:
        connection.recv(1)
    task = TaskContext.get()
    return task.attemptNumber() if task else -1


def executors() -> list[str]:
    return list(jvm.scala.collection.JavaConverters.seqAsJavaList(context.getExecutorIds()))


attempts = ThreadPoolExecutor().submit(sc.parallelize(range(2), 2).map(hold).collect)
held = [server.accept()[0] for _ in range(2)]
server.close()
busy = executors()
cached = sc.parallelize([1], 1).cache()
cached.count()
(idle,) = set(executors()) - set(busy)
reason = jvm.org.apache.spark.scheduler.ExecutorDecommissionInfo("by the driver", jvm.scala.Option.empty())
if not context.schedulerBackend().decommissionExecutor(busy[0], reason, False, False):
    result(False, "not decommissioned")
allocation = context.executorAllocationManager().get()
until("the total is 2", lambda: allocation.numExecutorsTargetPerResourceProfileId().apply(0) == 2)
say("READY")

control.wait("release")
cached.unpersist(blocking=True)
control.wait("go")
until(f"executor {idle} is gone", lambda: idle not in executors())
for task_connection in held:
    task_connection.close()
total = sc.parallelize([1, 2], 1).sum()
result(attempts.result() == [0, 0] and total == 3, f"attempts={attempts.result()} sum={total} spark={spark.version}")
spark.stop()
