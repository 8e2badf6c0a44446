"""Fails a job in which a relative path would mean different files to Spark and to Python.

It reads the requests of the process to Spark Connect. The two have one base, unless the script has changed its working
directory, or the job is from before an upgrade that has given it a job directory. Such a job fails only if both use the
path, since most of them have no such path.
"""

from __future__ import annotations

import contextlib
import importlib
import os
import re
import sys
from collections.abc import Callable, Iterator
from typing import Any

from firesteel_os_functions import Replacement

HERE = os.path.dirname(os.path.abspath(__file__))
# See JobBase.java.
BASE_PROPERTY = "spark.firesteel.storage.base"
# How many paths of Python a process remembers.
MAX_PATHS = 100_000

FILE_FORMATS = "avro|binaryfile|csv|delta|hudi|image|json|libsvm|orc|parquet|text|xml"
PATH_IN_SQL = re.compile(
    rf"\b(?:{FILE_FORMATS})`?\.`(?P<file>[^`]+)`|\b(?:directory|inpath)\s+['\"](?P<directory>[^'\"]+)",
    re.IGNORECASE,
)
PATH_OF_VIEW = re.compile(
    r"\bview\b.*\boptions\s*\(.*?\bpath['\"]?\s*=?\s*['\"](?P<view>[^'\"]+)", re.IGNORECASE | re.DOTALL
)
# These have most of a plan's size, and no paths.
SKIPPED_MESSAGES = {"Expression", "DataType", "RelationCommon", "LocalRelation"}

# See relative_paths.go.
HAS_TWO_BASES = os.path.exists(os.path.join(HERE, "two-bases"))


def paths_in_sql(text: str) -> Iterator[str]:
    for pattern in (PATH_IN_SQL, PATH_OF_VIEW):
        for match in pattern.finditer(text):
            yield match[str(match.lastgroup)]


def paths_of_source(message: Any, source: str, paths: list[str]) -> list[str]:
    """Returns the paths of a reader or writer. Other sources than files also accept the name of a table."""
    paths = paths + [value for key, value in message.options.items() if key.lower() == "path"]
    if source and not re.fullmatch(FILE_FORMATS, source, re.IGNORECASE):
        paths = [path for path in paths if "/" in path]
    return paths + [value for key, value in message.options.items() if key.lower() == "checkpointlocation"]


def paths_of(message: Any) -> list[str]:
    """Returns the paths in one message of a request. The location of a table is relative to its database instead."""
    kind = message.DESCRIPTOR.full_name.removeprefix("spark.connect.")
    if kind == "Read.DataSource":
        return paths_of_source(message, message.format, list(message.paths))
    if kind == "WriteOperation" and not message.HasField("table"):
        return paths_of_source(message, message.source, [message.path])
    if kind == "WriteStreamOperationStart":
        return paths_of_source(message, message.format, [message.path])
    if kind in {"MlCommand.Read", "MlCommand.Write"}:
        return [message.path]
    if kind == "KeyValue" and message.key.lower() == "spark.sql.streaming.checkpointlocation":
        return [message.value]
    field = {"SQL": "query", "SqlCommand": "sql", "Read.NamedTable": "unparsed_identifier"}.get(kind)
    return list(paths_in_sql(getattr(message, field))) if field else []


def is_relative(path: str) -> bool:
    return bool(path) and not path.startswith("/") and ":" not in path.partition("/")[0]


def relative_paths(request: Any) -> Iterator[str]:
    messages = [request]
    while messages:
        message = messages.pop()
        yield from filter(is_relative, paths_of(message))
        for field, value in message.ListFields():
            kind = field.message_type
            if kind is None or kind.name in SKIPPED_MESSAGES or kind.GetOptions().map_entry:
                continue
            messages.extend([value] if hasattr(value, "ListFields") else value)


class TwoLocationsError(BaseException):
    """Ends the script. It is no Exception, because scripts catch those to find out whether a file exists."""


def fail(path: str, base: str, directory: str) -> None:
    remedy = "Give Spark an absolute path"
    if HAS_TWO_BASES:
        remedy += ", or see spark.firesteel.pathBase in docs/reference/connect.md"
    raise TwoLocationsError(
        f'Relative path has two locations: Spark resolves "{path}" in {base}, and Python in {directory}. {remedy}.'
    )


def parents(path: str) -> Iterator[str]:
    """Yields an absolute path and its directories."""
    while path != os.path.dirname(path):
        yield path
        path = os.path.dirname(path)


class Uses:
    """Compares the paths that Python uses with those at which it would look for Spark's files."""

    def __init__(self) -> None:
        self.is_watching = False
        # The paths that Python has used, and their directories.
        self.of_python: set[str] = set()
        # The arguments of fail, by the place that Python gives each relative path of Spark.
        self.of_spark: dict[str, tuple[str, str, str]] = {}

    def audit(self, event: str, args: tuple[Any, ...]) -> None:
        if event == "os.chdir":
            self.watch()
        elif self.is_watching and event in {"open", "os.listdir", "os.scandir"}:
            self.add_of_python(args[0])

    def watch(self) -> None:
        if not self.is_watching:
            self.is_watching = True
            for name in ("stat", "lstat"):  # they raise no audit event
                Replacement(name, self.stat)

    def stat(self, original: Callable[..., Any], path: Any, **options: Any) -> Any:
        self.add_of_python(path)
        return original(path, **options)

    def add_of_python(self, given: Any) -> None:
        if not isinstance(given, (str, os.PathLike)):
            return
        for path in parents(os.path.abspath(os.fsdecode(given))):
            if path in self.of_spark:
                fail(*self.of_spark[path])
            if len(self.of_python) < MAX_PATHS:
                self.of_python.add(path)

    def add_of_spark(self, path: str, base: str, directory: str) -> None:
        without_glob = re.sub(r"/[^/]*[*?\[{].*", "", os.path.join(directory, path))
        place = os.path.normpath(without_glob)
        if place in self.of_python and place != directory:
            fail(path, base, directory)
        if place != directory:
            self.of_spark[place] = (path, base, directory)


uses = Uses()


def check(path: str, base: str, directory: str) -> None:
    """Checks a relative path that the script has given to Spark while it was in a directory."""
    # On another file system, the bases differ in stock Spark too. Below /proc, Spark reports why it has no base.
    if not base.startswith("/") or base.startswith("/proc/"):
        return
    base = os.path.realpath(base)
    if base == directory:
        return
    if not uses.is_watching:  # for example, a catalog's relative warehouse has kept Spark's base
        fail(path, base, directory)
    uses.add_of_spark(path, base, directory)


def is_job_directory(directory: str) -> bool:
    """Returns False in a child process that has been started elsewhere."""
    with open(os.path.join(HERE, "directory"), "rb") as file:
        return os.path.samefile(file.read(), directory)


class Watcher:
    """Checks the requests of one session."""

    def __init__(self, config: Callable[..., Any]) -> None:
        self.config = config
        self.base: str | None = None
        # Python's working directory at the use of each path that has not been checked yet.
        self.unchecked: dict[str, str] = {}

    def wrap(self, call: Callable[..., Any], can_request_base: bool) -> Callable[..., Any]:
        def watched(request: Any, *args: Any, **options: Any) -> Any:
            # If the server is unreachable, the next request retries.
            with contextlib.suppress(Exception):
                self.collect(request)
                if can_request_base:
                    self.check(request, options.get("metadata"))
            return call(request, *args, **options)

        return watched

    def collect(self, request: Any) -> None:
        directory = os.getcwd()
        if self.base != directory:
            self.unchecked.update((path, directory) for path in relative_paths(request))

    def check(self, request: Any, metadata: Any) -> None:
        if self.unchecked and self.base is None:
            self.base = self.request_base(request, metadata)
        for path in list(self.unchecked):
            check(path, self.base or "", self.unchecked.pop(path))

    def request_base(self, request: Any, metadata: Any) -> str:
        config_request = importlib.import_module("pyspark.sql.connect.proto").ConfigRequest(
            session_id=request.session_id, user_context=request.user_context, client_type=request.client_type
        )
        if observed := getattr(request, "client_observed_server_side_session_id", ""):
            config_request.client_observed_server_side_session_id = observed
        config_request.operation.get_option.keys.append(BASE_PROPERTY)
        return "".join(pair.value for pair in self.config(config_request, metadata=metadata).pairs)


def watch_stubs() -> None:
    stub = importlib.import_module("pyspark.sql.connect.proto.base_pb2_grpc").SparkConnectServiceStub
    initialize = stub.__init__

    def initialize_watched(self: Any, *args: Any, **options: Any) -> None:
        initialize(self, *args, **options)
        watcher = Watcher(self.Config)
        for method in ("ExecutePlan", "AnalyzePlan", "ReattachExecute", "ReleaseExecute"):
            if hasattr(self, method):
                setattr(self, method, watcher.wrap(getattr(self, method), can_request_base=True))
        # An earlier request would start the server without the settings of the script's builder.
        self.Config = watcher.wrap(self.Config, can_request_base=False)

    stub.__init__ = initialize_watched


class ImportHook:
    """Calls watch_stubs when the process imports the client. Most child processes of a job never do."""

    def __init__(self) -> None:
        self.is_done = False

    def find_spec(self, name: str, *_: object) -> None:
        if name == "pyspark.sql.connect.client.core" and not self.is_done:
            self.is_done = True
            with contextlib.suppress(ImportError):  # PySpark reports missing packages
                watch_stubs()


sys.meta_path.insert(0, ImportHook())
sys.addaudithook(uses.audit)
if HAS_TWO_BASES or not is_job_directory(os.curdir):
    uses.watch()
