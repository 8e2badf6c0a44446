"""Arguments that spark-submit itself would understand."""
# modes: client cluster
# args: --version 3 --conf a=b --master yarn --help -v other.py --name=x -- @file

import sys

print(sys.argv[1:])
