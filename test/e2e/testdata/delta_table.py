"""Uses the operations of Delta Lake's quick start through Spark Connect."""

import time
import warnings

from delta.tables import DeltaTable  # type: ignore[import-not-found]
from pyspark.sql import DataFrame, SparkSession
from pyspark.sql.functions import col


def ids(frame: DataFrame) -> list[int]:
    return sorted(row.id for row in frame.collect())


spark = SparkSession.builder.getOrCreate()
with warnings.catch_warnings(record=True) as caught:  # the catalog has the same value
    warnings.simplefilter("always")
    SparkSession.builder.config("spark.sql.extensions", "io.delta.sql.DeltaSparkSessionExtension").create()
assert not [w.message for w in caught if "not applied" in str(w.message)]

path = "s3://lake/numbers"
spark.range(4).write.format("delta").save(path)
table = DeltaTable.forPath(spark, path)
table.update(col("id") == 1, {"id": col("id") + 10})
table.delete(col("id") == 2)
table.alias("old").merge(spark.range(3, 5).alias("new"), "old.id = new.id").whenNotMatchedInsertAll().execute()
assert ids(table.toDF()) == [0, 3, 4, 11]
assert ids(spark.read.format("delta").option("versionAsOf", 0).load(path)) == [0, 1, 2, 3]
assert ids(DeltaTable.forName(spark, "sales").toDF()) == [1, 2]
spark.sql("CREATE TABLE converted USING parquet AS SELECT 1 AS id")
DeltaTable.convertToDelta(spark, "converted")
assert ids(DeltaTable.forName(spark, "converted").toDF()) == [1]
began = time.monotonic()
table.vacuum()
print(f"VACUUM took {time.monotonic() - began:.0f} s")
spark.sql("DROP TABLE copies")
print("DONE")
