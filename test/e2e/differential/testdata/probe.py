"""Prints what an executor was given, as JSON."""

import json
import os
import resource

from pyspark import SparkContext


def look(_: int) -> dict[str, str]:
    seen = {
        "umask": oct(os.umask(0)),
        "open files": str(resource.getrlimit(resource.RLIMIT_NOFILE)[1]),
        "scratch": os.environ["SPARK_EXECUTOR_DIRS"].split("/spark-")[0],
    }
    for name in ["REGION", "SHARED", "HADOOP_CONF_DIR", "SPARK_CONF_DIR"]:
        seen["env " + name] = os.environ.get(name, "unset")
    return seen


context = SparkContext()
result = context.parallelize([0], 1).map(look).collect()[0]
result["cores"] = str(context.defaultParallelism)
print("RESULT", json.dumps(result))
context.stop()
