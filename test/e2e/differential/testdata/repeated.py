"""Processes one more day in each run, and prints what it then has. All paths but those below DIR are relative.

Usage: repeated.py DIR DAY [streams]
"""

import glob
import os
import re
import sys
from collections.abc import Callable
from pathlib import Path

from pyspark.sql import DataFrame, SparkSession

shared, day = sys.argv[1:3]
case = os.path.basename(shared)
spark = SparkSession.builder.config("spark.sql.shuffle.partitions", "1").getOrCreate()


def append(path: Path) -> str:
    """Overwrites a file with a longer one."""
    path.parent.mkdir(parents=True, exist_ok=True)
    text = path.read_text() if path.exists() else ""
    path.write_text(f"{text}{day},")
    return path.read_text()


def values(path: str) -> list[str]:
    return sorted(row[0] for row in spark.read.text(path).collect())


def history() -> object:
    path = f"{case}/history"
    spark.sql(f"SELECT '{day}'").write.mode("append" if os.path.exists(path) else "overwrite").text(path)
    return values(path), sorted(Path(name).read_text() for name in glob.glob(f"{path}/part-*"))


def file_sink() -> object:
    writer = spark.readStream.text(f"{shared}/landing").writeStream.format("text")
    writer.trigger(availableNow=True).start(f"{shared}/orders", checkpointLocation=f"{case}/files").awaitTermination()
    return values(f"{shared}/orders")


def other_sink() -> object:
    copies = f"{shared}/copies"

    def save(batch: DataFrame, _: int) -> None:
        batch.write.mode("append").text(copies)

    writer = spark.readStream.text(f"{shared}/landing").writeStream.foreachBatch(save)
    writer.trigger(availableNow=True).start(checkpointLocation=f"{case}/batches").awaitTermination()
    return values(copies)


parts: dict[str, Callable[[], object]] = {"file sink": file_sink, "other sink": other_sink}
if len(sys.argv) == 3:
    parts["history"] = history
    parts["position"] = lambda: append(Path(case, "position"))
    parts["beside the script"] = lambda: append(Path(__file__).parent / case / "beside")
    parts["home"] = lambda: append(Path.home() / case / "report")
    parts["upload"] = lambda: (Path("rates.txt").read_text(), values("rates.txt"))
for name, part in parts.items():
    try:
        print(f"new: {name} = {part()}")
    except Exception as error:
        refusal = re.search("Checkpoint moved.*", str(error))
        if not refusal:
            raise
        print(f"new: {name} = {refusal[0]}")
spark.stop()
