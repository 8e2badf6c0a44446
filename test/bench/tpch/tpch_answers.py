"""tpch_answers.py DATA QUERY_JAR: writes the query texts and DuckDB's answers into DATA."""

import json
import re
import sys
import zipfile
from pathlib import Path

import duckdb  # type: ignore[import-not-found]


def main(data: Path, jar: zipfile.ZipFile) -> None:
    db = duckdb.connect(config={"autoinstall_known_extensions": False})
    for table in data.glob("*.parquet"):
        db.read_parquet(str(table)).create_view(table.stem)
    answers = {}
    for number in range(1, 23):
        text = jar.read(f"tpch/q{number}.sql").decode()
        (data / f"q{number}.sql").write_text(text)
        result = db.sql(text)
        order = re.findall(r"\w+", text.partition("order by")[2])
        answers[number] = {
            "sortColumns": [i for i, name in enumerate(result.columns) if name in order],
            "rows": [[str(value) for value in row] for row in result.fetchall()],
        }
    (data / "answers.json").write_text(json.dumps(answers))


if __name__ == "__main__":
    main(Path(sys.argv[1]), zipfile.ZipFile(sys.argv[2]))
