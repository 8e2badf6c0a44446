"""An iteration that cuts its lineage with checkpoints in /tmp."""
# modes: client cluster
# hosts: one
# may-fail: client

from pyspark import SparkContext

sc = SparkContext(appName="rdd_checkpoint")
sc.setCheckpointDir("/tmp/firesteel-corpus/checkpoints")
values = sc.parallelize(range(8), 2)
for _ in range(2):
    values = values.map(lambda n: 2 * n + 1)
    values.checkpoint()
    print(values.sum(), values.isCheckpointed())
sc.stop()
