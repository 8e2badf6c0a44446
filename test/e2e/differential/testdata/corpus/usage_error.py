"""argparse rejects the command line before a session exists."""
# modes: client cluster
# args: --limit many
# exit: 2

import argparse

parser = argparse.ArgumentParser()
parser.add_argument("--limit", type=int)
parser.parse_args()
