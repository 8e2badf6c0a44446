"""Observes the file operations of Python, and adds the files that were left behind to its listings."""

from __future__ import annotations

import contextlib
import itertools
import os
import sys
import traceback
from collections.abc import Callable
from types import FrameType
from typing import Any

from firesteel_os_functions import Replacement, Scan

from .files import MissingFiles
from .verdict import Verdict


class Entry:
    """Is an os.DirEntry for something that was left behind."""

    def __init__(self, directory: Any, name: Any, status: os.stat_result, is_directory: bool) -> None:
        self.name = name
        self.path = os.path.join(directory, name)
        self.stat = lambda follow_symlinks=True: status
        self.inode = lambda: status.st_ino
        self.is_dir = lambda follow_symlinks=True: is_directory
        self.is_file = lambda follow_symlinks=True: not is_directory
        self.is_symlink = lambda: False
        self.is_junction = lambda: False

    def __fspath__(self) -> Any:
        return self.path


def callers() -> list[FrameType]:
    return [frame for frame, _ in itertools.islice(traceback.walk_stack(sys._getframe()), 10)]


def is_in_glob() -> bool:
    """Reports whether glob or pathlib is calling. They test the parts of a pattern that have no wildcard."""
    return any(f.f_globals.get("__name__") == "glob" or f.f_code.co_name.endswith("select_from") for f in callers())


def is_called_by(*functions: str) -> bool:
    return any(frame.f_code.co_name in functions for frame in callers())


class Calls:
    def __init__(self, files: MissingFiles, verdict: Verdict) -> None:
        self.files = files
        self.verdict = verdict
        # The missing entries of which the script has been told that they exist.
        self.listed: set[str] = set()

    def missing_name(self, path: Any) -> str | None:
        name = self.files.name_of(path)
        return name if name and self.files.lacks(name) else None

    def stat(self, original: Callable[..., Any], path: Any, **options: Any) -> Any:
        try:
            return original(path, **options)
        except FileNotFoundError:
            name = self.missing_name(path)
            if name is None:
                raise
            if name in self.listed or is_in_glob():
                self.listed.add(name)
                return self.files.status(name)
            if is_called_by("check_parent_directory"):  # pandas is about to write a file there
                os.mkdir(path)
                return original(path, **options)
            if not is_called_by("realpath", "resolve"):
                self.verdict.note_use(name)
            raise

    def missing_entries(self, path: Any) -> list[Entry]:
        directory = os.curdir if path is None else path
        name = self.files.name_of(directory)
        if name is None:
            return []
        missing = self.files.lacking_in(name)
        self.listed.update(missing)
        convert = os.fsencode if isinstance(os.fspath(directory), bytes) else os.fsdecode
        return [
            Entry(directory, convert(os.path.basename(child)), self.files.status(child), self.files.is_directory(child))
            for child in missing
        ]

    def listdir(self, original: Callable[..., Any], path: Any = None) -> Any:
        added = [entry.name for entry in self.missing_entries(path)]
        return added if self.missing_name(path) and added else original(path) + added

    def scandir(self, original: Callable[..., Any], path: Any = None) -> Any:
        added = self.missing_entries(path)
        if not added:
            return original(path)
        return Scan(added if self.missing_name(path) else [*original(path), *added])

    def remove(self, original: Callable[..., Any], path: Any, **options: Any) -> None:
        name = self.files.name_of(path)
        if not self.missing_name(path):
            original(path, **options)
        if name:
            self.files.forget(name)

    def audit(self, event: str, args: tuple[Any, ...]) -> None:
        if event == "open" and args[2] & os.O_CREAT:
            self.note_write(args[0])
        elif event == "open":
            # rmtree opens directories relative to a descriptor, which the event does not have.
            if not self.files.is_directory(self.files.name_of(args[0]) or ""):
                self.note_read(args[0])
        elif event == "os.chdir":
            self.note_read(args[0])
        elif event == "os.rename":
            self.note_read(args[0])
            self.note_write(args[1])
        elif event == "os.mkdir":
            self.create_parent(args[0])
            self.verdict.note_creation(self.files.name_of(args[0]) or "")
        elif event == "shutil.rmtree":
            self.note_removal_of_tree(args[0])

    def note_read(self, path: Any) -> None:
        if name := self.missing_name(path):
            self.verdict.note_use(name)

    def note_write(self, path: Any) -> None:
        self.create_parent(path)
        if name := self.files.name_of(path):
            self.files.forget(name)

    def note_removal_of_tree(self, path: Any) -> None:
        if self.missing_name(path):
            os.mkdir(path)
        if name := self.files.name_of(path):
            self.files.forget(name)

    def create_parent(self, path: Any) -> None:
        """Creates a directory that the script expects, because it exists on the user's host."""
        if isinstance(path, int):
            return
        if parent := self.missing_name(os.path.dirname(path)):
            with contextlib.suppress(FileExistsError):  # another process was faster
                os.mkdir(self.files.path_of(parent))  # audit creates its own parent


def install(files: MissingFiles, verdict: Verdict) -> None:
    calls = Calls(files, verdict)
    Replacement("stat", calls.stat)
    Replacement("lstat", calls.stat)
    Replacement("listdir", calls.listdir)
    Replacement("scandir", calls.scandir)
    Replacement("remove", calls.remove)
    Replacement("unlink", calls.remove)
    sys.addaudithook(calls.audit)
