"""Opens a Spark session on a Firesteel cluster, with the Python version, packages and modules of your project."""

from __future__ import annotations

import atexit
import functools
import importlib.metadata
import json
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from pyspark.sql import SparkSession

__all__ = ["Error", "session"]

_MARKERS = ("pyproject.toml", "requirements.txt", "setup.py")
_PROJECT = "spark.firesteel.python.project"
_PATH = "spark.firesteel.python.project.path"
_STATUS = "spark.firesteel.service.pythonStatus"

# A notebook calls session() after every edit. Warnings are repeated, but notes are not.
_shown_notes: set[str] = set()


class Error(RuntimeError):
    """A problem with the login, the connection, the project or the build of its environment."""


def session(
    project: str | os.PathLike[str] | None = None,
    *,
    server: str | None = None,
    conf: Mapping[str, str | int | float | bool] | None = None,
    quiet: bool = False,
) -> SparkSession:
    """Returns a Spark Connect session on the cluster to which clusterctl is logged in.

    The session uses any master that works, and SparkSession.builder.getOrCreate() returns it too.
    Call this function again after an edit or a new dependency. That updates the same session, which keeps its
    temporary views. In a job that was submitted with --project, it returns the job's session.

    All threads share that session. This function raises Error if it is on another server, cluster or team catalog,
    or if the call would change a setting that its server or another running thread depends on.

    project is a directory. By default it is the nearest one, from the script or the notebook upwards, that has a
    pyproject.toml, requirements.txt or setup.py. server names a Spark Connect server, conf has Spark properties, and
    quiet hides the progress of a build.
    """
    try:
        from pyspark.sql import SparkSession
    except ImportError as error:
        raise Error("PySpark not found: install pyspark-client in the cluster's Spark version") from error
    settings: dict[str, Any] = dict(conf or {})
    if "FIRESTEEL_PROJECT" in os.environ:
        if server is not None:
            print(f"firesteel: server={server!r} is ignored, because a job uses its own session.", file=sys.stderr)
        return SparkSession.builder.config(map=settings).getOrCreate()
    from . import _requests, _session  # a job has only this file

    with _session.lock, tempfile.TemporaryDirectory(prefix="firesteel-") as directory:
        login = _session.Login(server)
        root = Path(os.path.abspath(project)) if project else _default_project()
        packed = _pack(root, directory) if root else None
        spark = _session.connect(login, _requests.Request(root, settings, packed["properties"] if packed else {}))
        if packed is None:
            return spark
        if spark.conf.get("spark.firesteel.service.sessionPython", None) != "true":
            raise Error("projects are not supported by this server: upgrade the cluster, and stop the server")
        for key, value in _send(spark, packed).items():
            spark.conf.set(key, settings.get(key, value))
    _await_build(spark, quiet)
    return spark


def _send(spark: SparkSession, packed: Any) -> dict[str, str]:
    """Adds the archives that the session lacks, and returns the properties that select them.

    The search path ends with the name of the files' attributes. When it changes, the server starts new Python
    processes, which apply the attributes of that name.
    """
    properties: dict[str, str] = dict(packed["properties"])
    missing = []
    if spark.conf.get(_PROJECT, None) != properties[_PROJECT]:
        missing.append(packed["archive"])
    attributes = packed["attributes"]
    properties[_PATH] += ":" + attributes.rpartition("#")[2]
    if missing or spark.conf.get(_PATH, None) != properties[_PATH]:
        missing.append(attributes)
    if missing:
        parts = (archive.rpartition("#") for archive in missing)
        spark.addArtifacts(*(f"{Path(path).as_uri()}#{name}" for path, _, name in parts), archive=True)
    return properties


def _main_script() -> Path | None:
    """Returns the user's script, or None in a notebook or under a program such as pytest."""
    main = Path(getattr(sys.modules["__main__"], "__file__", None) or ".").resolve()
    is_script = main.suffix == ".py" and not {"site-packages", "dist-packages"} & set(main.parts)
    return main if is_script else None


def _default_project() -> Path | None:
    main = _main_script()
    project = _find_project(main.parent if main else Path.cwd())
    if project is None and main and b"# /// script" in main.read_bytes():
        return main
    return project


def _pack(project: str | os.PathLike[str], directory: str) -> Any:
    """Returns the result of clusterctl project pack."""
    main = _main_script()
    script = _import_root(main) if main else Path.cwd()
    options = ["--to", directory, "--python", sys.executable, "--script", str(script)]
    return _clusterctl("project", "pack", *options, os.path.abspath(project), FIRESTEEL_PACK_CACHE=_pack_cache())


@functools.lru_cache(maxsize=1)
def _pack_cache() -> str:
    """Returns the directory in which clusterctl retains builds and resolutions for this process."""
    directory, owner = tempfile.mkdtemp(prefix="firesteel-"), os.getpid()

    @atexit.register
    def remove() -> None:
        if os.getpid() == owner:  # a forked process inherits this handler
            shutil.rmtree(directory, ignore_errors=True)

    return directory


def _import_root(main: Path) -> Path:
    """Returns the script, or for python -m PACKAGE.MODULE the package's parent, which is then on the path instead."""
    name: str = getattr(getattr(sys.modules["__main__"], "__spec__", None), "name", "")
    return main.parents[name.count(".")] if "." in name else main


def _find_project(start: Path) -> Path | None:
    """Never returns the home directory or one above it, which a stray requirements.txt would send to the cluster."""
    for directory in (start, *start.parents):
        if Path.home().resolve().is_relative_to(directory):
            break
        if any((directory / marker).is_file() for marker in _MARKERS):
            return directory
    return None


def _await_build(spark: SparkSession, quiet: bool) -> None:
    from pyspark.errors import PySparkException

    state, shown = "building", 0
    while state == "building":  # the server delays each response
        try:
            state, _, encoded = str(spark.conf.get(_STATUS)).partition(" ")
        except PySparkException as error:
            message = str(error).partition("\n\nJVM stacktrace:")[0]
            raise Error(message.removeprefix("(java.lang.IllegalStateException) ")) from None
        if not quiet and (state == "building" or shown):
            output = bytes.fromhex(encoded).decode()
            lines = output[shown:].splitlines(keepends=True)
            sys.stderr.writelines(line for line in lines if not line.startswith("Worker variables not passed"))
            shown = len(output)


def _clusterctl(*args: str, **variables: str) -> Any:
    """Runs clusterctl, and returns its JSON."""
    command = [_find_clusterctl(), "--output", "json", *args]
    env = {**os.environ, **variables}
    done = subprocess.run(command, env=env, capture_output=True, encoding="utf-8", errors="replace", check=False)
    if done.returncode != 0:
        raise Error(done.stderr.strip())
    for line in done.stderr.splitlines():
        if line not in _shown_notes:
            print(line, file=sys.stderr)
        if "note: " in line:
            _shown_notes.add(line)
    return json.loads(done.stdout)


def _find_clusterctl() -> str:
    """Prefers the program of this wheel, because the PATH of a notebook's kernel often lacks its environment."""
    for distribution in importlib.metadata.distributions(name="firesteel"):
        for file in distribution.files or []:
            if file.stem == "clusterctl":
                return str(file.locate())
    if path := shutil.which("clusterctl"):
        return path
    raise Error("clusterctl not found: install the wheel of Firesteel")
