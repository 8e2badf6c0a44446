"""A task whose Python process is larger than its executor's heap, with no size declared for it."""
# modes: client cluster
# submit: --executor-memory 512m --total-executor-cores 1

import numpy as np
from pyspark import SparkContext

with SparkContext(appName="python_memory") as sc:
    print(sc.parallelize([150_000_000], 1).map(lambda n: int(np.ones(n).sum())).collect())
