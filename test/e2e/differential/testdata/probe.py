"""Prints what an executor was given, as JSON."""

import json
import os
import resource
from pathlib import Path

from pyspark import SparkContext


def executor_arguments(pid: int) -> list[str]:
    """Returns the command of the executor's JVM, which is this process or an ancestor."""
    arguments = Path(f"/proc/{pid}/cmdline").read_text().split("\0")
    if "--executor-id" in arguments:
        return arguments
    parent = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1]
    return executor_arguments(int(parent))


def look(_: int) -> dict[str, str]:
    seen = {
        "umask": oct(os.umask(0)),
        "open files": str(resource.getrlimit(resource.RLIMIT_NOFILE)[1]),
        "scratch": os.environ["SPARK_EXECUTOR_DIRS"].split("/spark-")[0],
    }
    for name in ["REGION", "SHARED", "HADOOP_CONF_DIR", "SPARK_CONF_DIR"]:
        seen["env " + name] = os.environ.get(name, "unset")
    for argument in executor_arguments(os.getpid()):
        name, separator, value = argument.partition("=")
        if name.startswith("-D") and "firesteel" in name and separator:
            seen["option " + name] = value
    return seen


context = SparkContext()
result = context.parallelize([0], 1).map(look).collect()[0]
result["cores"] = str(context.defaultParallelism)
print("RESULT", json.dumps(result))
context.stop()
