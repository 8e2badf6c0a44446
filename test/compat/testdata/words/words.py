"""Needs a package that the workers lack, and a data file that the test writes."""

import sys
from pathlib import Path

import inflection


def plural():
    word = Path(__file__).with_name("word.txt").read_text().strip()
    return f"{inflection.pluralize(word)} 3.{sys.version_info.minor}"
