"""Runs cells like the kernel of a notebook. Each line of the named pipe in the argument is a cell, as a JSON string."""

import json
import sys
import traceback

if __name__ == "__main__":
    with open(sys.argv[1]) as cells:
        for cell in cells:
            try:
                exec(json.loads(cell), globals())  # noqa: S102
            except (Exception, KeyboardInterrupt) as error:  # noqa: BLE001
                traceback.print_exc()
                print("CELL", type(error).__name__, " ".join(str(error).split()))
            else:
                print("CELL ok")
