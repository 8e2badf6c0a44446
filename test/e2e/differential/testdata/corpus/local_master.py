"""A tutorial's script that still selects the local master."""
# modes: client cluster

from pyspark import SparkContext

with SparkContext("local[2]", "local_master") as sc:
    print(sc.master, sc.range(10).sum())
