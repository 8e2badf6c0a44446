"""Creates a virtual environment that can also import the packages of this interpreter.

Usage: create.py DIRECTORY INSTALLER

--system-site-packages would skip this interpreter's packages if it is itself in a virtual environment.
"""

import glob
import importlib.util
import os
import sys
import venv

directory, installer = sys.argv[1:]
needs_pip = installer == "pip" and importlib.util.find_spec("pip") is None
if needs_pip and importlib.util.find_spec("ensurepip") is None:
    sys.exit(f"{sys.executable} has neither pip nor ensurepip: install uv or pip on the worker")
venv.create(directory, symlinks=True, with_pip=needs_pip)
inherited = [path for path in sys.path if os.path.basename(path) in ("site-packages", "dist-packages")]
site_packages = glob.glob(os.path.join(glob.escape(directory), "lib", "*", "site-packages"))[0]
with open(os.path.join(site_packages, "zz-worker-packages.pth"), "w", encoding="ascii") as file:
    file.writelines(f"import site; site.addsitedir({path!a})\n" for path in inherited)
