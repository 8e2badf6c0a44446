"""Chooses the master whose Spark Connect gateway this process uses.

A thread probes the current gateway. If that is silent or has no leader, the thread probes all gateways, and keeps the
first that responds with a leader. A timeout alone cannot tell a hung master from a slow link, but this comparison can:
a slow link delays all masters alike, so the earliest probe still wins.

Like clusterctl, it connects directly. A proxy in the environment comes last, for gateways that only the proxy reaches.
"""

from __future__ import annotations

import collections
import functools
import json
import os
import queue
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

import grpc  # type: ignore[import-untyped]

# See master/connect/gateway/probe.go.
_PROBE_METHOD = "/firesteel.Gateway/Probe"
# For its own name, a master may present the certificate of its web UI. Only the cluster's CA signs this name.
_GATEWAY_NAME = "gateway.firesteel.invalid"

# All durations are in seconds.
_PROBE_INTERVAL = 2
_PROBE_TIMEOUT = 15
# How long the current gateway is probed alone, at least. A gateway waits for a leader for 2 seconds.
_HEAD_START_OF_CURRENT = 3
_MAX_HEAD_START = 10
# How long the masters are probed before the cluster's name, which can lead probes and calls to different masters.
_HEAD_START_OF_MASTERS = 1
# How long direct connections are probed before the proxy.
_HEAD_START_OF_DIRECT = 2

NO_PROXY = ("grpc.enable_http_proxy", 0)

_OPTIONS = [
    ("grpc.max_send_message_length", 128 << 20),  # as in PySpark
    ("grpc.max_receive_message_length", 128 << 20),
    ("grpc.use_local_subchannel_pool", 1),  # each channel has its own TCP connection
    ("grpc.max_reconnect_backoff_ms", 1000),
    # Pings find a connection that a NAT gateway has forgotten. They queue behind results, so their timeout is long.
    ("grpc.keepalive_time_ms", 20_000),
    ("grpc.keepalive_timeout_ms", 60_000),
    ("grpc.keepalive_permit_without_calls", 1),
    ("grpc.http2.max_pings_without_data", 0),
]


def has_proxy() -> bool:
    """Reports whether the environment may give gRPC a proxy. It reads no variable in upper case."""
    return any(os.environ.get(name) for name in ("grpc_proxy", "https_proxy", "http_proxy"))


@dataclass(frozen=True)
class Credentials:
    """What a connection with TLS needs. A cluster without authentication has no token."""

    roots: bytes = field(repr=False)
    token: str = field(repr=False)


class Connection:
    """The channels to one gateway. Probes have their own, so that they never queue behind a large result."""

    def __init__(self, address: str, credentials: Credentials | None, *, is_master: bool, is_direct: bool) -> None:
        self.address = address
        self.route = address if is_direct else f"{address} with the proxy settings"
        self._options = [*_OPTIONS, NO_PROXY] if is_direct else _OPTIONS
        self.credentials = credentials
        self.is_master = is_master
        self.is_closed = False
        self._round_trips = collections.deque([0.0], maxlen=5)
        self.calls = self._open()
        self._probes = self._open()

    def _open(self) -> grpc.Channel:
        target = f"dns:///{self.address}"
        if self.credentials is None:
            return grpc.insecure_channel(target, self._options)
        options: list[tuple[str, int | str]] = [*self._options]
        secured = grpc.ssl_channel_credentials(self.credentials.roots)
        if token := self.credentials.token:
            secured = grpc.composite_channel_credentials(secured, grpc.access_token_call_credentials(token))
            if self.is_master:
                options.append(("grpc.ssl_target_name_override", _GATEWAY_NAME))
        return grpc.secure_channel(target, secured, options)

    def probe(self, completed: queue.SimpleQueue[tuple[Connection, grpc.Future]]) -> None:
        began = time.monotonic()

        def complete(call: grpc.Future) -> None:
            self._round_trips.append(time.monotonic() - began)
            completed.put((self, call))

        self._probes.unary_unary(_PROBE_METHOD).future(b"", timeout=_PROBE_TIMEOUT).add_done_callback(complete)

    def head_start(self) -> float:
        """Allows for the recent round trips, because a large result may congest only the path to its own master."""
        return min(_HEAD_START_OF_CURRENT + 2 * max(self._round_trips), _MAX_HEAD_START)

    def close(self) -> None:
        self.is_closed = True
        self.calls.close()
        self._probes.close()


@dataclass
class _Reply:
    """The result of a probe."""

    connection: Connection
    failure: str = ""
    lacks_leader: bool = False
    rejects_token: bool = False
    masters: list[str] = field(default_factory=list)


class Gateways:
    """The connection of this process to a cluster, which all its sessions share."""

    def __init__(self, cluster: str, on_choice: Callable[[str], None], on_new_masters: Callable[[], None]) -> None:
        """on_choice receives the current address after each check. Both callbacks run in the probing thread."""
        self._cluster = cluster
        self._on_choice = on_choice
        self._on_new_masters = on_new_masters
        self._masters: list[str] = []
        self._advertised = ""
        self._credentials: Credentials | None = None
        self._reset()
        if hasattr(os, "register_at_fork"):
            os.register_at_fork(after_in_child=self._reset)

    def _reset(self) -> None:
        """Sets the state that a forked process does not inherit."""
        self._changed = threading.Condition()
        self._thread: threading.Thread | None = None
        self._current: Connection | None = None
        self._is_doubted = False  # calls wait for the next check
        self._is_check_requested = False
        self.outage = ""  # why no gateway has responded in the last check

    def __deepcopy__(self, _: object) -> Gateways:
        """Returns this object, because PySpark copies the channel builder for newSession()."""
        return self

    def configure(self, masters: list[str], advertised: str, credentials: Credentials | None) -> None:
        """Applies the user's current login. advertised is the address in the cluster's URL."""
        with self._changed:
            self._masters, self._advertised, self._credentials = masters, advertised, credentials
            self.outage = ""
            self.doubt(self._current)

    def connection(self, timeout: float) -> Connection | None:
        """Returns the connection for a call, or None if there is none within the timeout."""
        with self._changed:
            if self._thread is None:
                self._thread = threading.Thread(target=self._watch, name="firesteel-gateways", daemon=True)
                self._thread.start()
            return self._changed.wait_for(lambda: None if self._is_doubted else self._current, timeout)

    def doubt(self, connection: Connection | None) -> None:
        """Reports that a call has failed, so that its connection is checked before the next one."""
        with self._changed:
            if connection is self._current:
                self._is_doubted = self._is_check_requested = True
                self._changed.notify_all()

    def _watch(self) -> None:
        """Runs until the process exits, because child processes need a working master even after stop()."""
        while True:
            with self._changed:
                self._is_check_requested = False
            try:
                reply = self._check()
            except (RuntimeError, ValueError, KeyError) as error:  # no thread for gRPC, or an invalid response
                reply = None
                self._publish(self._current, f"  the masters could not be probed: {error!r}")
            # A master logs each rejected token, so probes pause until a new login or a failed call.
            interval = None if reply and reply.rejects_token else _PROBE_INTERVAL
            with self._changed:
                self._changed.wait_for(lambda: self._is_check_requested, interval)

    def _publish(self, chosen: Connection | None, failures: str) -> None:
        with self._changed:
            self._current, self._is_doubted = chosen, self._is_check_requested
            self.outage = "" if chosen else failures
            self._changed.notify_all()

    def _check(self) -> _Reply | None:
        """Makes the best gateway the current one, and returns its reply."""
        previous = self._current
        opened: list[Connection] = []
        best, failures = None, {}
        for reply in self._probe_in_turn(opened):
            if reply.failure:
                failures[reply.connection.route] = reply.failure
            elif reply.lacks_leader:  # it still delivers the results of running queries
                best = best or reply
            else:
                best = reply
                break
        chosen = best.connection if best else None
        if chosen:
            self._on_choice(chosen.address)
        self._publish(chosen, "\n".join(f"  {at}: {why}" for at, why in sorted(failures.items())))
        for connection in (previous, *opened):
            if connection and connection is not chosen:
                connection.close()
        if best and not set(best.masters) <= set(self._masters):
            self._masters = best.masters
            self._on_new_masters()
        return best

    def _probe_in_turn(self, opened: list[Connection]) -> Iterator[_Reply]:
        """Probes each group of candidates when the earlier ones have replied, or their head start has passed."""
        completed: queue.SimpleQueue[tuple[Connection, grpc.Future]] = queue.SimpleQueue()
        pending = 0
        for connections, head_start in self._candidates():
            opened.extend(connections)
            pending += len(connections)
            for connection in connections:
                connection.probe(completed)
            deadline = time.monotonic() + head_start
            while pending:
                try:
                    connection, call = completed.get(timeout=max(deadline - time.monotonic(), 0))
                except queue.Empty:
                    break
                pending -= 1
                yield self._read(connection, call)

    def _candidates(self) -> Iterator[tuple[list[Connection], float]]:
        credentials = self._credentials
        if self._current and self._current.credentials == credentials:
            yield [self._current], self._current.head_start()
        names = {self._advertised} - set(self._masters)
        routes = [True, False] if has_proxy() else [True]
        for is_direct in routes:
            connect = functools.partial(Connection, credentials=credentials, is_direct=is_direct)
            # These include the current master, because only the connection may be lost, as after a laptop's sleep.
            yield [connect(at, is_master=True) for at in self._masters], _HEAD_START_OF_MASTERS
            head_start = _PROBE_TIMEOUT + 1 if is_direct == routes[-1] else _HEAD_START_OF_DIRECT
            yield [connect(at, is_master=False) for at in names], head_start

    def _read(self, connection: Connection, call: grpc.Future) -> _Reply:
        code, details = call.code(), call.details() or ""
        if code in (grpc.StatusCode.UNAUTHENTICATED, grpc.StatusCode.PERMISSION_DENIED):
            return _Reply(connection, rejects_token=True)  # the user's next call shows the reason
        if code == grpc.StatusCode.DEADLINE_EXCEEDED:
            return _Reply(connection, failure=f"no response within {_PROBE_TIMEOUT} seconds")
        if code != grpc.StatusCode.OK:
            return _Reply(connection, failure=details.rpartition(f"{connection.address}: ")[2] or code.name)
        status = json.loads(call.result())
        if status["cluster"] != self._cluster:
            return _Reply(connection, failure="it belongs to another cluster; after a restore, open a new session")
        return _Reply(connection, lacks_leader=not status["hasLeader"], masters=status.get("gateways", []))
