"""Fails a job whose result depends on a file that stayed on the user's host when the project was packed.

A script can be indifferent to such a file, or be about to create its own, and neither shows in the call itself. So a
listing has the names that it has on the user's host, and only the use of one counts. That use fails as for any missing
file, and the process fails at its exit unless the job has created the file by then.

See LeftBehind in package fileattrs for the record, and left_behind.go in package launch.
"""

from __future__ import annotations

import os
import sys
from typing import Any


def read_record(project: str) -> list[dict[str, Any]]:
    """Returns the groups of files from the job directory, or else from the attributes beside an executor's copy."""
    state = os.path.join(project, ".firesteel-job")
    parent, name = os.path.split(project)
    if os.path.isdir(state):
        paths = [os.path.join(state, "left-behind.json")]
    else:
        archives = [entry for entry in os.listdir(parent) if entry.startswith(".firesteel-attributes-")]
        current = [archive for archive in archives if os.path.join(project, archive) in sys.path]  # of a notebook
        paths = [os.path.join(parent, archive, "attributes.json") for archive in current or archives]
    for path in filter(os.path.exists, paths):
        import json  # most processes do not get here

        with open(path, "rb") as file:
            record = json.load(file)
        if record["project"] in {"", name}:
            return list(record.get("leftBehind", []))
    return []


def install() -> None:
    project = os.environ.get("FIRESTEEL_PROJECT", "")
    groups = read_record(project) if os.path.isdir(project) else []
    if groups:
        from . import python_calls, spark_calls
        from .files import MissingFiles
        from .verdict import Verdict

        files = MissingFiles(project, groups)
        verdict = Verdict(files)
        python_calls.install(files, verdict)
        spark_calls.install(files, verdict)


install()
