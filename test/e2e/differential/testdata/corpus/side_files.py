"""Reads a configuration file and an archive that were submitted with the job."""
# modes: client cluster
# setup: echo '{"factor": 7}' >config.json; echo lookup >table.txt; tar czf data.tar.gz table.txt
# submit: --files config.json --archives data.tar.gz#data

import json
from pathlib import Path

from pyspark import SparkContext, SparkFiles


def read(_):
    return json.loads(Path(SparkFiles.get("config.json")).read_text()), Path("data/table.txt").read_text()


print(json.loads(Path("config.json").read_text()))
with SparkContext(appName="side_files") as sc:
    print(sc.parallelize([0], 1).map(read).first())
