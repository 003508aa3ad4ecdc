-- The outbox rows that the Python package of release 0.3.0 wrote for two calls of shop.ship.
BEGIN TRANSACTION;
CREATE TABLE dtss_outbox(id INTEGER PRIMARY KEY AUTOINCREMENT, task TEXT NOT NULL, payload BLOB, ref BLOB NOT NULL DEFAULT (randomblob(16)), created REAL NOT NULL DEFAULT (julianday('now')));
INSERT INTO "dtss_outbox" VALUES(1,'{"name": "shop.ship", "queue": "default", "priority": 0, "timeout_ms": 0, "tags": ["shop.ship(order,price)"], "after": [], "retry": {"attempts_max": 1, "backoff_ms_min": 1000, "backoff_ms_max": 300000}}',X'7B226F72646572223A2230303030303030302D303030302D303030302D303030302D303030303030303030303037222C227072696365223A22312E3530227D',X'E81CB81B002B8702A460C0D8BFD2BCA7',2.46140285062414361158e+06);
INSERT INTO "dtss_outbox" VALUES(2,'{"name": "shop.ship", "queue": "default", "priority": 0, "timeout_ms": 0, "tags": ["shop.ship(order,price,*sizes,level)"], "after": [], "retry": {"attempts_max": 1, "backoff_ms_min": 1000, "backoff_ms_max": 300000}}',X'7B226F72646572223A2278222C227072696365223A322E352C2273697A6573223A5B5B312C325D5D2C226C6576656C223A327D',X'ECDDF8FBDCDC58846F0710B17CCC0A00',2.46140285062415525309e+06);
COMMIT;
