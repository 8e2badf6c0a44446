"""Prints the version of each package that the oracle generates, and the digests of the files that Python finds.

The module of a published package contains the name of its index, so that the output also shows its origin.
"""

import hashlib
import importlib
import importlib.metadata
import sys
from pathlib import Path

print("python", *sys.version_info[:2])
for name in ("app", "lib", "rates", "glib", "speedup", "stray", *sys.argv[1:]):
    try:
        print(name, "version", importlib.metadata.version(name))
    except ImportError:
        print(name, "has no metadata")
    try:
        module = importlib.import_module(name)
    except ImportError:
        print(name, "not found")
        continue
    print(name, "origin", getattr(module, "ORIGIN", None))
    for directory in getattr(module, "__path__", []):
        for path in sorted(Path(directory).rglob("*")):
            if "__pycache__" not in path.parts:
                digest = hashlib.sha256(path.read_bytes()).hexdigest()[:12] if path.is_file() else "directory"
                print(name, path.relative_to(directory), digest)
