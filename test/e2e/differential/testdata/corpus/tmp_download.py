"""The driver puts a file into /tmp, as after a download, and the executors read it."""
# modes: client cluster
# hosts: one

from pathlib import Path

from pyspark import SparkContext

path = Path("/tmp/firesteel-corpus/cities.txt")
path.parent.mkdir(exist_ok=True)
path.write_text("Lima\nOslo\n")
with SparkContext(appName="tmp_download") as sc:
    print(sc.textFile(str(path)).collect())
