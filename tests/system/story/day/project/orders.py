# SPDX-License-Identifier: MIT
"""Submit the shop's jobs, and check their results. Usage: orders.py morning|afternoon"""
import gzip
import sys
from datetime import date
from decimal import Decimal

from shop import Item, add, count_lines, due, export, receipt, reindex, total

amount = total.submit([Item(Decimal("19.99"), 2), Item(Decimal("0.02"))])
assert receipt.submit("ann@example.org", amount).result() == "ann@example.org paid 40.00"
assert due.submit(date(2025, 3, 1)).result() == {"due": date(2025, 3, 31)}
assert add.submit([count_lines.submit(f"data/{shop}.csv") for shop in ("north", "south")]).result() == 4
assert reindex.submit("books").id == reindex.submit("books").id
job = export.options(key="export-1").submit("data/north.csv")
if sys.argv[1] == "afternoon":
    job.result()
    assert gzip.open("export.gz", "rt").read() == "apples,7\npears,2\n"
