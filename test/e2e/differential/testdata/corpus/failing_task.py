"""A task raises an exception, which the driver turns into one of its own."""
# modes: client cluster
# exit: 1

from py4j.protocol import Py4JJavaError
from pyspark import SparkContext

sc = SparkContext(appName="failing_task")
try:
    sc.parallelize([1, 0], 1).map(lambda n: 1 // n).collect()
except Py4JJavaError as error:
    print("ZeroDivisionError" in str(error))
raise RuntimeError("the input is invalid")
