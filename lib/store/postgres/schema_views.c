/* SPDX-License-Identifier: MIT */
#include "store/postgres/schema.h"

/* The views for operators; see dtss_postgres(7). The byte offsets are those of lib/codec/record_encode.c. */

#define QUOTED(enumerator, value, text) "'" text "', "
#define STATE_NAMES DTSS_TASK_STATE_MAP(QUOTED)
#define CAUSE_NAMES DTSS_CAUSE_MAP(QUOTED)

const char *const pg_schema_views[] = {
	/* A little-endian number, a time in nanoseconds and a string, at a byte offset in a record. */
	"CREATE FUNCTION @.record_number(data bytea, at int, width int) RETURNS bigint LANGUAGE sql IMMUTABLE AS $fn$\n"
	"  SELECT get_byte(data, at) | (get_byte(data, at + 1) << 8) | CASE WHEN width < 4 THEN 0 ELSE\n"
	"    (get_byte(data, at + 2) << 16) | (get_byte(data, at + 3)::bigint << 24) END | CASE WHEN width < 8 THEN 0 ELSE\n"
	"    (get_byte(data, at + 4)::bigint << 32) | (get_byte(data, at + 5)::bigint << 40)\n"
	"    | (get_byte(data, at + 6)::bigint << 48) | (get_byte(data, at + 7)::bigint << 56) END\n"
	"$fn$;\n",

	"CREATE FUNCTION @.record_time(data bytea, at int) RETURNS timestamptz LANGUAGE sql IMMUTABLE AS $fn$\n"
	"  SELECT to_timestamp(nullif(@.record_number(data, at, 8), 0) / 1e9::float8)\n"
	"$fn$;\n",

	"CREATE FUNCTION @.record_text(data bytea, at int) RETURNS text LANGUAGE sql IMMUTABLE AS $fn$\n"
	"  SELECT encode(substr(data, at + 5, @.record_number(data, at, 4)::int), 'escape')\n"
	"$fn$;\n",

	"CREATE VIEW @.tasks AS SELECT id, queue, name, (ARRAY[" STATE_NAMES
	"NULL])[get_byte(record, 28) + 1] AS state,\n"
	"  nullif((ARRAY[" CAUSE_NAMES "NULL])[get_byte(record, 29) + 1], 'none') AS cause, finished,\n"
	"  @.record_number(record, 37, 2) AS attempts, nullif(@.record_number(record, 20, 8), 0) AS retry_of,\n"
	"  @.record_time(record, 39) AS created_at, @.record_time(record, 47) AS started_at,\n"
	"  @.record_time(record, 55) AS finished_at\n"
	"  FROM (SELECT id, queue, name, record, false AS finished FROM @.task WHERE record IS NOT NULL\n"
	"    UNION ALL SELECT id, queue, name, record, true FROM @.history) t;\n",

	"CREATE VIEW @.attempts AS SELECT id AS task, @.record_number(record, 20, 4) AS attempt,\n"
	"  (ARRAY['leased', 'running', 'stopping', 'ended'])[get_byte(record, 24)] AS state,\n"
	"  @.record_text(record, 73) AS worker, fence, @.record_time(record, 49) AS assigned_at,\n"
	"  @.record_time(record, 57) AS started_at, @.record_time(record, 65) AS ended_at, task_finished\n"
	"  FROM (SELECT id, fence, attempt AS record, false AS task_finished FROM @.task\n"
	"    UNION ALL SELECT id, fence, attempt, true FROM @.history\n"
	"    UNION ALL SELECT id, fence, record, NOT EXISTS (SELECT FROM @.task t WHERE t.id = r.id) FROM @.attempt r) a\n"
	"  WHERE record IS NOT NULL;\n",

	"CREATE VIEW @.workers AS SELECT @.record_text(record, 12) AS name,\n"
	"  get_byte(record, length(name) + 34) = 1 AS online,\n"
	"  get_byte(record, length(name) + 35) = 1 AS draining, get_byte(record, length(name) + 36) = 1 AS cordoned,\n"
	"  @.record_number(record, length(name) + 37, 2) AS max_tasks FROM @.named WHERE kind = 6;\n",

	"CREATE VIEW @.schedulers AS SELECT m.holder, m.url,\n"
	"  EXISTS (SELECT FROM @.lease l WHERE l.holder = m.holder AND l.expires > clock_timestamp()) AS leader,\n"
	"  m.epoch, m.seq, m.lag_ms, m.seen AS seen_at FROM @.member m;\n",
	NULL,
};
