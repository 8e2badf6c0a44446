"""RDDs with a shuffle between executors, a broadcast, an accumulator and non-ASCII text."""
# modes: client cluster
# conf: spark.scheduler.minRegisteredResourcesRatio=1 spark.cores.max=2
# args: café

import sys
from operator import add

from pyspark import SparkContext

sc = SparkContext(appName="word count (Zürich)")
ignored, lines = sc.broadcast({"the", sys.argv[1]}), sc.accumulator(0)


def words(line):
    lines.add(1)
    return [(word, 1) for word in line.split() if word not in ignored.value]


text = sc.parallelize(["the café in Zürich", "the station in 東京"] * 4, 4)
print(sorted(text.flatMap(words).reduceByKey(add).collect()), lines.value)
sc.stop()
