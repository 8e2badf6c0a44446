"""The session and the helpers of the scripts that test Delta tables."""

import sys
import traceback
from collections.abc import Callable

from pyspark.sql import DataFrame, SparkSession

spark = SparkSession.builder.getOrCreate()
sql = spark.sql
MODE = "spark.sql.sources.partitionOverwriteMode"


def orders(*days: str, amount: int = 1) -> DataFrame:
    values = ", ".join(f"('web', {amount}, '{day}')" for day in days)
    return sql(f"SELECT * FROM VALUES {values} AS orders(shop, amount, day)").coalesce(1)


def rows(table: str, columns: str = "*") -> list[tuple[object, ...]]:
    return sorted((tuple(row) for row in sql(f"SELECT {columns} FROM {table}").collect()), key=str)


def location_of(table: str) -> str:
    return str(sql(f"DESCRIBE DETAIL {table}").collect()[0].location).removeprefix("file:")


def expect_error(action: Callable[[], object], text: str) -> None:
    try:
        result = action()
    except Exception as error:  # noqa: BLE001
        assert text in str(error), str(error)[:2000]
    else:
        raise AssertionError(f"no error with {text!r}, but the result {result}")


def run_cases(*cases: Callable[[], None]) -> None:
    """Runs each case in its own database, and exits with an error if any has failed."""
    failed = []
    for case in cases:
        sql(f"CREATE DATABASE {case.__name__}")
        sql(f"USE {case.__name__}")
        spark.conf.unset(MODE)
        try:
            case()
        except Exception:  # noqa: BLE001
            print(traceback.format_exc()[:4000])
            failed.append(case.__name__)
    if failed:
        sys.exit(f"failed cases: {failed}")
