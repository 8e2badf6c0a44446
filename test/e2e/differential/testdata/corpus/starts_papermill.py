"""Runs a notebook, whose kernel is another process."""
# modes: job
# conf: spark.sql.session.timeZone=Asia/Tokyo
# setup: mkdir lib; echo 'def fee(n): return n + 3' >lib/fees.py
# submit: --py-files lib/fees.py

import nbformat
import papermill

CELL = """
import fees
from pyspark.sql import SparkSession
from pyspark.sql.functions import expr, udf

spark = SparkSession.builder.getOrCreate()
columns = expr("string(to_date(timestamp_seconds(72000)))"), udf(fees.fee, "long")("id")
result = tuple(spark.range(0, 1, 1, 1).select(*columns).first())
result
"""

nbformat.write(nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(CELL)]), "report.ipynb")
done = papermill.execute_notebook("report.ipynb", None, kernel_name="python3", language="python", progress_bar=False)
print("RESULT", done.cells[0].outputs[-1].data["text/plain"])
