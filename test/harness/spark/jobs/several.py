"""Several of the other programs, one after the other, in one application: `several.py pi udf`. Each prints its result."""
import os
import runpy
import sys

from pyspark.sql import SparkSession

stop = SparkSession.stop
SparkSession.stop = lambda self: None  # every program stops the session that they share
for program in sys.argv[1:]:
    runpy.run_path(os.path.join(os.path.dirname(os.path.abspath(__file__)), program + ".py"), run_name="__main__")
stop(SparkSession.builder.getOrCreate())
