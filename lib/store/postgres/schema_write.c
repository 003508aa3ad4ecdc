/* SPDX-License-Identifier: MIT */
#include "store/postgres/schema.h"

/* The functions behind COMMIT and LOG_APPEND. */

const char *const pg_schema_write[] = {
	/* Locks the head without updating it. Whatever the server's defaults are, the transaction becomes durable, and the
	 * client gets the warning if the wait for a synchronous replica is cancelled. */
	"CREATE OR REPLACE FUNCTION @.lock_head() RETURNS @.head LANGUAGE plpgsql AS $fn$ DECLARE\n"
	"  h @.head;\n"
	"BEGIN\n"
	"  IF current_setting('synchronous_commit') = 'off' THEN SET LOCAL synchronous_commit = on; END IF;\n"
	"  SET LOCAL client_min_messages = warning;\n"
	"  SELECT * INTO STRICT h FROM head FOR UPDATE;\n"
	"  h.writable := h.writable AND h.lineage = lineage();\n"
	"  RETURN h;\n"
	"END $fn$;\n",

	/* Returns 'stored', 'fenced' or 'unknown'. A resent batch may have been stored before the leader changed. */
	"CREATE OR REPLACE FUNCTION @.commit_batch(p_epoch bigint, p_first bigint, p_last bigint, p_prev_hash bigint,\n"
	"  p_hash bigint, p_fork bigint, p_resent bigint, p_data bytea, p_receipt bytea) RETURNS text\n" PG_FUNCTION
	" DECLARE\n"
	"  h @.head;\n"
	"  newest record;\n"
	"BEGIN\n"
	"  IF p_data IS NULL THEN RETURN NULL; END IF;\n"
	"  h := lock_head();\n"
	"  SELECT seq, epoch, hash, total INTO newest FROM batch ORDER BY seq DESC LIMIT 1;\n"
	"  IF h.writable AND h.epoch = p_epoch AND h.fork_epoch = p_fork THEN\n"
	"    IF newest.seq + 1 = p_first AND newest.hash = p_prev_hash THEN\n"
	"      INSERT INTO batch (seq, epoch, hash, total, data)\n"
	"        VALUES (p_last, p_epoch, p_hash, newest.total + length(p_data), p_data);\n"
	"      IF p_receipt IS NOT NULL THEN PERFORM outbox_mark(p_receipt); END IF;\n"
	"      RETURN 'stored';\n"
	"    END IF;\n"
	"    IF (newest.seq, newest.epoch, newest.hash) = (p_last, p_epoch, p_hash) THEN RETURN 'stored'; END IF;\n"
	"  END IF;\n"
	"  IF p_resent = 0 THEN RETURN 'fenced'; END IF;\n"
	"  PERFORM FROM batch WHERE seq = p_last AND epoch = p_epoch AND hash = p_hash;\n"
	"  RETURN CASE WHEN FOUND THEN 'stored'\n"
	"    WHEN p_last <= (SELECT batch_floor FROM checkpoint) THEN 'unknown' ELSE 'fenced' END;\n"
	"END $fn$;\n",

	/* Returns eight bytes for each chunk: the length of its stream before it, or -1 if it was fenced. */
	"CREATE OR REPLACE FUNCTION @.append_output(p_epoch bigint[], p_fence bigint[], p_stream bigint[], p_start bigint[],\n"
	"  p_data bytea[], p_max bigint) RETURNS bytea STRICT\n" PG_FUNCTION " DECLARE\n"
	"  h head := lock_head();\n"
	"  c record;\n"
	"  stored bigint;\n"
	"  result bytea[] := '{}';\n"
	"BEGIN\n"
	"  FOR c IN SELECT unnest(p_epoch) epoch, unnest(p_fence) fence, unnest(p_stream) stream,\n"
	"      unnest(p_start) AS start, unnest(p_data) AS data LOOP\n"
	"    stored := -1;\n"
	"    IF c.epoch = 0 OR (h.writable AND h.epoch = c.epoch) THEN\n"
	"      stored := coalesce((SELECT start + length(data) FROM output WHERE fence = c.fence AND stream = c.stream\n"
	"        ORDER BY start DESC LIMIT 1), 0);\n"
	"      IF c.start <= stored AND c.start + length(c.data) BETWEEN stored + 1 AND p_max THEN\n"
	"        INSERT INTO output VALUES (c.fence, stored, c.stream, substr(c.data, (stored - c.start + 1)::int));\n"
	"      END IF;\n"
	"    END IF;\n"
	"    result := array_append(result, int8send(stored));\n"
	"  END LOOP;\n"
	"  RETURN (SELECT string_agg(r, '') FROM unnest(result) r);\n"
	"END $fn$;\n",

	/* Terminates backends that hold one of the store's rows while they wait for a stalled client. */
	"CREATE OR REPLACE FUNCTION @.evict() RETURNS bigint\n" PG_FUNCTION " BEGIN\n"
	"  RETURN (SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity\n"
	"    WHERE wait_event_type = 'Client' AND xact_start < clock_timestamp() - interval '500 ms'\n"
	"    AND backend_xid = ANY (ARRAY(SELECT xmax FROM head UNION ALL SELECT xmax FROM lease\n"
	"      UNION ALL SELECT xmax FROM checkpoint UNION ALL SELECT xmax FROM member\n"
	"      UNION ALL SELECT xmax FROM setting)));\n"
	"END $fn$;\n",
	NULL,
};
