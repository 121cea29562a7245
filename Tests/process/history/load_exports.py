"""Loads the files of test_export.py without options, and prints each tool's sum. Arguments: the manual's SQL."""

import json
import sys

import duckdb
import pandas as pd
from chdb.session import Session

sums = {}
for file, column in {
    "samples.csv": "bytes",
    "samples.ndjson": "bytes",
    "rows.csv": "total",
    "rows.json": "total",
}.items():
    sums[f"DuckDB {file}"] = duckdb.sql(f"SELECT sum({column}) FROM '{file}' WHERE year(time) > 2000").fetchall()[0][0]
    frame = pd.read_csv(file) if file.endswith("csv") else pd.read_json(file, lines=file.endswith("ndjson"))
    sums[f"pandas {file}"] = frame[column].sum()

duckdb.sql(sys.argv[1])
sums["Parquet"] = duckdb.sql("SELECT sum(bytes) FROM 'samples.parquet'").fetchall()[0][0]
with Session("clickhouse") as database:
    database.query(sys.argv[2])
    sums["ClickHouse"] = str(database.query("SELECT sum(bytes) FROM samples"))
print(json.dumps({name: float(value) for name, value in sums.items()}))
