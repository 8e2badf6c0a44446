"""Makes Python import pyspark from the compiled files of its virtual environment.

Spark puts archives with the same sources first on the path. Every process would compile them anew, and read their
directories again for each task. Archives of another Spark home stay on the path.
"""
import sys

sys.path[:] = [p for p in sys.path if not (p.startswith(sys.prefix + "/") and p.endswith((".zip", ".jar")))]
