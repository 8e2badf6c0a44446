"""A service that still needs Spark after SIGTERM."""
# modes: client cluster
# stop-after: serving

import signal
import threading

from pyspark import SparkContext

stopping = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stopping.set())
sc = SparkContext(appName="graceful_stop")
pending = sc.parallelize(range(10), 1).cache()
print("serving", pending.count(), flush=True)
stopping.wait()
print("flushed", pending.sum(), flush=True)
sc.stop()
