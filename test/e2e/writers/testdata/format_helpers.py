"""The session and the helpers of formats.py and conversions.py."""
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from pyspark.sql import DataFrame, SparkSession

spark = SparkSession.builder.getOrCreate()
here = Path.cwd()


def orders(*days: str) -> DataFrame:
    values = ", ".join(f"('{day}', 'shop of {day}', {len(day)})" for day in days)
    return spark.sql(f"SELECT * FROM VALUES {values} AS orders(day, shop, amount)").coalesce(1)


def expect_error(action: Callable[[], object], text: str) -> None:
    try:
        action()
    except Exception as error:  # noqa: BLE001
        assert text in str(error), error
    else:
        raise AssertionError(f"no error with {text}")


def days(table: str) -> list[str]:
    return sorted(row.day for row in spark.sql(f"SELECT * FROM {table}").collect())


def location_of(table: str) -> str:
    return str(spark.sql(f"DESCRIBE DETAIL {table}").collect()[0].location)


@contextmanager
def delta_as_default() -> Iterator[None]:
    """Selects the default format of a catalog that 0.9.0 has created."""
    default = str(spark.conf.get("spark.sql.sources.default"))
    spark.conf.set("spark.sql.sources.default", "delta")
    yield
    spark.conf.set("spark.sql.sources.default", default)
