# SPDX-License-Identifier: MIT
"""The web application of the store. Usage: client.py NUMBER, which makes its orders and keys unique."""
import os
import sys
import time
from pathlib import Path

import psycopg
from store import charge, checkout, export, q, receipt, refund, reindex

order = 10 * int(sys.argv[1])
checkout.submit(order).result()
with psycopg.connect(os.environ["DATABASE"]) as connection:
    receipt.submit(order + 1, tx=connection)
keyed = charge.options(key=f"charge-{order}")
assert keyed.submit().id == keyed.submit().id
keyed.submit().result()

waiting = reindex.submit()
assert reindex.submit().id == waiting.id
waiting.cancel()
running = export.submit()
while running.state != "running":
    time.sleep(0.01)
running.cancel()

for name in q.schedules:
    q.run_schedule(name).result()
q.schedule(f"refund-{order}", "@every 52w", refund, order)
q.run_schedule(f"refund-{order}").result()
if os.environ["VERSION"] == "2":
    assert refund.submit(order, dry_run=True).result()
while not (Path(f"receipt-{order}").exists() and Path(f"receipt-{order + 1}").exists()):
    time.sleep(0.01)
