"""Queries Spark in a worker process of joblib."""
# modes: job
# conf: spark.sql.session.timeZone=Asia/Tokyo
# setup: mkdir lib; echo 'def fee(n): return n + 3' >lib/fees.py
# submit: --py-files lib/fees.py

import os

from joblib import Parallel, delayed


def query(parent):
    import fees
    from pyspark.sql import SparkSession
    from pyspark.sql.functions import expr, udf

    spark = SparkSession.builder.getOrCreate()
    columns = expr("string(to_date(timestamp_seconds(72000)))"), udf(fees.fee, "long")("id")
    result = tuple(spark.range(0, 1, 1, 1).select(*columns).first())
    spark.stop()
    return result, os.getpid() != parent


print("RESULT", Parallel(n_jobs=2)([delayed(query)(os.getpid())]))
