"""Uses a process pool in the driver, and pipes a partition through a command with its own variable."""
# modes: client cluster
# conf: spark.executorEnv.REGION=north

import multiprocessing
import os
from pathlib import Path

from pyspark import SparkContext


def cached(word):
    path = Path.home() / ".cache" / "models" / word
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(word)
    return path.read_text()


def region(word):
    return f"{word} {os.environ['REGION']}"


if __name__ == "__main__":
    with multiprocessing.Manager() as manager, multiprocessing.Pool(2) as pool:
        words = list(manager.list(pool.map(cached, ["fir", "oak"])))
    with SparkContext(appName="child_processes") as sc:
        print(sc.parallelize(words, 1).map(cached).map(region).pipe("tr a-z A-Z").collect())
