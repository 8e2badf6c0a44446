"""Reads files that exist only on the laptop, and follows the advice of each error. Then waits for the file exit."""

import re
import subprocess
import time
from pathlib import Path

import firesteel
from pyspark.errors import AnalysisException

spark = firesteel.session()


def error_of(path: str) -> str:
    try:
        spark.read.csv(path).count()
    except AnalysisException as error:
        assert error.getCondition() == "PATH_NOT_FOUND", error
        return str(error)
    raise AssertionError(f"{path} was found on the cluster")


for name in ("sales.csv", "raw/day 1.csv", "days/1.csv", "other/absolute.csv"):
    Path(name).parent.mkdir(exist_ok=True)
    Path(name).write_text("a\nb\n")
for local in ("sales.csv", "raw/day 1.csv", "days", str(Path("other/absolute.csv").resolve())):
    text = error_of(local)
    print(text)
    advice = re.search(r"read it as '(.*)':\n  (clusterctl storage cp .*)", text)
    assert advice and "\tat " not in text, text
    subprocess.run(advice.group(2), shell=True, check=True)
    assert spark.read.csv(advice.group(1)).count() == 2
assert "storage cp" not in error_of("nowhere.csv")

print("PASSED", flush=True)
while not Path("exit").exists():
    time.sleep(0.2)
