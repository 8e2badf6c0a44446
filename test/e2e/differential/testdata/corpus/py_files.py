"""A project with a zipped package and a single module."""
# modes: client cluster
# setup: mkdir shop; touch shop/__init__.py; echo 'def gross(n): return n * 2' >shop/tax.py
# setup: python3 -m zipfile -c shop.zip shop; rm -r shop; mkdir lib; echo 'FEE = 3' >lib/fees.py
# submit: --py-files shop.zip,lib/fees.py

import fees
from pyspark import SparkContext
from shop import tax

with SparkContext(appName="py_files") as sc:
    print(sc.parallelize([1, 2], 1).map(lambda n: tax.gross(n) + fees.FEE).collect())
