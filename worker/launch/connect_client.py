"""Runs a Python script as a Spark Connect client. The gateway gives its sessions their settings and files."""

import importlib
import importlib.util
import json
import os
import sys
import types


def import_pyspark() -> None:
    """Imports the Spark installation's PySpark, from its directory: its zip file has no compiled modules."""
    home = os.environ["SPARK_HOME"]
    for package in (os.path.join(home, "python", "pyspark"), home):  # a distribution, or an installation by pip
        source = os.path.join(package, "__init__.py")
        spec = importlib.util.spec_from_file_location("pyspark", source)
        if spec and spec.loader and os.path.exists(source):
            sys.modules["pyspark"] = importlib.util.module_from_spec(spec)
            spec.loader.exec_module(sys.modules["pyspark"])
            break
    importlib.import_module("pyspark.sql.connect.session")


def run(script: str, name: str) -> None:
    """Runs a script under a name. Its traceback begins with its own frame, and the worker finds sys.exit's text."""
    module = types.ModuleType("__main__")
    module.__file__ = name
    sys.modules["__main__"] = module
    try:
        with open(script, "rb") as file:
            code = compile(file.read(), script, "exec", dont_inherit=True)
        exec(code, module.__dict__)  # noqa: S102
    except SystemExit as end:
        if end.code is None or isinstance(end.code, int):
            raise
        sys.exit(f"SystemExit: {end.code}")
    except Exception as error:
        frames = error.__traceback__
        while frames and frames.tb_frame.f_code.co_filename != script:
            frames = frames.tb_next
        if not frames and not isinstance(error, SyntaxError):
            raise
        sys.excepthook(type(error), error.with_traceback(frames), frames)
        sys.exit(1)


def main() -> None:
    with open(os.path.splitext(__file__)[0] + ".json", encoding="utf-8") as file:
        plan = json.load(file)
    del sys.path[0]  # the script's directory, whose files must not hide the modules that PySpark imports
    try:
        import_pyspark()
    except ImportError as error:
        raise ImportError(
            f"Spark Connect client packages not found in {sys.executable}: install pandas, pyarrow, grpcio, "
            "grpcio-status, googleapis-common-protos and zstandard on the workers, or list them in --requirements "
            f"({' '.join(str(error).split())})"
        ) from None
    files = [a["path"] for a in plan["artifacts"] or [] if a["property"] == "spark.submit.pyFiles"]
    modules = [os.path.abspath(os.path.dirname(path) if path.endswith(".py") else path) for path in files]
    sys.path[:0] = [os.path.dirname(plan["script"]), *modules]
    os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, [*modules, os.environ["PYTHONPATH"]]))  # for its children
    if plan["name"] != plan["script"]:
        sys.path.append(os.path.dirname(plan["name"]))  # last, because it also has the scripts of other jobs
    sys.path.extend(plan.get("libraries", []))
    sys.argv = [plan["name"], *(plan["args"] or [])]
    run(plan["script"], plan["name"])


if __name__ == "__main__":
    main()
