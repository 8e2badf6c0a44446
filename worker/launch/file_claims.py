"""Keeps the jobs in a server's directory from overwriting each other's files. See server_dir.go.

A process claims a file before it writes, replaces or deletes it, and holds the claim until it exits. It waits for the
claims of other jobs, unless it appends to a log. Its listings omit their uploads.

Claims are locks on one file, so that they end with a lost host and leave nothing behind. Each path has a range of
bytes, in which each run has one byte. So the processes of one job never wait for each other.
"""

from __future__ import annotations

import fcntl
import hashlib
import io
import json
import os
import struct
import sys
import time
from collections.abc import Callable
from typing import Any

from firesteel_os_functions import Replacement, Scan

HERE = os.path.dirname(os.path.abspath(__file__))
# Linux's locks of open file descriptions, which the closing of another descriptor does not release.
F_OFD_GETLK = 36
F_OFD_SETLK = 37
FLOCK = struct.Struct("hhqqi4x")
PATH_BITS = 42
RUN_BITS = 20
# The kernel searches all locks of a file for each new one.
MAX_CLAIMS = 10_000
POLL_SECONDS = 0.5


class FileInUseError(BaseException):
    """Ends the script. It is no Exception, which would let a script continue with the other job's file."""


def number(text: str, bits: int) -> int:
    return int.from_bytes(hashlib.sha256(os.fsencode(text)).digest(), "big") % (1 << bits)


def read_json(path: str) -> dict[str, Any]:
    """Returns nothing for the file of a job that is starting or ending."""
    try:
        with open(path, "rb") as file:
            return dict(json.load(file))
    except (FileNotFoundError, ValueError):
        return {}


def absolute(path: Any, dir_fd: int = -1) -> str:
    base = "" if dir_fd < 0 else os.readlink(f"/proc/self/fd/{dir_fd}")
    return os.path.abspath(os.path.join(base, os.fsdecode(path)))


class Claims:
    """Has the claims of this process."""

    def __init__(self, plan: dict[str, Any]) -> None:
        self.plan = plan
        # The working directory has no links in its path, and __file__ can.
        self.prefixes = (plan["directory"] + "/", os.path.realpath(plan["directory"]) + "/")
        locks = os.path.join(plan["directory"], ".firesteel-job", "claims.lock")
        self.locks = os.open(locks, os.O_RDWR | os.O_CREAT, 0o600)
        self.own_byte = 1 + number(plan["run"], RUN_BITS) % ((1 << RUN_BITS) - 2)
        self.claimed: set[str] = set()
        self.has_written = False
        for path in plan["uploads"]:
            self.lock(self.name_of(path), fcntl.F_RDLCK)

    def name_of(self, path: str) -> str:
        """Returns a path relative to the directory, or "" if it is outside."""
        return next((path[len(prefix) :] for prefix in self.prefixes if path.startswith(prefix)), "")

    def control(self, command: int, kind: int, start: int, length: int) -> int:
        reply = fcntl.fcntl(self.locks, command, FLOCK.pack(kind, os.SEEK_SET, start, length, 0))
        return int(FLOCK.unpack(reply)[0])

    def lock(self, name: str, kind: int) -> None:
        self.control(F_OFD_SETLK, kind, (number(name, PATH_BITS) << RUN_BITS) + self.own_byte, 1)

    def is_claimed_by_other(self, name: str) -> bool:
        first = number(name, PATH_BITS) << RUN_BITS
        before = (first, self.own_byte)
        after = (first + self.own_byte + 1, (1 << RUN_BITS) - self.own_byte - 1)
        return any(self.control(F_OFD_GETLK, fcntl.F_WRLCK, *part) != fcntl.F_UNLCK for part in (before, after))

    def try_claim(self, name: str) -> bool:
        """Locks before it tests, so that two jobs cannot both succeed."""
        self.lock(name, fcntl.F_RDLCK)
        is_free = not self.is_claimed_by_other(name)
        if is_free and len(self.claimed) < MAX_CLAIMS:
            self.claimed.add(name)
        else:
            self.lock(name, fcntl.F_UNLCK)
        return is_free

    def claim(self, name: str) -> None:
        if name in self.claimed or self.try_claim(name):
            return
        print(f"Firesteel: Waiting for another job that uses {name} in {self.plan['directory']}.", file=sys.stderr)
        deadline = time.monotonic() + self.plan["timeoutSeconds"]
        while not self.try_claim(name):
            if time.monotonic() > deadline:
                raise FileInUseError(f"File in use by another job: {name}; {self.plan['remedy']}")
            time.sleep(POLL_SECONDS * (1 + self.own_byte / (1 << RUN_BITS)))  # two waiting jobs must not keep meeting

    def write(self, path: str, needs_claim: bool = True) -> None:
        name = self.name_of(path)
        if not name or name.startswith(".firesteel") or "__pycache__" in name:
            return
        if not self.has_written:
            self.has_written = True
            os.close(os.open(os.path.join(HERE, "claimed"), os.O_WRONLY | os.O_CREAT, 0o600))
        if needs_claim:
            self.claim(name)

    def is_foreign(self, path: str) -> bool:
        """Reports whether a path is that of the script, but has another file."""
        return bool(self.plan["foreign"]) and self.name_of(path) == self.name_of(self.plan["foreign"])

    def open_code(self, path: str) -> Any:
        """Lets the processes of multiprocessing run the job's own script."""
        return open(self.plan["script"] if self.is_foreign(absolute(path)) else path, "rb")

    def uploads_of_others(self, path: Any) -> set[str]:
        """Returns the names that a listing omits. The manifest lacks a file that the user has stored as well."""
        if isinstance(path, int) or absolute(path or os.curdir) + "/" not in self.prefixes:
            return set()
        state = os.path.join(self.plan["directory"], ".firesteel-job")
        runs = {run: read_json(os.path.join(state, "runs", run, "uploads.json")) for run in os.listdir(state + "/runs")}
        installed = read_json(os.path.join(state, "manifest.json")).get("files", {})
        own = runs.get(self.plan["run"], {})
        return {name for uploads in runs.values() for name in uploads if name in installed and name not in own}

    def listdir(self, original: Callable[..., Any], path: Any = None) -> Any:
        hidden = self.uploads_of_others(path)
        return [name for name in original(path) if os.fsdecode(name) not in hidden]

    def scandir(self, original: Callable[..., Any], path: Any = None) -> Any:
        hidden = self.uploads_of_others(path)
        if not hidden:
            return original(path)
        return Scan([entry for entry in original(path) if os.fsdecode(entry.name) not in hidden])

    def open(self, path: str, flags: int) -> None:
        # Python tests whether a script is a zip file before it runs it.
        if self.is_foreign(path) and sys._getframe(2).f_globals.get("__name__") != "zipimport":
            remedy = self.plan["remedy"]
            raise FileInUseError(f"{path} is not this job's script, but another file of that name; {remedy}")
        if flags & (os.O_WRONLY | os.O_RDWR):
            is_log = flags & os.O_APPEND and path.endswith(".log")
            self.write(path, needs_claim=not is_log)

    def audit(self, event: str, args: tuple[Any, ...]) -> None:
        if event == "open" and not isinstance(args[0], int):
            self.open(absolute(args[0]), args[2])
        elif event == "os.rename":
            self.write(absolute(args[0], args[2]))
            self.write(absolute(args[1], args[3]))
        elif event == "os.remove":
            self.write(absolute(args[0], args[1]))
        elif event == "sqlite3.connect" and args[0] not in {"", ":memory:"}:
            self.write(absolute(args[0]))


claims = Claims(read_json(os.path.join(HERE, "claims.json")))
sys.addaudithook(claims.audit)
Replacement("listdir", claims.listdir)
Replacement("scandir", claims.scandir)
if claims.plan["foreign"]:
    io.open_code = claims.open_code
