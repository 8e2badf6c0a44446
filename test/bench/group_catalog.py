"""Times catalog statements from a start time until an end time, with random pauses of a given mean."""

import getpass
import itertools
import json
import random
import sys
import time

from pyspark.sql import SparkSession


def main() -> None:
    start, end, pause = map(float, sys.argv[1:])
    spark = SparkSession.builder.getOrCreate()
    user = getpass.getuser()
    pauses = random.Random(user)
    statements = [f"CREATE VIEW {user} AS SELECT 1", f"DESCRIBE {user}", "SHOW TABLES", f"DROP VIEW {user}"]
    spark.sql(f"DROP VIEW IF EXISTS {user}").collect()
    time.sleep(max(0, start - time.time()))
    seconds: list[float] = []
    for statement in itertools.cycle(statements):
        time.sleep(pauses.uniform(0, 2 * pause))
        if time.time() > end and len(seconds) >= len(statements):
            break
        began = time.monotonic()
        spark.sql(statement).collect()
        seconds.append(time.monotonic() - began)
    print(json.dumps(seconds))


if __name__ == "__main__":
    main()
