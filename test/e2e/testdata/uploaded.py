"""Prints what the driver and a task see of the files that were uploaded with this program."""

import os
import pwd
import sys
import time
from pathlib import Path

import helper  # type: ignore[import-not-found]
from pyspark import SparkContext, SparkFiles


def seen(_: int) -> str:
    data = Path(SparkFiles.get("my data.txt")).read_text()
    packed = Path("env/packed.txt").read_text()
    return f"{helper.NAME} {data} {packed} {pwd.getpwuid(os.getuid()).pw_name}"


print("begins", Path("my data.txt").read_text(), flush=True)
while not os.path.exists(sys.argv[1]):
    time.sleep(0.1)
sc = SparkContext()
print("driver", seen(0))
print("task", sc.parallelize([0], 1).map(seen).first())
sc.stop()
