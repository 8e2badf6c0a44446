"""Runs a Dagster job with its default executor, which starts a process for each step."""
# modes: job
# conf: spark.sql.session.timeZone=Asia/Tokyo
# setup: mkdir lib; echo 'def fee(n): return n + 3' >lib/fees.py
# submit: --py-files lib/fees.py

import dagster


@dagster.op
def query():
    import fees
    from pyspark.sql import SparkSession
    from pyspark.sql.functions import expr, udf

    spark = SparkSession.builder.getOrCreate()
    columns = expr("string(to_date(timestamp_seconds(72000)))"), udf(fees.fee, "long")("id")
    result = tuple(spark.range(0, 1, 1, 1).select(*columns).first())
    spark.stop()
    return result


@dagster.job
def nightly():
    query()


if __name__ == "__main__":
    settings = {"telemetry": {"enabled": False}}
    quiet = {"loggers": {"console": {"config": {"log_level": "ERROR"}}}}
    instance = dagster.DagsterInstance.local_temp(overrides=settings)
    with dagster.execute_job(dagster.reconstructable(nightly), instance, run_config=quiet, raise_on_error=True) as run:
        print("RESULT", run.output_for_node("query"))
