"""connect_examples.py URL: runs the examples in PySpark's docstrings, and prints "EXAMPLE NAME RESULT" for each."""

import doctest
import importlib
import sys

from pyspark.sql import SparkSession

MODULES = ["catalog", "column", "conf", "dataframe", "group", "observation", "pandas.map_ops", "readwriter", "udf", "udtf"]
FLAGS = doctest.ELLIPSIS | doctest.NORMALIZE_WHITESPACE | doctest.IGNORE_EXCEPTION_DETAIL


class AnyRowOrder(doctest.OutputChecker):
    """Accepts the rows of a table in any order, which depends on the number of cores."""

    def check_output(self, want: str, got: str, optionflags: int) -> bool:
        return super().check_output(want, got, optionflags) or sorted(want.splitlines()) == sorted(got.splitlines())


spark = SparkSession.builder.remote(sys.argv[1]).config("spark.sql.shuffle.partitions", 2).getOrCreate()
for name in MODULES:
    for test in doctest.DocTestFinder().find(importlib.import_module("pyspark.sql." + name), extraglobs={"spark": spark}):
        failed, tried = doctest.DocTestRunner(AnyRowOrder(), verbose=False, optionflags=FLAGS).run(test)
        if tried:
            print("EXAMPLE", test.name, "failed" if failed else "passed", flush=True)
spark.stop()
