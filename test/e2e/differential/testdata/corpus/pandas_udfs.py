"""A scalar pandas UDF, a grouped map and toPandas."""
# spark: 4

import pandas as pd
from pyspark.sql import SparkSession
from pyspark.sql.functions import pandas_udf

spark = SparkSession.builder.appName("pandas_udfs").getOrCreate()


@pandas_udf("double")
def fahrenheit(celsius: pd.Series) -> pd.Series:
    return celsius * 1.8 + 32


def warmest(group):
    return group.nlargest(1, "degrees")


readings = spark.range(0, 6, 1, 2).selectExpr("id % 2 AS city", "id * 5 AS degrees")
readings = readings.withColumn("degrees", fahrenheit("degrees"))
result = readings.groupBy("city").applyInPandas(warmest, readings.schema).toPandas()
print(result.sort_values("city").to_dict("records"))
spark.stop()
