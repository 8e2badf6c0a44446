"""Gives Spark paths in each way, and checks which of them fail."""

import contextlib
import os
import pickle
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import grpc  # type: ignore[import-untyped]
from pyspark import cloudpickle
from pyspark.errors import PySparkException
from pyspark.sql.connect import proto
from pyspark.sql.connect.proto import base_pb2_grpc
from pyspark.sql.connect.session import SparkSession


class Server(base_pb2_grpc.SparkConnectServiceServicer):
    """Reports a base, and rejects every plan."""

    base: str | None = None
    outages = 0

    def Config(self, request: Any, context: Any) -> Any:
        response = proto.ConfigResponse(session_id=request.session_id)
        for key in request.operation.get_option.keys:
            if key != "spark.firesteel.storage.base":
                response.pairs.add(key=key)
            elif self.outages:
                self.outages -= 1
                context.abort(grpc.StatusCode.UNAVAILABLE, "failover")
            else:
                response.pairs.add(key=key, value=self.base)
        for key in request.operation.get.keys:
            response.pairs.add(key=key, value="-1")
        return response

    def ExecutePlan(self, request: Any, context: Any) -> Any:
        context.abort(grpc.StatusCode.INVALID_ARGUMENT, "rejected")

    AnalyzePlan = ExecutePlan

    def ReleaseExecute(self, request: Any, context: Any) -> Any:
        return proto.ReleaseExecuteResponse(session_id=request.session_id)

    def ReleaseSession(self, request: Any, context: Any) -> Any:
        return proto.ReleaseSessionResponse(session_id=request.session_id)


guard = sys.modules["firesteel_relative_paths"]
servicer = Server()
server = grpc.server(ThreadPoolExecutor(4))
base_pb2_grpc.add_SparkConnectServiceServicer_to_server(servicer, server)
port = server.add_insecure_port("127.0.0.1:0")
server.start()


@contextlib.contextmanager
def session(base: str | None) -> Iterator[SparkSession]:
    servicer.base = base
    spark = SparkSession(f"sc://127.0.0.1:{port}")
    yield spark
    spark.stop()


@contextlib.contextmanager
def failure_of(*paths: str) -> Iterator[None]:
    failed = []
    try:
        with contextlib.suppress(PySparkException):
            yield
    except guard.TwoLocationsError as error:
        failed = [str(error).split('"')[1]]
    assert failed == list(paths), f"failure of {failed}, want {paths}"


with session("/server") as spark:
    df = spark.range(1)
    with failure_of("output/sales"):
        df.write.mode("overwrite").parquet("output/sales")
    with failure_of("a.csv"):
        df.join(spark.read.csv(["a.csv", "/abs.csv", "s3a://b/c"]).limit(1)).collect()
    with failure_of("by option"):
        spark.read.option("PATH", "by option").load().printSchema()
    with failure_of("../lake"):
        spark.read.format("delta").load("../lake").count()
    with failure_of("checkpoint"):
        df.writeStream.format("kafka").option("checkpointLocation", "checkpoint").start()
    with failure_of("sink"):
        df.writeStream.format("json").start("sink")
    with failure_of("checkpoints"):
        spark.conf.set("spark.sql.streaming.checkpointLocation", "checkpoints")
        df.collect()
    with failure_of("model"):
        save = proto.MlCommand(write=proto.MlCommand.Write(path="model"))
        spark.client.execute_command(proto.Command(ml_command=save))

with session("/server") as spark:
    with failure_of("in/sql"):
        spark.sql("SELECT * FROM Parquet.`in/sql` JOIN csv.`/abs` JOIN db.`sales`")
    with failure_of("dump"):
        spark.sql("INSERT OVERWRITE DIRECTORY 'dump' USING csv SELECT 1")
    with failure_of("v.csv"):
        spark.sql("CREATE TEMP VIEW v USING csv OPTIONS (header true, path 'v.csv')")
    with failure_of("named"):
        spark.table("json.`named`").collect()
    with failure_of():
        spark.read.format("iceberg").load("db.sales").collect()
    with failure_of():
        spark.range(1).write.option("path", "in_database").saveAsTable("t")

with session("/server") as spark:
    servicer.outages = 1
    with failure_of():
        spark.read.text("during a failover").printSchema()
    with failure_of("during a failover"):
        spark.range(1).collect()

with session("hdfs://name/user/ana") as spark, failure_of():
    spark.range(1).write.parquet("as in stock Spark")

with session(os.getcwd()) as spark:
    with failure_of():
        os.path.exists("same")
        spark.range(1).write.parquet("same")
    os.mkdir("sub")
    os.chdir("sub")
    with failure_of():
        spark.range(1).write.parquet("only of Spark")
    with failure_of("history"):
        os.path.exists("history")
        spark.range(1).write.parquet("history")
    with failure_of("./out/day=*"):
        with contextlib.suppress(OSError):
            os.listdir("out/day=1")
        spark.read.parquet("./out/day=*").collect()
    with failure_of("only of Spark"):
        Path("only of Spark/_SUCCESS").is_file()
    with failure_of():
        Path("..", "only of Spark").exists()
    assert pickle.loads(cloudpickle.dumps(os.stat)) is os.stat
print("ok")
