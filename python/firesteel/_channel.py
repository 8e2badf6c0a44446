"""A gRPC channel for PySpark that sends each call to the current gateway.

PySpark repeats a call that fails with UNAVAILABLE, and resumes a query after its last response. This channel therefore
only reports the loss of a gateway with that status, and holds the next attempt until there is a gateway again.
"""

from __future__ import annotations

import contextlib
import copy
import functools
import os
import re
import sys
import threading
import uuid
from collections.abc import Callable, Iterator
from typing import Any

import grpc  # type: ignore[import-untyped]
from pyspark.sql.connect.client import DefaultChannelBuilder

from . import Error, _local_files
from ._gateways import Connection, Gateways

# How many seconds a call waits for a master. PySpark retries for about as long.
_PATIENCE = 600
# How many seconds Ctrl-C, stop() and the exit of the process wait for a master, and for its response.
_PATIENCE_TO_STOP = 10
# See master/connect/gateway/errors.go.
_OUTAGE_TRAILER = "firesteel-outage"
# See master/connect/gateway/parameters.go.
_PARENT = "firesteel-parent"


class _Unavailable(grpc.RpcError):
    """Makes PySpark repeat a call."""

    def code(self) -> grpc.StatusCode:
        return grpc.StatusCode.UNAVAILABLE

    def details(self) -> str:
        return str(self)

    def trailing_metadata(self) -> None:
        return None


class Builder(DefaultChannelBuilder):
    """Takes only the session's parameters from its URL."""

    def __init__(self, url: str, gateways: Gateways) -> None:
        super().__init__(re.sub(r"^sc://\[.*?]", "sc://cluster", url))  # PySpark 4.0 rejects an IPv6 address
        self._gateways = gateways
        session = str(uuid.uuid4())
        self.set(self.PARAM_SESSION_ID, session)
        self.set(_PARENT, session)

    def __deepcopy__(self, memo: dict[int, object]) -> Builder:
        """Returns the builder of newSession() or cloneSession(), which shares the connections."""
        other = copy.copy(self)
        other._params = dict(self._params)
        return other

    def toChannel(self) -> grpc.Channel:
        return _Channel(self._gateways, self.getDefault("server", "default"))


class _Channel:
    """Implements the part of grpc.Channel that PySpark uses."""

    def __init__(self, gateways: Gateways, server: str) -> None:
        self._gateways = gateways
        self._server = server
        self._process = os.getpid()
        self._is_closed = False
        # Set from a release that has timed out until the next response. PySpark's stop() waits for all releases.
        self._is_server_silent = False

    def close(self) -> None:
        self._is_closed = True

    def unary_unary(self, method: str, **codecs: Any) -> Callable[..., Any]:
        special: dict[str, Callable[..., Any]] = {
            "FetchErrorDetails": self._fetch_error,
            "Interrupt": self._interrupt,
            "ReleaseExecute": self._release_query,
            "ReleaseSession": self._release_session,
        }
        call = special.get(method.rpartition("/")[2], self._call)
        return functools.partial(call, _sender("unary_unary", method, codecs))

    def stream_unary(self, method: str, **codecs: Any) -> Callable[..., Any]:
        return functools.partial(self._call, _sender("stream_unary", method, codecs))

    def unary_stream(self, method: str, **codecs: Any) -> Callable[..., Any]:
        return functools.partial(self._stream, _sender("unary_stream", method, codecs))

    def _call(self, send: Callable[..., Any], request: Any, **options: Any) -> Any:
        with self._attempt(is_stopping=_is_exiting()) as connection:
            return send(connection, request, **options)

    def _call_briefly(self, send: Callable[..., Any], request: Any, options: dict[str, Any]) -> Any:
        """Sends a call that stops work. It raises Error instead of waiting out an outage."""
        with self._attempt(is_stopping=True) as connection:
            return send(connection, request, **{**options, "timeout": _PATIENCE_TO_STOP})

    def _stream(self, send: Callable[..., Any], request: Any, **options: Any) -> Iterator[Any]:
        if _is_exiting() and hasattr(request, "plan") and request.plan.command.HasField("ml_command"):
            # PySpark's exit handler clears the session's models, which tells the server that its client has exited.
            if os.getpid() != self._process:
                raise Error("the session belongs to the parent of this process")  # the handler ignores errors
            options["timeout"] = _PATIENCE_TO_STOP
        with self._attempt(is_stopping=_is_exiting()) as connection:
            responses = send(connection, request, **options)
            try:
                for response in responses:
                    self._is_server_silent = False
                    yield response
            finally:
                responses.cancel()

    def _fetch_error(self, send: Callable[..., Any], request: Any, **options: Any) -> Any:
        details = self._call(send, request, **options)
        _local_files.explain(details, self._server)
        return details

    def _interrupt(self, send: Callable[..., Any], request: Any, **options: Any) -> Any:
        cause = sys.exc_info()[1]
        try:
            return self._call_briefly(send, request, options)
        except Error:
            if not isinstance(cause, KeyboardInterrupt):
                raise
        # PySpark also releases the query, which cancels it.
        _tell("The query may still be running. It is canceled when this process reaches its server again.")
        raise cause

    def _release_query(self, send: Callable[..., Any], request: Any, **options: Any) -> None:
        """Returns nothing, because PySpark ignores the response."""
        if not self._is_server_silent:
            with contextlib.suppress(Error):
                self._call_briefly(send, request, options)
                return
            self._is_server_silent = True
        if request.HasField("release_all"):  # which includes all partial releases
            self._send_later(send, request, options)

    def _release_session(self, send: Callable[..., Any], request: Any, **options: Any) -> Any:
        try:
            return self._call_briefly(send, request, options)
        except Error:
            _tell("The session may still be open. It is closed when this process reaches its server again.")
            self._send_later(send, request, options)
            raise

    def _send_later(self, send: Callable[..., Any], request: Any, options: dict[str, Any]) -> None:
        """Delivers a release after the outage, unless the process exits first."""

        def deliver() -> None:
            channel = _Channel(self._gateways, self._server)  # this one may be closed meanwhile
            for _ in range(_PATIENCE // _PATIENCE_TO_STOP):
                try:
                    channel._call_briefly(send, request, options)
                    return
                except (Error, _Unavailable):
                    self._gateways.connection(_PATIENCE_TO_STOP)
                except grpc.RpcError:  # the session or the token has ended
                    return

        with contextlib.suppress(RuntimeError):  # the process is exiting
            threading.Thread(target=deliver, name="firesteel-release", daemon=True).start()

    @contextlib.contextmanager
    def _attempt(self, *, is_stopping: bool) -> Iterator[Connection]:
        """Provides the connection for a call, and translates its failure."""
        connection = self._await_connection(is_stopping)
        try:
            yield connection
        except ValueError:  # gRPC's error for a closed channel
            if not connection.is_closed:
                raise
            raise _Unavailable(f"lost the connection to {connection.address}") from None
        except grpc.RpcError as error:
            is_outage = _OUTAGE_TRAILER in dict(error.trailing_metadata() or ())
            has_waited = is_outage or error.code() == grpc.StatusCode.DEADLINE_EXCEEDED
            if is_stopping and has_waited:
                raise Error(f"no response from the Spark Connect server through {connection.address}") from None
            if is_outage:
                _tell(f"Retrying, because {error.details()}")
            elif not _is_lost(connection, error):
                raise
            self._gateways.doubt(connection)
            raise _Unavailable(error.details()) from None

    def _await_connection(self, is_stopping: bool) -> Connection:
        has_told = False
        # Seconds are counted instead of read from a clock, which may include the sleep of a laptop.
        for _ in range(_PATIENCE_TO_STOP if is_stopping else _PATIENCE):
            if self._is_closed:
                raise Error("the session has been stopped: call firesteel.session() for a new one")
            if is_stopping and self._gateways.outage:
                break
            if connection := self._gateways.connection(timeout=1):
                if has_told:
                    _tell(f"Reconnected through {connection.address}.")
                return connection
            if self._gateways.outage and not has_told and not is_stopping:
                has_told = True
                _tell(f"No master is reachable. Retrying for {_PATIENCE // 60} minutes.\n{self._gateways.outage}")
        raise Error(f"no master is reachable: check your network and clusterctl status\n{self._gateways.outage}")


def _sender(kind: str, method: str, codecs: dict[str, Any]) -> Callable[..., Any]:
    """Returns a function that calls a method on any connection."""
    codecs.pop("_registered_method", None)  # this optimization requires a channel that stays open

    def send(connection: Connection, request: Any, **options: Any) -> Any:
        return getattr(connection.calls, kind)(method, **codecs)(request, **options)

    return send


def _is_lost(connection: Connection, error: grpc.RpcError) -> bool:
    """Reports whether an error comes from the connection instead of the server."""
    if error.code() == grpc.StatusCode.CANCELLED:
        return connection.is_closed
    if error.code() == grpc.StatusCode.UNKNOWN:  # some versions of gRPC report a closed socket like this
        return str(error.details()).startswith("Stream removed")
    return bool(error.code() == grpc.StatusCode.UNAVAILABLE)


def _is_exiting() -> bool:
    """Reports whether this is an exit handler."""
    main = threading.main_thread()
    return threading.current_thread() is main and not main.is_alive()


def _tell(text: str) -> None:
    print(f"firesteel: {text}", file=sys.stderr, flush=True)
