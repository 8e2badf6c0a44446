"""Runs each line that it is told as a shell command in a task, and prints the command's output."""
import subprocess

from firesteel_job import Control, say
from pyspark import SparkContext

control = Control()
sc = SparkContext()
while True:
    outputs = sc.parallelize([control.next()], 1).map(lambda line: subprocess.check_output(line, shell=True, text=True))
    say("OUTPUT", outputs.collect()[0].strip())
