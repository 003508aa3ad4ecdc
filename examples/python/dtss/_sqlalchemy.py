# SPDX-License-Identifier: MIT
"""tx= with a SQLAlchemy session or connection. SQLAlchemy is not imported."""
import sys
from typing import Any

from ._async_tx import is_async
from ._exceptions import BadTransaction
from ._step_tx import note_submit, note_write


def unwrap_sqlalchemy(tx: Any) -> Any:
    """Return the driver's connection in SQLAlchemy's transaction. Any other object is returned as it is."""
    if is_async(tx):
        raise TypeError(f"tx: {type(tx).__name__} is async; submit each job with `await task.asubmit(..., tx=...)`")
    orm, engine = sys.modules.get("sqlalchemy.orm"), sys.modules.get("sqlalchemy.engine")
    if orm and isinstance(tx, (orm.Session, orm.scoped_session)):
        tx = tx.connection()
    if not (engine and isinstance(tx, engine.Connection)):
        note_submit(tx)
        return tx
    if not tx.in_transaction():  # Otherwise commit() and rollback() would not reach the driver.
        if not hasattr(tx, "commit"):
            raise BadTransaction("this SQLAlchemy 1.4 connection has no open transaction; call begin() first")
        tx.begin()
    note_write(tx)
    return tx.connection.dbapi_connection
