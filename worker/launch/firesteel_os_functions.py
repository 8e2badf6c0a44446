"""Lets other modules observe the functions of os that raise no audit event."""

from __future__ import annotations

import os
from collections.abc import Callable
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
