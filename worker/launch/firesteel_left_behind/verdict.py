"""Decides whether a process fails because it has used a file that was left behind."""

from __future__ import annotations

import atexit
import contextlib
import os
import sys
import tempfile
import traceback

from .files import MissingFiles

# How much the parent reads of the names that its children have used.
MAX_NAMES_BYTES = 1 << 20


class FileNotSentError(RuntimeError):
    """Is no OSError, because os.path.exists and glob take those for a missing file."""


def not_sent(name: str) -> FileNotSentError:
    return FileNotSentError(
        f"File not sent with the project: {name} is hidden, ignored by Git, or a link that leaves the project. "
        "If it is input, add it to Git under a visible name, or read it from shared storage. If it is old output, "
        "remove it from the project. See docs/reference/python.md."
    )


class Verdict:
    def __init__(self, files: MissingFiles) -> None:
        self.files = files
        self.process = os.getpid()
        # Where the process has first used each name.
        self.uses: dict[str, traceback.StackSummary] = {}
        # The forked processes of multiprocessing write the names that they use.
        self.of_children = tempfile.TemporaryFile(buffering=0)  # noqa: SIM115
        atexit.register(self.fail_at_exit)

    def note_use(self, name: str) -> None:
        is_forked = os.getpid() != self.process  # as Spark's tasks are; such a process runs no exit handlers
        multiprocessing = sys.modules.get("multiprocessing")
        if is_forked and multiprocessing and multiprocessing.parent_process():
            self.of_children.write(os.fsencode(name) + b"\0")
        elif is_forked and not self.files.is_directory(name):
            raise not_sent(name)
        if name not in self.uses:
            self.uses[name] = traceback.extract_stack()

    def note_creation(self, name: str) -> None:
        self.uses.pop(name, None)

    def fail_at_exit(self) -> None:
        # A library or Spark may have failed for a path from a listing.
        words = str(getattr(sys, "last_value", "")).translate(str.maketrans("'\"[](),:", " " * 8)).split()
        mentioned = [self.files.name_of(word.rstrip(".")) for word in words if "." in word or "/" in word]
        of_children = os.fsdecode(os.pread(self.of_children.fileno(), MAX_NAMES_BYTES, 0)).split("\0")
        for name in [*self.uses, *of_children, *mentioned]:
            if name and self.files.lacks(name):
                self.report(name)
                os._exit(1)  # an exception would not change the exit code

    def report(self, name: str) -> None:
        own_directory = os.path.dirname(__file__)
        frames = [frame for frame in self.uses.get(name, ()) if not frame.filename.startswith(own_directory)]
        with contextlib.suppress(AttributeError, OSError, ValueError):  # the script may have closed it
            sys.stdout.flush()
        lines = ["Traceback (most recent call last):\n", *traceback.format_list(frames)] if frames else []
        os.write(2, os.fsencode(f"{''.join(lines)}FileNotSentError: {not_sent(name)}\n"))
