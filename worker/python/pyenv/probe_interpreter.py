"""Prints the minor version of this interpreter, and the requirements that would give it the packages of PySpark.

Usage: probe_interpreter.py PACKAGE...

Packages that it has are pinned, so that the environment does not hide them with other versions.
"""

import importlib.util
import sys

MODULES = {
    "grpcio": "grpc",
    "grpcio-status": "grpc_status",
    "googleapis-common-protos": "google.rpc",
    "protobuf": "google.protobuf",
}


def has(package: str) -> bool:
    try:
        return importlib.util.find_spec(MODULES.get(package, package)) is not None
    except ImportError:
        return False


def pin(package: str) -> str:
    try:
        return package + "==" + str(importlib.import_module("importlib.metadata").version(package))
    except ImportError:
        return package


packages = sys.argv[1:]
requirements = [] if all(map(has, packages)) else [pin(package) for package in packages]
print(f"\nprobe: {sys.version_info[0]}.{sys.version_info[1]}", *requirements)
