"""Overwrites tables without a format in Delta Lake 3.2, whose commit cannot change their rules."""
from functools import partial

from format_helpers import days, expect_error, orders, spark

for day in "ab":
    orders(day).write.partitionBy("day").saveAsTable("unnamed", mode="overwrite")
assert days("unnamed") == ["b"]

orders("a").write.saveAsTable("named", "delta")
overwrite = partial(orders("b").write.partitionBy("day").saveAsTable, "named", mode="overwrite")
expect_error(overwrite, "Table format required: before Delta Lake 3.3")
assert days("named") == ["a"]
assert spark.sql("DESCRIBE HISTORY named").count() == 1

spark.sql("ALTER TABLE named SET TBLPROPERTIES (firesteel.defaultFormat = true)")  # as the error advises
overwrite()
spark.sql("ALTER TABLE named ADD COLUMN note STRING")
assert [tuple(row) for row in spark.table("named").collect()] == [("shop of b", 1, None, "b")]
