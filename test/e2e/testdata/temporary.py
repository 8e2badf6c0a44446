"""Uses multiprocessing and temporary files in the driver and in a task, then waits for the file in its argument."""

import importlib
import multiprocessing
import os
import pathlib
import sys
import tempfile
import time

from pyspark import SparkContext


def work(_: object = None) -> str:
    mark = importlib.import_module("helper").MARK  # uploaded with --py-files
    with multiprocessing.Manager() as manager, multiprocessing.Pool(2) as pool:  # a Unix socket, and /dev/shm
        total = sum(manager.list(pool.map(abs, [-1, -2])))
    own = tempfile.gettempdir()
    for directory in [own, "/var/tmp", "/dev/shm"] if own == "/tmp" else [own]:
        with open(os.path.join(directory, mark), "w") as file:
            file.write(mark)
    return f"{total} {os.getpid()} {own}"


context = SparkContext()
if sys.argv[1] == "client":  # only with the private view
    context.parallelize(["row"], 1).foreach(lambda row: pathlib.Path("/tmp/of-a-task").touch())
    context.stop()
    sys.exit()
output = os.path.join(tempfile.mkdtemp(prefix="saved-"), "out")
context.parallelize(["row"], 1).saveAsTextFile(output)
assert context.textFile(output).collect() == ["row"]
task = context.parallelize([0], 1).map(work).collect()[0]
print("worked", work(), task, flush=True)
while not os.path.exists(sys.argv[1]):
    time.sleep(0.1)
context.stop()
