"""Prints the Unix accounts of the driver and of a task, then waits for the file in its argument, if any."""

import os
import pwd
import sys
import time

from pyspark import SparkContext


def account(_: object = None) -> str:
    return f"{pwd.getpwuid(os.getuid()).pw_name} {os.getpid()}"


context = SparkContext()
task = context.parallelize([0], 1).map(account).collect()[0]
print("whoami", context.applicationId, context.sparkUser(), account(), task, flush=True)
while sys.argv[1:] and not os.path.exists(sys.argv[1]):
    time.sleep(0.1)
context.stop()
