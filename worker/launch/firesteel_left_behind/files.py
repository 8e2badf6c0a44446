"""Tracks which of the files that were left behind a job is still missing."""

from __future__ import annotations

import fnmatch
import os
import stat
from collections.abc import Iterator
from os import listdir, lstat  # the functions that python_calls replaces
from typing import Any


def is_on_disk(path: str) -> bool:
    try:
        lstat(path)
    except OSError:
        return False
    return True


def matches_on_disk(directory: str, pattern: str) -> bool:
    first, _, rest = pattern.partition("/")
    try:
        names = fnmatch.filter(listdir(directory), first)
    except OSError:
        return False
    if not rest:
        return bool(names)
    return any(matches_on_disk(os.path.join(directory, name), rest) for name in names)


class MissingFiles:
    """Its names are relative to the project, whose own name is ""."""

    def __init__(self, project: str, groups: list[dict[str, Any]]) -> None:
        self.root = os.path.realpath(project)
        self.prefixes = {os.path.join(path, "") for path in (project, self.root)}
        self.groups = {name: group for group in groups for name in group["files"]}
        self.children: dict[str, set[str]] = {}
        for file in self.groups:
            name = file
            while name:
                self.children.setdefault(os.path.dirname(name), set()).add(name)
                name = os.path.dirname(name)

    def name_of(self, path: Any) -> str | None:
        """Returns the name of a path if files were left behind at it or below it."""
        try:
            absolute = os.path.join(os.path.abspath(os.fsdecode(path)), "")
        except (OSError, TypeError, ValueError):  # such as a file descriptor
            return None
        for prefix in self.prefixes:
            name = absolute[len(prefix) : -1]
            is_known = name in self.groups or name in self.children
            if absolute.startswith(prefix) and is_known:
                return name
        return None

    def path_of(self, name: str) -> str:
        return os.path.join(self.root, name)

    def is_directory(self, name: str) -> bool:
        return name in self.children

    def recorded_below(self, name: str) -> Iterator[str]:
        if name in self.groups:
            yield name
        for child in self.children.get(name, ()):
            yield from self.recorded_below(child)

    def lacks_file(self, name: str) -> bool:
        """Reports whether the job has neither its own file of a name, nor another version of that output."""
        group = self.groups.get(name)
        if group is None or is_on_disk(self.path_of(name)):
            return False
        if any(matches_on_disk(self.root, pattern) for pattern in group.get("replacedBy", ())):
            for other in group["files"]:
                self.groups.pop(other, None)
            return False
        return True

    def lacks(self, name: str) -> bool:
        """Reports whether a file is missing, or a whole directory with such a file."""
        return not is_on_disk(self.path_of(name)) and any(map(self.lacks_file, self.recorded_below(name)))

    def lacking_in(self, directory: str) -> list[str]:
        return sorted(filter(self.lacks, self.children.get(directory, ())))

    def forget(self, name: str) -> None:
        """Records that the job has replaced or removed a file or a directory, as it would on the user's host."""
        for file in list(self.recorded_below(name)):
            self.groups.pop(file, None)

    def status(self, name: str) -> os.stat_result:
        """Returns the type, size and time that an entry has on the user's host."""
        mode = stat.S_IFDIR | 0o755 if self.is_directory(name) else stat.S_IFREG | 0o644
        attributes = self.groups[name]["files"][name] if name in self.groups else {"size": 0, "modified": 0}
        seconds = attributes["modified"] / 1e9
        times = {}
        for kind in ("st_atime", "st_mtime", "st_ctime"):
            times[kind] = seconds
            times[f"{kind}_ns"] = attributes["modified"]
        fields = (mode, abs(hash(name)), 0, 1, os.getuid(), os.getgid(), attributes["size"], *[int(seconds)] * 3)
        return os.stat_result(fields, times)
