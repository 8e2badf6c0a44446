"""Runs the project's code in the script and in a function."""

import firesteel
import shop
from pyspark.sql.functions import udf

spark = firesteel.session()
spark.sql("RESET")  # the environment outlasts it
print("RESULT", shop.describe(), "and", spark.range(0, 1, 1, 1).select(udf(lambda _: shop.describe())("id")).first()[0])
