"""connect_query.py URL FILE: one Spark Connect query whose second half runs only after FILE exists."""

import sys

from pyspark.sql import SparkSession
from pyspark.sql.functions import udf

ROWS = 8
Settings = dict[str, "bool | float | int | str | None"]
SMALL: Settings = {
    "spark.driver.memory": "768m",
    "spark.executor.memory": "512m",
    "spark.executor.cores": "1",
    "spark.cores.max": "1",
    "spark.pyspark.python": sys.executable,
}


def stream(spark: SparkSession, marker: str) -> list[int]:
    """Prints the rows of the query as they arrive, and returns them."""

    def gate(row: int) -> int:
        import os
        import time

        while row >= ROWS // 2 and not os.path.exists(marker):
            time.sleep(0.05)
        return row

    spark.udf.register("gate", udf(gate, "long", useArrow=False))
    rows = []
    for row in spark.sql(f"select gate(id) from range(0, {ROWS}, 1, {ROWS})").toLocalIterator():
        rows.append(row[0])
        print("ROW", row[0])
    return rows


if __name__ == "__main__":
    session = SparkSession.builder.remote(sys.argv[1]).config(map=SMALL).getOrCreate()
    got = stream(session, sys.argv[2])
    session.stop()
    print("RESULT", "ok" if got == list(range(ROWS)) else "wrong", f"rows {got}")
