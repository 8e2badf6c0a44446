"""Explains Spark's error for an input that exists only on this computer."""

from __future__ import annotations

import os
import re
import shlex
from typing import Any


def explain(details: Any, server: str) -> None:
    """Adds the upload command to a FetchErrorDetailsResponse of PATH_NOT_FOUND, in place of its JVM stack trace.

    The class and the parameters of the error stay, because programs catch it. server is the name of the server.
    """
    if not details.HasField("root_error_idx"):
        return
    error = details.errors[details.root_error_idx]
    if error.spark_throwable.error_class != "PATH_NOT_FOUND":
        return
    remedy = _remedy(error.spark_throwable.message_parameters.get("path", ""), server)
    if remedy:
        error.message += "\n" + remedy
        del error.stack_trace[:]


def _remedy(url: str, server: str) -> str:
    """Returns how to upload what Spark has looked for, or "" if this computer does not have it either."""
    if not url.startswith("file:"):
        return ""
    path = url.removeprefix("file:")
    # The server has resolved a relative path in its own directory.
    relative = re.search(rf"/users/[^/]+/{re.escape(server)}/(.+)", path)
    local = relative.group(1) if relative else path
    if not os.path.exists(local):
        return ""
    uploaded = local if relative else os.path.basename(local)
    destination = f"storage:~/{server}/" + uploaded.removesuffix(os.path.basename(uploaded))
    flags = "-r " if os.path.isdir(local) else ""
    return (
        f"{local} is on this computer, but Spark runs on the cluster. Upload it, and read it as {uploaded!r}:\n"
        f"  clusterctl storage cp {flags}{shlex.quote(local)} {shlex.quote(destination)}"
    )
