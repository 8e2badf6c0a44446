"""A runner whose first argument is another script."""
# modes: client cluster
# args: steps/load.py --class gold

import os
import sys

print(os.path.basename(sys.argv[0]), sys.argv[1:], __name__)
