"""SQL with a window, a time zone and a Python UDF."""

from pyspark.sql import SparkSession

spark = SparkSession.builder.config("spark.sql.session.timeZone", "Asia/Tokyo").getOrCreate()
spark.udf.register("label", lambda n: f"shop-{n}")
spark.range(0, 4, 1, 1).createOrReplaceTempView("sales")
spark.sql("""
    SELECT label(id % 2) AS shop, timestamp_seconds(id * 3600) AS at,
           sum(id) OVER (PARTITION BY id % 2 ORDER BY id) AS total
    FROM sales ORDER BY id""").show()
spark.stop()
