"""Uses each library set that the arguments name, with the bucket "lake"."""

import sys

from pyspark.sql import SparkSession

sets = sys.argv[1:]
spark = SparkSession.builder.getOrCreate()
base = f"s3a://lake/{spark.version}"

if "s3" in sets:  # a multipart upload, and a deletion of several objects
    noise = spark.range(0, 400_000, 1, 1).selectExpr("id", "rand() a", "rand() b")
    noise.write.parquet(f"{base}/files")
    assert spark.read.parquet(f"{base}/files").where("a < 2").count() == 400_000
    spark.range(0, 3, 1, 1).write.mode("overwrite").parquet(f"{base}/files")
    assert len(spark.read.parquet(f"{base}/files").collect()) == 3
if "delta" in sets:
    spark.range(0, 5, 1, 1).write.format("delta").save(f"{base}/delta")
    assert len(spark.read.format("delta").load(f"{base}/delta").collect()) == 5
if "iceberg" in sets:
    spark.range(0, 7, 1, 1).writeTo("ice.db.numbers").create()
    assert len(spark.table("ice.db.numbers").collect()) == 7
jvm = spark._jvm
assert jvm is not None
if "kafka" in sets:  # without a broker, until the first query
    options = {"kafka.bootstrap.servers": "127.0.0.1:1", "subscribe": "topic"}
    assert "offset" in spark.readStream.format("kafka").options(**options).load().columns
    assert jvm.org.apache.commons.pool2.impl.GenericKeyedObjectPoolConfig().getLifo()
    assert jvm.org.apache.kafka.common.utils.AppInfoParser.getVersion().startswith("3.")
if "postgresql" in sets:
    driver = jvm.java.sql.DriverManager.getDriver("jdbc:postgresql://127.0.0.1/db")
    assert driver.getMajorVersion() == 42
if "comet" in sets:
    spark.range(0, 10, 1, 1).write.parquet("numbers")
    spark.conf.set("spark.comet.enabled", "true")
    total = spark.read.parquet("numbers").groupBy().sum("id")
    assert total.collect()[0][0] == 45
    assert "CometHashAggregate" in total._jdf.queryExecution().executedPlan().toString()
print("used", *sets)
