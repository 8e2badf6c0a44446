"""Serves stand-ins for Spark Connect gateways, and an HTTP proxy, on loopback. It needs no JVM.

It prints the ports in JSON, and runs until its input is closed. The properties "where", "exits" and "proxied" have the
cluster and server that a call has reached, the number of exits reported in its session, and the proxy's requests.
"""

import collections
import concurrent.futures
import contextlib
import json
import socket
import socketserver
import sys
import threading
from collections.abc import Iterator
from typing import Any

import grpc  # type: ignore[import-untyped]
from pyspark.sql.connect import proto
from pyspark.sql.connect.proto import base_pb2_grpc as service

# A port that is bound but not listening refuses connections. The proxy leads from it to the cluster "behind".
unreachable = socket.socket()
unreachable.bind(("127.0.0.1", 0))
ports = {"unreachable": unreachable.getsockname()[1]}
proxied: list[int] = []


class Gateway(service.SparkConnectServiceServicer):
    def __init__(self, cluster: str) -> None:
        self.cluster = cluster
        self.sessions: dict[str, dict[str, str]] = collections.defaultdict(dict)
        self.exits: collections.Counter[str] = collections.Counter()
        self.server = grpc.server(concurrent.futures.ThreadPoolExecutor(8))
        service.add_SparkConnectServiceServicer_to_server(self, self.server)
        status = json.dumps({"cluster": cluster, "hasLeader": True}).encode()
        methods = {"Probe": grpc.unary_unary_rpc_method_handler(lambda *_: status)}
        self.server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("firesteel.Gateway", methods)])
        ports[cluster] = self.server.add_insecure_port("127.0.0.1:0")
        self.server.start()

    def Config(self, request: Any, context: Any) -> Any:
        settings, operation = self.sessions[request.session_id], request.operation
        if "lost" in settings:
            context.abort(grpc.StatusCode.FAILED_PRECONDITION, "Spark Connect session lost")
        settings.update({pair.key: pair.value for pair in operation.set.pairs})
        where = f"{self.cluster}/{dict(context.invocation_metadata()).get('server', 'default')}"
        values = {**settings, "where": where, "spark.executorEnv.FIRESTEEL_DRIVER_ID": where}
        values.update({"exits": str(self.exits[request.session_id]), "proxied": json.dumps(proxied)})
        values["spark.firesteel.service.sessionPython"] = "true"
        values["spark.firesteel.service.pythonStatus"] = "ready "
        values["spark.firesteel.python.project"] = "packed"
        response = proto.ConfigResponse(session_id=request.session_id)
        for key in [*operation.get.keys, *(pair.key for pair in operation.get_with_default.pairs)]:
            response.pairs.add(key=key, value=values.get(key))
        return response

    def ExecutePlan(self, request: Any, context: Any) -> Iterator[Any]:
        self.exits[request.session_id] += request.plan.command.ml_command.HasField("clean_cache")
        complete = proto.ExecutePlanResponse.ResultComplete()
        yield proto.ExecutePlanResponse(session_id=request.session_id, result_complete=complete)

    def ReleaseExecute(self, request: Any, context: Any) -> Any:
        return proto.ReleaseExecuteResponse(session_id=request.session_id)

    def ReleaseSession(self, request: Any, context: Any) -> Any:
        return proto.ReleaseSessionResponse(session_id=request.session_id)


class Proxy(socketserver.StreamRequestHandler):
    """Denies every destination but one."""

    def handle(self) -> None:
        port = int(self.rfile.readline().split()[1].rpartition(b":")[2])
        proxied.append(port)
        while self.rfile.readline().strip():
            pass
        if port != ports["unreachable"]:
            self.wfile.write(b"HTTP/1.1 403 Forbidden\r\n\r\n")
            return
        with socket.create_connection(("127.0.0.1", ports["behind"])) as gateway:
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            threading.Thread(target=copy, args=(gateway, self.connection), daemon=True).start()
            copy(self.connection, gateway)


def copy(source: socket.socket, destination: socket.socket) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 16):
            destination.sendall(data)


gateways = [Gateway(cluster) for cluster in sys.argv[1:]]
proxy = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Proxy)
proxy.daemon_threads = True
threading.Thread(target=proxy.serve_forever, daemon=True).start()
print(json.dumps({**ports, "proxy": proxy.server_address[1]}), flush=True)
sys.stdin.read()
