"""Fits a pipeline, saves it, and predicts with the loaded model."""
# args: "$OUT"
# may-fail: client

import sys

from pyspark.ml import Pipeline, PipelineModel
from pyspark.ml.classification import LogisticRegression
from pyspark.ml.feature import VectorAssembler
from pyspark.sql import SparkSession

spark = SparkSession.builder.appName("ml_pipeline").getOrCreate()
data = spark.range(0, 8, 1, 2).selectExpr("double(id) AS hours", "double(id > 3) AS label")
stages = [VectorAssembler(inputCols=["hours"], outputCol="features"), LogisticRegression(maxIter=3)]
Pipeline(stages=stages).fit(data).write().overwrite().save(sys.argv[1])
print([row.prediction for row in PipelineModel.load(sys.argv[1]).transform(data).collect()])
spark.stop()
