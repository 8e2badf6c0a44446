"""Caches data outside the heap."""
# conf: spark.memory.offHeap.enabled=true spark.memory.offHeap.size=1g

from pyspark import StorageLevel
from pyspark.sql import SparkSession

spark = SparkSession.builder.appName("off_heap").getOrCreate()
numbers = spark.range(200_000).selectExpr("id", "md5(string(id)) AS hash").persist(StorageLevel.OFF_HEAP)
print(numbers.count(), numbers.orderBy("hash").first(), spark.conf.get("spark.memory.offHeap.size"))
spark.stop()
