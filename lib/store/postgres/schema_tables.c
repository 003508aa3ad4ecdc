/* SPDX-License-Identifier: MIT */
#include "store/postgres/schema_fields.h"

/*
 * The tables. A commit only appends its batch to the table batch, whose newest row is the head of the log. No row is updated
 * on that path, so a long-running transaction elsewhere in the database does not slow it down.
 *
 *      COMMIT ──► batch ──► apply() ──► task, history, attempt, named, event      as of checkpoint.seq
 *                   └─────► FOLLOW
 *
 * head        the epoch that may write, the store's identity, and the last database failover
 * lease       the leader and its expiry; separate from head, so that a renewal never waits for a commit. After a
 *             database failover the holder is '' for one term, and awaited is the new lineage
 * batch       total counts the bytes of all batches so far; the first row has no data, and only marks where the log begins
 * output      chunks of the streams of attempts, inserted only; the fences of inputs are negative
 * checkpoint  the last batch that the tables below reflect, and the META record at that point
 * task        live tasks, each with its specification and first attempt; queue and name are escaped copies
 * history     finished tasks, likewise; a task with the default queue, no name and no label costs two index entries
 * label       hashes of the labels and dependencies of finished tasks
 * attempt     attempts after the first, of live and finished tasks
 * removed     fences of removed tasks whose output is still to be deleted
 *
 * A change that running schedulers of earlier releases can work with increases PG_REVISION; see pg_schema_upgrade(). Any other
 * change increases PG_FORMAT, which those schedulers reject.
 */

const char *const pg_schema_tables[] = {
	"CREATE TABLE @.head (\n"
	"  epoch bigint NOT NULL DEFAULT 0,\n"
	"  writable boolean NOT NULL DEFAULT false,\n"
	"  importing boolean NOT NULL DEFAULT false,\n"
	"  identity bytea NOT NULL DEFAULT uuid_send(gen_random_uuid()),\n"
	"  lineage text NOT NULL,\n"
	"  event_bytes bigint NOT NULL DEFAULT " PG_NUMBER(
		DTSS_SQLITE_EVENT_BYTES_DEFAULT) ",\n"
						 "  seen_seq bigint NOT NULL DEFAULT 0,\n"
						 "  fork_seq bigint NOT NULL DEFAULT 0,\n"
						 "  fork_fence bigint NOT NULL DEFAULT 0,\n"
						 "  fork_epoch bigint NOT NULL DEFAULT 0,\n"
						 "  lost bigint NOT NULL DEFAULT 0);\n",
	"CREATE TABLE @.lease (\n"
	"  epoch bigint NOT NULL, holder text, term interval, expires timestamptz NOT NULL, awaited text);\n",
	"CREATE TABLE @.member (\n"
	"  holder text COLLATE \"C\" PRIMARY KEY, url text NOT NULL, epoch bigint NOT NULL, seq bigint NOT NULL,\n"
	"  lag_ms bigint NOT NULL, release bigint NOT NULL, state bigint NOT NULL, seen timestamptz NOT NULL);\n",
	"CREATE TABLE @.setting (name text COLLATE \"C\" PRIMARY KEY, value text NOT NULL);\n",
	"CREATE TABLE @.batch (\n"
	"  seq bigint PRIMARY KEY, epoch bigint NOT NULL, hash bigint NOT NULL, total bigint NOT NULL,\n"
	"  written timestamptz NOT NULL DEFAULT clock_timestamp(), data bytea) WITH (toast_tuple_target = 8160);\n",
	"CREATE TABLE @.output (\n"
	"  fence bigint, start bigint, stream int, data bytea NOT NULL, PRIMARY KEY (fence, stream, start));\n",
	"CREATE TABLE @.checkpoint (\n"
	"  seq bigint NOT NULL DEFAULT 0,\n"
	"  batch_floor bigint NOT NULL DEFAULT -1,\n"
	"  event_floor bigint NOT NULL DEFAULT 0,\n"
	"  event_total bigint NOT NULL DEFAULT 0,\n"
	"  sweeping boolean NOT NULL DEFAULT false,\n"
	"  kept boolean NOT NULL DEFAULT false,\n"
	"  meta bytea);\n",
	"CREATE TABLE @.task (\n"
	"  id bigint PRIMARY KEY, fence bigint, input bigint, queue text COLLATE \"C\" NOT NULL,\n"
	"  name text COLLATE \"C\" NOT NULL, labels bigint[], record bytea, spec bytea, attempt bytea);\n",
	"CREATE TABLE @.history (\n"
	"  id bigint PRIMARY KEY, fence bigint, input bigint, finished_ns bigint NOT NULL, size bigint NOT NULL,\n"
	"  state smallint NOT NULL, retried boolean NOT NULL, queue text COLLATE \"C\" NOT NULL,\n"
	"  name text COLLATE \"C\" NOT NULL, labels bigint[], record bytea NOT NULL, spec bytea, attempt bytea);\n",
	"CREATE INDEX history_finished ON @.history (finished_ns, id);\n",
	"CREATE INDEX history_unsuccessful ON @.history (id) WHERE state <> 7;\n",
	"CREATE INDEX history_unsuccessful_finished ON @.history (finished_ns, id) WHERE state <> 7;\n",
	"CREATE INDEX history_state ON @.history (state, id) WHERE state <> 7;\n",
	"CREATE INDEX history_name ON @.history (name, id) WHERE name <> '';\n",
	"CREATE INDEX history_queue ON @.history (queue, id) WHERE queue <> 'default';\n",
	"CREATE TABLE @.label (hash bigint, id bigint, PRIMARY KEY (hash, id));\n",
	"CREATE TABLE @.attempt (id bigint, fence bigint NOT NULL, n int, record bytea NOT NULL, PRIMARY KEY (id, n));\n",
	"CREATE TABLE @.named (kind int, name bytea, record bytea NOT NULL, PRIMARY KEY (kind, name));\n",
	"CREATE TABLE @.tally (\n"
	"  queue text COLLATE \"C\", state int, count bigint NOT NULL, size bigint NOT NULL, PRIMARY KEY (queue, state));\n",
	"CREATE TABLE @.event (seq bigint PRIMARY KEY, total bigint NOT NULL, data bytea NOT NULL)\n"
	"  WITH (toast_tuple_target = 8160);\n",
	"CREATE TABLE @.removed (fence bigint PRIMARY KEY);\n",
	/* The default compression method is too slow for the commit path. */
	"DO $fn$ DECLARE\n"
	"  method text := CASE WHEN EXISTS (SELECT FROM pg_settings WHERE name = 'default_toast_compression'\n"
	"    AND 'lz4' = ANY (enumvals)) THEN 'COMPRESSION lz4' ELSE 'STORAGE EXTERNAL' END;\n"
	"BEGIN\n"
	"  EXECUTE 'ALTER TABLE @.batch ALTER data SET ' || method;\n"
	"  EXECUTE 'ALTER TABLE @.event ALTER data SET ' || method;\n"
	"  EXECUTE 'ALTER TABLE @.output ALTER data SET ' || method;\n"
	"END $fn$;\n",
	"INSERT INTO @.head (lineage) VALUES (@.lineage());\n",
	"INSERT INTO @.lease VALUES (0, NULL, NULL, '-infinity');\n",
	"INSERT INTO @.batch (seq, epoch, hash, total) VALUES (0, 0, 0, 0);\n",
	"INSERT INTO @.checkpoint DEFAULT VALUES;\n",
	NULL,
};

/*
 * Completes a new schema, and one of an earlier revision. PostgreSQL refuses to update a published table that has neither a
 * primary key nor a replica identity. The tables are listed in the order in which apply() and renew() lock them. The revision is
 * a comment, because a new column would stop the subscribers of a publication.
 */
const char *const pg_schema_revision[] = {
	"ALTER TABLE @.dtss_format REPLICA IDENTITY FULL",
	"ALTER TABLE @.checkpoint REPLICA IDENTITY FULL",
	"ALTER TABLE @.lease REPLICA IDENTITY FULL",
	"ALTER TABLE @.head REPLICA IDENTITY FULL",
	/* NOLINTNEXTLINE(bugprone-suspicious-missing-comma): The revision is part of the statement. */
	"DO $fn$ BEGIN\n"
	"  EXECUTE 'COMMENT ON TABLE @.dtss_format IS ' || pg_catalog.quote_literal('revision ' || " PG_REVISION_SQL
	");\n"
	"END $fn$",
	NULL,
};

/*
 * The lineage changes when a replica is promoted, and when a backup or a dump is restored. Some managed servers refuse the
 * functions that show this. All of these events except the restore of a dump also change the server's start time.
 */
const char *const pg_schema_lineage[] = {
	"CREATE OR REPLACE FUNCTION @.lineage() RETURNS text LANGUAGE plpgsql AS $fn$ DECLARE\n"
	"  server text;\n"
	"BEGIN\n"
	"  BEGIN\n"
	"    server := (pg_control_system()).system_identifier || '/' || left(pg_walfile_name(pg_current_wal_lsn()), 8);\n"
	"  EXCEPTION WHEN syntax_error_or_access_rule_violation OR feature_not_supported\n"
	"      OR object_not_in_prerequisite_state OR internal_error THEN\n"
	"    IF pg_is_in_recovery() THEN RAISE; END IF;\n"
	"    server := 'started ' || extract(epoch FROM pg_postmaster_start_time());\n"
	"  END;\n"
	"  RETURN server || '/' || '@.head'::regclass::oid;\n"
	"END $fn$;\n",
	NULL,
};
