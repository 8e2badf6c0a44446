"""Writes output with the umask that sites use if drivers and executors have different accounts."""
# modes: client cluster
# conf: spark.hadoop.fs.permissions.umask-mode=000
# args: "$OUT"

import sys

from pyspark import SparkContext

with SparkContext(appName="open_umask") as sc:
    sc.parallelize(range(6), 2).saveAsTextFile(sys.argv[1])
    print(sorted(sc.textFile(sys.argv[1]).collect()))
