"""Measures Ray, Dask and Spark for the rows "tasks" of scripts/bench.

    peers.py ray|dask|spark latency|rate|queue NUMBER [SPARK URL]

Each has four worker processes of one core. The result is a line "FIGURES [...]".
"""
import json
import os
import subprocess
import sys
import time

system, what, number = sys.argv[1], sys.argv[2], int(sys.argv[3])
address = sys.argv[4] if len(sys.argv) > 4 else None


def nothing(n):
    return n


def wait(_):
    time.sleep(600)


def true(_):
    return subprocess.call(["true"])


class Ray:
    def __init__(self):
        os.environ["RAY_USAGE_STATS_ENABLED"] = "0"
        import ray
        self.ray = ray
        own = dict(num_cpus=4, num_gpus=0, resources={"TPU": 0}, include_dashboard=False)
        self.address = ray.init(address, _node_ip_address="127.0.0.1", **({} if address else own))["address"]
        self.pid = os.getpid()

    def submit(self, f, n):
        remote = self.ray.remote(f)
        return [remote.remote(i) for i in range(n)]

    def run(self, f, n):
        self.ray.get(self.submit(f, n))


class Dask:
    """Its scheduler is in the driver's process, as the others' are."""

    def __init__(self):
        from distributed import Client
        own = dict(n_workers=4, threads_per_worker=1, dashboard_address=None, host="127.0.0.1")
        self.client = Client(address) if address else Client(**own)
        self.address = self.client.scheduler.address
        self.pid = os.getpid()

    def submit(self, f, n):
        futures = self.client.map(f, range(n), pure=False)
        while f is wait and len(self.client.cluster.scheduler.tasks) < n:
            time.sleep(0.1)
        return futures

    def run(self, f, n):
        self.client.gather(self.submit(f, n))


class Spark:
    """Tasks stay in the JVM, so that Python is not measured."""

    def __init__(self):
        from pyspark import SparkConf, SparkContext
        conf = SparkConf().set("spark.executor.cores", "1").set("spark.ui.enabled", "false")
        self.sc = SparkContext(address, "peers", conf=conf)
        self.sc.setLogLevel("WARN")
        self.pid = self.sc._gateway.proc.pid

    def submit(self, f, n):
        job = self.sc._jsc.sc().range(0, n << 40, 1, n).toJavaRDD().countAsync()
        tracker = self.sc.statusTracker()
        while not any(tracker.getStageInfo(s).numActiveTasks for s in tracker.getActiveStageIds()):
            time.sleep(0.1)
        return job

    def run(self, f, n):
        self.sc._jsc.sc().range(0, n, 1, n).count()


def seconds(f, *args):
    begin = time.perf_counter()
    f(*args)
    return time.perf_counter() - begin


def measure(peer):
    if what == "latency":  # of a new client on a cluster that runs; the first one warms it up
        client = [sys.executable, __file__, system, "once", "1", peer.address]
        return [seconds(subprocess.check_call, client) for _ in range(number + 1)][1:]
    if what == "rate":
        return [number / seconds(peer.run, nothing, number) for _ in range(5)][2:]
    peer.queued = peer.submit(wait, number)
    with open(f"/proc/{peer.pid}/statm") as f:
        return [int(f.read().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 1e6]


if __name__ == "__main__":
    peer = {"ray": Ray, "dask": Dask, "spark": Spark}[system]()
    if what == "once":
        peer.run(true, 1)
    else:
        print("\nFIGURES", json.dumps(measure(peer)), flush=True)
