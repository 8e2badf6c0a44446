"""Checks the paths that a script gives to Spark's readers. Spark's own plans no longer have their wildcards."""

from __future__ import annotations

import functools
import importlib.machinery
import os
import re
import sys
import types
from collections.abc import Callable, Iterator
from typing import Any

from .files import MissingFiles, matches_on_disk
from .verdict import Verdict, not_sent

READER_METHODS = ("load", "csv", "json", "orc", "parquet", "text", "xml")
CONTEXT_METHODS = ("textFile", "wholeTextFiles", "binaryFiles", "binaryRecords", "pickleFile", "sequenceFile")
# The class in each module of PySpark 3 and 4 that takes paths.
CLASSES = {
    "pyspark.context": "SparkContext",
    "pyspark.core.context": "SparkContext",
    "pyspark.sql.session": "SparkSession",
    "pyspark.sql.readwriter": "DataFrameReader",
    "pyspark.sql.streaming.readwriter": "DataStreamReader",
    "pyspark.sql.connect.session": "SparkSession",
    "pyspark.sql.connect.readwriter": "DataFrameReader",
    "pyspark.sql.connect.streaming.readwriter": "DataStreamReader",
}
PATH_IN_SQL = re.compile(
    r"\b(?:avro|binaryfile|csv|json|orc|parquet|text|xml)`?\.`([^`]+)`"
    r"|\bview\b.*?\boptions\s*\(.*?\bpath['\"]?\s*=?\s*['\"]([^'\"]+)",
    re.IGNORECASE | re.DOTALL,
)
GLOB_TOKEN = re.compile(r"\\.|\[[!^]?[^\]]+\]|.", re.DOTALL)


def glob_expression(pattern: str) -> str:
    """Returns the regular expression for a glob of Hadoop."""
    translated = []
    open_braces = 0
    for token in GLOB_TOKEN.findall(pattern):
        if token == "{":
            open_braces += 1
            translated.append("(?:")
        elif token == "}" and open_braces:
            open_braces -= 1
            translated.append(")")
        elif token == "," and open_braces:
            translated.append("|")
        elif token.startswith("[") and len(token) > 1:
            translated.append(token.replace("[!", "[^", 1))
        else:
            translated.append({"*": "[^/]*", "?": "[^/]"}.get(token, re.escape(token[-1])))
    return "".join(translated)


class Reads:
    def __init__(self, files: MissingFiles, verdict: Verdict) -> None:
        self.files = files
        self.verdict = verdict

    def pattern_in_project(self, path: str) -> str | None:
        """Resolves a path as Spark does, which is not affected by os.chdir."""
        local = re.sub(r"^file:(//(?=/))?", "", path)
        if ":" in local.partition("/")[0]:
            return None
        absolute = os.path.join(os.path.normpath(os.path.join(self.files.root, local)), "")
        inside = [absolute[len(prefix) : -1] for prefix in self.files.prefixes if absolute.startswith(prefix)]
        return inside[0] if inside else None

    def missing_matches(self, pattern: str, options: dict[str, Any]) -> Iterator[str]:
        """Yields the missing files that Spark would read. It skips hidden ones, and directories but partitions."""
        is_recursive = str(options.get("recursivefilelookup")).lower() == "true"
        directory = r"/[^/._][^/]*" if is_recursive else r"/[^/.][^/]*=[^/]*"
        top = f"/{glob_expression(pattern)}" if pattern else ""
        try:
            selected = re.compile(rf"{top}(({directory})*/[^/]+)?")
            file_filter = re.compile(r"(?![._])" + glob_expression(str(options.get("pathglobfilter") or "*")))
        except re.error:  # Spark reports an invalid pattern
            return
        for name in list(self.files.groups):
            is_read = selected.fullmatch(f"/{name}") and file_filter.fullmatch(os.path.basename(name))
            if is_read and self.files.lacks_file(name):
                yield name

    def check(self, paths: Any, options: dict[str, Any]) -> None:
        for path in paths if isinstance(paths, (list, tuple)) else [paths]:
            pattern = self.pattern_in_project(path) if isinstance(path, str) else None
            name = None if pattern is None else next(self.missing_matches(pattern, options), None)
            if pattern is None or name is None:
                continue
            self.verdict.note_use(name)
            # Otherwise Spark reports a missing path, which a script may expect before it has written its output.
            if not pattern or matches_on_disk(self.files.root, re.sub(r"\{.*\}", "*", pattern)):
                raise not_sent(name)

    def before_option(self, reader: Any, key: str, value: Any) -> None:
        options_of(reader)[key.lower()] = value

    def before_options(self, reader: Any, **options: Any) -> None:
        options_of(reader).update((key.lower(), value) for key, value in options.items())

    def before_read(self, reader: Any, *args: Any, **keywords: Any) -> None:
        options = {**options_of(reader), **{key.lower(): v for key, v in keywords.items() if v is not None}}
        self.check(args[0] if args else options.get("path", options.get("paths")), options)

    def before_parquet(self, reader: Any, *paths: Any, **keywords: Any) -> None:
        for path in paths or [keywords.get("path")]:
            self.before_read(reader, path, **keywords)

    def before_rdd(self, _: Any, *args: Any, **keywords: Any) -> None:
        paths = args[0] if args else keywords.get("name", keywords.get("path"))
        self.check(re.split(r",(?![^{]*\})", str(paths)), {})

    def before_sql(self, _: Any, *args: Any, **keywords: Any) -> None:
        query = args[0] if args else keywords.get("sqlQuery")
        self.check([file or view for file, view in PATH_IN_SQL.findall(str(query))], {})

    def observe(self, cls: type) -> None:
        observers: dict[str, Callable[..., None]] = {
            **dict.fromkeys(READER_METHODS, self.before_read),
            **dict.fromkeys(CONTEXT_METHODS, self.before_rdd),
            "parquet": self.before_parquet,
            "option": self.before_option,
            "options": self.before_options,
            "sql": self.before_sql,
        }
        for name, observer in observers.items():
            if name in vars(cls):
                setattr(cls, name, observed(vars(cls)[name], observer))


def options_of(reader: Any) -> dict[str, Any]:
    options: dict[str, Any] = vars(reader).setdefault("_firesteel_options", {})
    return options


def observed(method: Callable[..., Any], observer: Callable[..., None]) -> Callable[..., Any]:
    @functools.wraps(method)
    def call(*args: Any, **keywords: Any) -> Any:
        observer(*args, **keywords)
        return method(*args, **keywords)

    return call


class ImportHook:
    """Is the finder and loader of the modules in CLASSES. Most processes never import them."""

    def __init__(self, reads: Reads) -> None:
        self.reads = reads

    def find_spec(self, name: str, path: Any, target: Any = None) -> importlib.machinery.ModuleSpec | None:
        spec: Any = importlib.machinery.PathFinder.find_spec(name, path, target) if name in CLASSES else None
        if spec:
            spec.loader_state = spec.loader
            spec.loader = self
        return spec or None

    def create_module(self, _: object) -> None:
        return None

    def exec_module(self, module: types.ModuleType) -> None:
        spec: Any = module.__spec__
        spec.loader = spec.loader_state
        module.__loader__ = spec.loader
        # Before Python 3.10, zipimport has no exec_module.
        exec(spec.loader.get_code(spec.name), vars(module))  # noqa: S102
        self.reads.observe(vars(module).get(CLASSES[spec.name], object))


def install(files: MissingFiles, verdict: Verdict) -> None:
    sys.meta_path.insert(0, ImportHook(Reads(files, verdict)))
