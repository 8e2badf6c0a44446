"""Needs a package that the workers lack, a data file, and its own metadata."""

import importlib.metadata
import sys
from pathlib import Path

import inflection


def describe():
    word = inflection.pluralize(Path(__file__).with_name("word.txt").read_text().strip())
    return f"{word} {importlib.metadata.version('shop')} 3.{sys.version_info.minor}"
