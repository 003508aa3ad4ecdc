BEGIN TRANSACTION;
CREATE TABLE dtss_outbox(id INTEGER PRIMARY KEY AUTOINCREMENT, task TEXT NOT NULL, payload BLOB, ref BLOB NOT NULL DEFAULT (randomblob(16)), task_id INTEGER, error TEXT);
INSERT INTO "dtss_outbox" VALUES(1,'{"name": "mail", "argv": ["echo", "mailed"], "tags": ["x"]}',NULL,X'00000000000000000000000000000000',NULL,NULL);
CREATE INDEX dtss_outbox_waits ON dtss_outbox(id) WHERE task_id IS NULL AND error IS NULL;
DELETE FROM "sqlite_sequence";
INSERT INTO "sqlite_sequence" VALUES('dtss_outbox',1);
COMMIT;
