"""Calls the project's module in the script and in a UDF."""

import firesteel
import words
from pyspark.sql.functions import udf

spark = firesteel.session()
on_executor = spark.range(0, 1, 1, 1).select(udf(lambda _: words.plural())("id")).first()[0]
print("RESULT", words.plural(), "and", on_executor)
spark.stop()
