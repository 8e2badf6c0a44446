"""A notebook's first three cells: a query, a table, and a pandas UDF. Prints the milliseconds that each takes."""

import sys
import time
import uuid

import pandas as pd  # type: ignore[import-untyped]
from pyspark.sql import SparkSession
from pyspark.sql.functions import pandas_udf


def timed(cell: str, began: float) -> float:
    now = time.monotonic()
    print(f"TIME {cell} {(now - began) * 1000:.0f}", flush=True)
    return now


def triple(values: pd.Series) -> pd.Series:
    return values * 3


at = time.monotonic()
spark = SparkSession.builder.remote(sys.argv[1]).getOrCreate()
assert spark.range(2000).selectExpr("sum(id)").collect()[0][0] == 1999000
at = timed("query", at)

table = f"orders_{uuid.uuid4().hex}"
spark.range(2000).selectExpr("id", "id % 5 AS region").coalesce(1).write.saveAsTable(table)
assert len(spark.sql(f"SELECT region, count(*) FROM {table} GROUP BY region").toPandas()) == 5
at = timed("table", at)

tripled = pandas_udf(triple, "long")("id").alias("value")  # type: ignore[call-overload]
assert spark.table(table).select(tripled).groupBy().sum("value").collect()[0][0] == 5997000
timed("udf", at)
spark.stop()
