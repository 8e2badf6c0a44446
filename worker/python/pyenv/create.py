"""Creates a virtual environment that can also import the packages of this interpreter.

Usage: create.py DIRECTORY INSTALLER SEED

SEED is empty, or an environment of the same interpreter whose packages the new one begins with.

--system-site-packages would skip this interpreter's packages if it is itself in a virtual environment.
"""

import glob
import importlib.util
import os
import sys
import venv


def link_files(source: str, target: str) -> None:
    """Adds the files that target lacks, as hard links. Scripts are copied, because they name their environment."""
    for parent, _, names in os.walk(source):
        copy = os.path.join(target, os.path.relpath(parent, source))
        os.makedirs(copy, exist_ok=True)
        for name in set(names) - set(os.listdir(copy)):
            old, new = os.path.join(parent, name), os.path.join(copy, name)
            if parent == os.path.join(source, "bin"):
                with open(old, "rb") as original, open(new, "wb") as script:
                    script.write(original.read().replace(os.fsencode(source), os.fsencode(target)))
                os.chmod(new, os.stat(old).st_mode)
            elif ".pyc." not in name:  # a running process is about to rename such a file
                os.link(old, new, follow_symlinks=False)


directory, installer, seed = sys.argv[1:]
needs_pip = installer == "pip" and importlib.util.find_spec("pip") is None
if needs_pip and importlib.util.find_spec("ensurepip") is None:
    sys.exit(f"{sys.executable} has neither pip nor ensurepip: install uv or pip on the worker")
venv.create(directory, symlinks=True, with_pip=needs_pip and not seed)
inherited = [path for path in sys.path if os.path.basename(path) in ("site-packages", "dist-packages")]
site_packages = glob.glob(os.path.join(glob.escape(directory), "lib", "*", "site-packages"))[0]
with open(os.path.join(site_packages, "zz-worker-packages.pth"), "w", encoding="ascii") as file:
    file.writelines(f"import site; site.addsitedir({path!a})\n" for path in inherited)
if seed:
    link_files(seed, directory)
