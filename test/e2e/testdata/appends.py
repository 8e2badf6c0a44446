"""Counts the rows that concurrent appends lose. Run it twice, as two applications with one catalog:

    appends.py first  HOST:PORT PAIRS TABLE=FORMAT[=LOCATION]...    listens on HOST:PORT, and creates the tables
    appends.py second HOST:PORT PAIRS TABLE=FORMAT[=LOCATION]...

Both appends of a pair begin together, and write to the same new partition. An empty FORMAT is the catalog's default.
For each table, the first application prints:

    RESULT ok|wrong TABLE pairs=N lost=ROWS duplicated=ROWS failed=APPENDS

A row is lost if its append has succeeded and the table lacks it. A pair in which both appends fail is wrong too.
"""
import collections
import json
import socket
import sys
import time

from pyspark.sql import SparkSession

ROWS, TASKS, TIMEOUT = 4, 2, 600
role, address, pairs, tables = sys.argv[1], sys.argv[2].rsplit(":", 1), int(sys.argv[3]), sys.argv[4:]


def connect() -> socket.socket:
    endpoint, deadline = (address[0], int(address[1])), time.monotonic() + TIMEOUT
    if role == "first":
        with socket.create_server(endpoint) as server:
            server.settimeout(TIMEOUT)
            return server.accept()[0]
    while True:
        try:
            return socket.create_connection(endpoint, TIMEOUT)
        except ConnectionRefusedError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.2)  # the first application has not started yet


spark = SparkSession.builder.getOrCreate()
connection = connect()
connection.settimeout(TIMEOUT)
peer = connection.makefile()


def exchange(value: list[int]) -> list[int]:
    """Returns the other application's value, and so waits for it."""
    connection.sendall(f"{json.dumps(value)}\n".encode())
    return list(json.loads(peer.readline()))


def append(table: str, pair: int) -> bool:
    rows = spark.range(0, ROWS, 1, TASKS).selectExpr("id", f"'{role}' AS writer", f"{pair} AS pair")
    exchange([])
    try:
        rows.write.insertInto(table)
    except Exception as error:  # noqa: BLE001 (Py4J and Spark Connect have no common class)
        print(f"append {pair} to {table} failed: {str(error)[:600]}", flush=True)
        return False
    return True


def report(table: str, succeeded: dict[str, list[int]]) -> None:
    spark.sql(f"REFRESH TABLE {table}")
    found = collections.Counter(tuple(row) for row in spark.table(table).collect())
    lost = sum(not found[i, writer, pair] for writer, own in succeeded.items() for pair in own for i in range(ROWS))
    duplicated = sum(count - 1 for count in found.values())
    appends = succeeded["first"] + succeeded["second"]
    verdict = "ok" if lost == duplicated == 0 and len(set(appends)) == pairs else "wrong"
    print(f"RESULT {verdict} {table} pairs={pairs} lost={lost} duplicated={duplicated}",
          f"failed={2 * pairs - len(appends)}", flush=True)


for argument in tables:
    name, provider, *location = argument.split("=", 2)
    if role == "first":
        using = f"USING {provider}" if provider else ""
        place = f"LOCATION '{location[0]}'" if location else ""
        spark.sql(f"CREATE TABLE {name} (id BIGINT, writer STRING, pair INT) {using} PARTITIONED BY (pair) {place}")
    exchange([])
    mine = [pair for pair in range(pairs) if append(name, pair)]
    theirs = exchange(mine)
    if role == "first":
        report(name, {"first": mine, "second": theirs})
spark.stop()
