"""Lets other modules observe or change functions of os."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable, Iterator
from typing import Any


class Replacement:
    """Takes the place of a function of os. Like that, it does not become a method of a class, and can be pickled."""

    def __init__(self, name: str, handler: Callable[..., Any]) -> None:
        self.original = getattr(os, name)
        self.handler = handler
        self.__name__ = name
        self.__module__ = "os"
        setattr(os, name, self)
        for functions in (os.supports_fd, os.supports_dir_fd, os.supports_follow_symlinks):
            if self.original in functions:
                functions.add(self)

    def __call__(self, *args: Any, **options: Any) -> Any:
        if options.get("dir_fd") is not None:
            return self.original(*args, **options)
        return self.handler(self.original, *args, **options)

    def __reduce__(self) -> str:
        return self.__name__


class Scan(contextlib.AbstractContextManager):  # type: ignore[type-arg]  # Python 3.8 has no generic one
    """Is the result of os.scandir."""

    def __init__(self, entries: list[Any]) -> None:
        self.entries = iter(entries)

    def __iter__(self) -> Iterator[Any]:
        return self

    def __next__(self) -> Any:
        return next(self.entries)

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.entries = iter(())
