"""Two barrier tasks share one GPU, so they need two cores in one executor."""
# conf: spark.executor.resource.gpu.amount=1 spark.task.resource.gpu.amount=0.5
# spark: 4
# may-fail: connect

import pyarrow as pa
from pyspark.sql import SparkSession
from pyspark.taskcontext import TaskContext


def devices(batches):
    for _ in batches:
        yield pa.RecordBatch.from_pydict({"gpu": TaskContext.get().resources()["gpu"].addresses})


spark = SparkSession.builder.appName("shared_gpu").getOrCreate()
print(spark.range(0, 2, 1, 2).mapInArrow(devices, "gpu string", barrier=True).collect())
spark.stop()
