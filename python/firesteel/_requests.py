"""Remembers what each call of session() has asked for, so that a later call cannot silently contradict it."""

from __future__ import annotations

import os
import threading
import weakref
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from pyspark.errors import PySparkException
from pyspark.sql import SparkSession
from pyspark.sql.connect.proto import ConfigRequest, KeyValue
from pyspark.sql.utils import to_str

from . import Error

_CATALOG = "spark.firesteel.catalog"
# The gateway's warning of a setting that only a new server could get. See master/connect/gateway/settings.go.
_NOT_APPLIED = "is already running with other values"
# No Spark property has this name.
_PROJECT_KEY = "the project"


class Request:
    """The project and the settings that one call asks for."""

    def __init__(self, project: Path | None, conf: Mapping[str, Any], of_project: Mapping[str, str]) -> None:
        """of_project has the properties that the project sets unless conf has them."""
        self.settings = {key: to_str(value) for key, value in conf.items()}
        self.remote = self.settings.pop("spark.remote", None)
        self.values = {**self.settings, _PROJECT_KEY: str(project)} if project else self.settings
        self.defaults = {key: value for key, value in of_project.items() if key not in conf}


@dataclass
class _Claim:
    """A value, and the threads that have asked for it."""

    value: str | None
    threads: weakref.WeakSet[threading.Thread] = field(default_factory=weakref.WeakSet)

    def other_thread(self) -> threading.Thread | None:
        return next((t for t in self.threads if t.is_alive() and t is not threading.current_thread()), None)


class Grants:
    """The requests that one session has met."""

    def __init__(self, target: tuple[str, str]) -> None:
        """target has the cluster and the name of the server."""
        self.target = target
        self.has_server = False  # until then, any query would start a server without the settings
        self._process = os.getpid()
        self._claims: dict[str, _Claim] = {}

    def check_target(self, target: tuple[str, str]) -> None:
        if target != self.target:
            raise Error(f"a session on another server or cluster is active: {self._advice()}")

    def check(self, spark: SparkSession, request: Request) -> None:
        """Raises Error if the session cannot meet a request, or only at the expense of another thread or process."""
        wanted = {**request.defaults, **request.values}
        changed = [key for key, claim in self._claims.items() if wanted.get(key, claim.value) != claim.value]
        added = [key for key in request.settings if key not in self._claims]
        if self._is_inherited() and (keys := changed + added):
            raise Error(f"cannot change {', '.join(keys)} in this session: {self._advice()}")
        for key in changed:
            if thread := self._claims[key].other_thread():
                raise Error(
                    f"cannot change {key} in this session: the running thread {thread.name} has asked for another "
                    "value. Use the same value in all threads, or use separate processes"
                )
        if not self.has_server:
            return
        # The gateway would reject another catalog too, but then also the session's later queries.
        catalog = (request.settings.get(_CATALOG) or "").strip()
        if _CATALOG in changed + added and catalog != (spark.conf.get(_CATALOG, None) or "").strip():
            raise Error(f"team catalog not selected: a session keeps the catalog that it began with; {self._advice()}")
        for key in changed + added:
            if key in request.settings:
                _change(spark, key, request.settings[key])
                self._claims.pop(key, None)

    def add(self, request: Request) -> None:
        """Records a request that the session's server has accepted."""
        self.has_server = True
        for key, value in request.defaults.items():
            if key in self._claims and self._claims[key].value != value:
                del self._claims[key]
        for key, wanted in request.values.items():
            if key not in self._claims or self._claims[key].value != wanted:
                self._claims[key] = _Claim(wanted)
            self._claims[key].threads.add(threading.current_thread())

    def _is_inherited(self) -> bool:
        return self._process != os.getpid()

    def _advice(self) -> str:
        if self._is_inherited():  # stop() would close the parent's session
            return 'a forked process shares the session of its parent, so use the start method "spawn"'
        return "call spark.stop() first"


def is_lost(error: PySparkException) -> bool:
    """Reports whether an error means that the session has ended."""
    return any(text in str(error) for text in ("Spark Connect session lost", "INVALID_HANDLE.SESSION_C"))


def _change(spark: SparkSession, key: str, value: str | None) -> None:
    """Sets a property. Unlike PySpark's builder, it fails if the previous value remains in effect."""
    operation = ConfigRequest.Operation(set=ConfigRequest.Set(pairs=[KeyValue(key=key, value=value)]))
    try:
        is_fixed = any(_NOT_APPLIED in warning for warning in spark.client.config(operation).warnings)
    except PySparkException as error:
        if "CANNOT_MODIFY_" not in str(error):
            raise
        is_fixed = spark.conf.get(key, None) != value
    if is_fixed:
        raise Error(
            f"cannot change {key} in this session: its server keeps the value that it was started with; "
            "call spark.stop() first"
        )
