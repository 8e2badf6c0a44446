"""Opens the session of this process, and shares the login with PySpark's own builder and with child processes."""

from __future__ import annotations

import contextlib
import functools
import os
import socket
import sys
import threading
import weakref
from dataclasses import dataclass
from pathlib import Path
from typing import Any, cast
from urllib.parse import urlsplit

import pyspark
from pyspark.errors import PySparkException
from pyspark.sql import SparkSession
from pyspark.sql.connect import client
from pyspark.sql.connect.session import SparkSession as ConnectSession

from . import _PROJECT, Error, _clusterctl
from ._gateways import NO_PROXY, Credentials, Gateways, has_proxy
from ._requests import Grants, Request, is_lost

_REMOTE = "SPARK_REMOTE"
_DRIVER_ID = "spark.executorEnv.FIRESTEEL_DRIVER_ID"
_EXPORTED = ("SPARK_CONNECT_", "GRPC_", "FIRESTEEL_CONNECT_", "FIRESTEEL_USER_")
# How many seconds a session without failover tries a direct connection, before it uses the proxy.
_DIRECT_TIMEOUT = 5


class Login:
    """The result of clusterctl env, for the server with a name."""

    def __init__(self, server: str | None) -> None:
        self.variables: dict[str, str] = _read_variables()
        self.cluster = self.variables.get("FIRESTEEL_CONNECT_CLUSTER", "")
        self.masters = self.variables.get("FIRESTEEL_CONNECT_GATEWAYS", "").replace(",", " ").split()
        self.server = server or "default"
        self.url = self.variables[_REMOTE]
        if server is not None:
            self.url += f"{'' if '/;' in self.url else '/'};server={server}"

    @property
    def address(self) -> str:
        return urlsplit(self.url).netloc

    @property
    def target(self) -> tuple[str, str]:
        return self.cluster or self.address, self.server

    def credentials(self) -> Credentials | None:
        if ";use_ssl=true" not in self.url:
            return None
        roots = Path(self.variables["GRPC_DEFAULT_SSL_ROOTS_FILE_PATH"]).read_bytes()
        return Credentials(roots, self.variables["SPARK_CONNECT_AUTHENTICATE_TOKEN"])

    def export(self) -> None:
        for name, value in self.variables.items():
            if not name.startswith(_EXPORTED) and name != "USER":
                continue
            if value:
                os.environ[name] = value
            else:  # such as the token of the previous cluster
                os.environ.pop(name, None)
        os.environ[_REMOTE] = self.url


@dataclass
class _Last:
    """What the last call of connect has used and opened."""

    login: Login | None = None
    session: SparkSession | None = None


_last = _Last()
_grants: weakref.WeakKeyDictionary[SparkSession, Grants] = weakref.WeakKeyDictionary()
# Makes the calls of session() take turns.
lock = threading.RLock()


def _replace_lock() -> None:
    """Runs in a forked process, which lacks the thread that may have held the lock."""
    global lock
    lock = threading.RLock()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_replace_lock)


def _read_variables() -> Any:
    """Waits out an outage only if a session is open. Without one, the login may as well be missing or wrong."""
    # Without a proxy, clusterctl does not try the gateway for no_grpc_proxy, which this module does not export.
    read = functools.partial(_clusterctl, "env", "--connect", grpc_proxy="")
    try:
        return read()
    except Error as error:
        if "no master available" not in str(error):
            raise
        if _last.session is None or _last.session is not _open_session():
            cause = str(error).removesuffix("; check --address")
            raise Error(f"cannot open a session: check your network, login and clusterctl status\n{cause}") from None
        with contextlib.suppress(PySparkException):  # connect replaces a session that was lost meanwhile
            _last.session.conf.get(_PROJECT, None)  # reports the outage, and waits
    return read()


def connect(login: Login, request: Request) -> SparkSession:
    """Returns the session that this thread uses if that meets a request, or a new one if there is none.

    The caller holds lock.
    """
    if request.remote not in (None, login.url):
        raise Error("spark.remote cannot be set in conf: session() uses the cluster to which clusterctl is logged in")
    if _last.session is not None and getattr(_last.session, "is_stopped", False):
        _last.session.stop()  # a lost session would remain PySpark's default
    previous = _open_session()
    try:
        return _connect(previous, login, request)
    except PySparkException as error:
        if not is_lost(error):
            raise
    print("The previous session has ended, with its temporary views. Opening a new one.", file=sys.stderr)
    if previous := previous or _last.session:
        previous.stop()
    return _connect(_open_session(), login, request)


def _connect(previous: SparkSession | None, login: Login, request: Request) -> SparkSession:
    if previous is not None:
        if previous not in _grants:
            _adopt(previous, login)
        _grants[previous].check_target(login.target)  # getOrCreate would ignore the new URL
    elif obstacle := _obstacle_to_failover(login):
        _tell_of_one_host(obstacle)
    _last.login = login
    login.export()
    _gateways_of(login.cluster).configure(login.masters, login.address, login.credentials())
    if previous is not None:
        _grants[previous].check(previous, request)
    try:
        spark: SparkSession = _builder(login).config(map=request.settings).getOrCreate()
    except BaseException:
        if opened := _open_session():  # it stays active even if its settings fail
            _remember(opened, login)
        raise
    grants = _remember(spark, login)
    grants.check_target(login.target)  # PySpark 3.4 does not reveal its session earlier
    spark.conf.get(_PROJECT, None)
    grants.add(request)
    return spark


def _remember(spark: SparkSession, login: Login) -> Grants:
    _last.session = spark
    return _grants.setdefault(spark, Grants(login.target))


def _open_session() -> SparkSession | None:
    """Returns what getOrCreate would: the thread's active session, or else the default session of the process."""
    if not hasattr(ConnectSession, "active"):  # PySpark 3.4
        return None
    try:
        while (spark := ConnectSession.active()).is_stopped:
            spark.stop()  # in older versions, it remains active if another thread has stopped it
    except PySparkException:
        return None
    return cast(SparkSession, spark)


def _adopt(spark: SparkSession, login: Login) -> None:
    """Accepts a session that other code has opened, if it is on the right server. PySpark does not reveal its URL."""
    driver = spark.conf.get(_DRIVER_ID, None)
    servers = _clusterctl("connect", "list").get("servers") or []
    if not any(s["id"] == driver and s["service"]["requestedName"] == login.server for s in servers):
        raise Error("a session on another server or cluster is active: call spark.stop() first")
    _remember(spark, login).has_server = True
    _tell_of_one_host("it was opened before firesteel.session(); to use all masters, call spark.stop() first")


def _builder(login: Login) -> Any:
    """Returns a builder for the login's server."""
    os.environ["SPARK_CONNECT_MODE_ENABLED"] = "1"  # as SparkSession.builder.remote does
    builder = ConnectSession.builder
    if not _obstacle_to_failover(login):
        from ._channel import Builder

        return builder.channelBuilder(Builder(login.url, _gateways_of(login.cluster)))
    if has_proxy() and hasattr(builder, "channelBuilder") and _is_reachable(login.address):
        channels: Any = getattr(client, "DefaultChannelBuilder", client.ChannelBuilder)
        return builder.channelBuilder(channels(login.url, [NO_PROXY]))
    return builder.remote(login.url)


def _is_reachable(address: str) -> bool:
    """Reports whether an address accepts a connection without a proxy."""
    host, _, port = address.rpartition(":")
    try:
        socket.create_connection((host.strip("[]"), int(port)), timeout=_DIRECT_TIMEOUT).close()
    except OSError:
        return False
    return True


def _obstacle_to_failover(login: Login) -> str:
    if pyspark.__version__.startswith("3."):
        return "PySpark is older than 4.0"
    if not login.cluster:
        return "clusterctl is older than this module"
    return ""


def _tell_of_one_host(reason: str) -> None:
    print(f"firesteel: This session uses only the host of its URL, because {reason}.", file=sys.stderr)


@functools.cache
def _gateways_of(cluster: str) -> Gateways:
    return Gateways(cluster, on_choice=functools.partial(_export_address, cluster), on_new_masters=_refresh_login)


def _export_address(cluster: str, address: str) -> None:
    """Keeps a working master in SPARK_REMOTE, unless that has the cluster's name or the user has changed it."""
    login = _last.login
    if login is None or login.cluster != cluster or os.environ.get(_REMOTE) != login.url:
        return
    if login.address in login.masters and login.address != address:
        login.masters = [*{*login.masters, address}]
        login.url = login.url.replace(login.address, address, 1)
        os.environ[_REMOTE] = login.url


def _refresh_login() -> None:
    """Runs any command of clusterctl, which stores the masters' current addresses in the login."""

    def run() -> None:
        with contextlib.suppress(Error, OSError):
            _clusterctl("whoami")

    threading.Thread(target=run, name="firesteel-login", daemon=True).start()
