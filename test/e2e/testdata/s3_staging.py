"""Writes with S3A's committers, and prints the number of rows that were read back, or the error. Usage: SHARED"""

import re
import sys

from pyspark.sql import SparkSession

context = SparkSession.builder.getOrCreate().sparkContext
STAGING = "fs.s3a.committer.staging.tmp.path"
for name, committer, conf in [
    ("shared", "directory", {STAGING: sys.argv[1]}),
    ("default", "directory", {}),  # a relative path, which is in the work directory of each process
    ("relative", "partitioned", {STAGING: "staging"}),
    ("magic", "magic", {}),
]:
    path, text_format = f"s3a://lake/{name}", "org.apache.hadoop.mapreduce.lib.output.TextOutputFormat"
    pairs = context.range(100, numSlices=2).keyBy(str)
    try:
        pairs.saveAsNewAPIHadoopFile(path, text_format, conf={"fs.s3a.committer.name": committer, **conf})
        print("RESULT", name, context.textFile(path).count(), flush=True)
    except Exception as error:
        found = re.search(r"Output path not shared: .*", str(error))
        if not found:
            raise
        print("RESULT", name, found[0], flush=True)
context.stop()
