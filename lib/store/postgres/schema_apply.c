/* SPDX-License-Identifier: MIT */
#include "store/postgres/schema.h"

/* The functions that apply batches of the log to the tables. */

/* The changed tasks, as an array for each column. finished_ns is NULL for a live task. */
#define TASK_PARAMETERS                                                                                                \
	"p_id bigint[], p_record bytea[], p_finished_ns bigint[], p_retried bigint[], p_attempt bytea[],\n"            \
	"  p_fence bigint[], p_spec bytea[], p_queue text[], p_name text[], p_labels text[], p_input bigint[]"
#define TASK_SLICES                                                                                                    \
	"p_id[a:z], p_record[a:z], p_finished_ns[a:z], p_retried[a:z], p_attempt[a:z], p_fence[a:z],\n"                \
	"  p_spec[a:z], p_queue[a:z], p_name[a:z], p_labels[a:z], p_input[a:z]"
#define NEW_ROWS                                                                                                       \
	"(SELECT unnest(p_id) id, unnest(p_record) record, unnest(p_finished_ns) finished_ns,\n"                       \
	"  unnest(p_retried) <> 0 retried, unnest(p_attempt) attempt, unnest(p_fence) fence, unnest(p_spec) spec,\n"   \
	"  unnest(p_queue) queue, unnest(p_name) AS name, unnest(p_labels)::bigint[] labels, unnest(p_input) AS input)"

/* Most tasks have no output and one attempt. These maxima save looking for them. */
#define VARIABLES                                                                                                      \
	"  last_fence bigint := (SELECT max(fence) FROM output);\n"                                                    \
	"  last_retried bigint := (SELECT max(id) FROM attempt);\n"                                                    \
	"  written bigint := 0;"
#define INTO_HISTORY                                                                                                   \
	"INSERT INTO history SELECT id, fence, input, finished_ns,\n"                                                  \
	"  length(record) + length(spec) + coalesce(length(attempt), 0)\n"                                             \
	"  + CASE WHEN fence <= last_fence THEN\n"                                                                     \
	"    (SELECT coalesce(sum(length(data)), 0) FROM output WHERE fence = m.fence) ELSE 0 END\n"                   \
	"  + CASE WHEN id <= last_retried THEN (SELECT coalesce(sum(length(a.record)\n"                                \
	"    + (SELECT coalesce(sum(length(data)), 0) FROM output WHERE fence = a.fence)), 0)::bigint\n"               \
	"    FROM attempt a WHERE a.id = m.id) ELSE 0 END,\n"                                                          \
	"  get_byte(record, 28), retried, queue, name, labels, record, spec, attempt"

#define BYTES_KEPT PG_NUMBER(PG_BATCH_BYTES_KEPT)

const char *const pg_schema_apply[] = {
	/* Deletes tasks whole. Their output is only listed in the table removed, from which sweep() deletes it in slices.
	 * Safe to delete: a committed batch of the leader names these tasks, and fencing tokens are never reused. */
	"CREATE OR REPLACE FUNCTION @.drop_tasks(p_id bigint[], p_output boolean) RETURNS void LANGUAGE plpgsql AS $fn$ BEGIN\n"
	"  IF cardinality(p_id) = 0 THEN RETURN; END IF;\n"
	"  WITH live AS (DELETE FROM task WHERE id = ANY (p_id)),\n"
	"  former AS (DELETE FROM history WHERE id = ANY (p_id)\n"
	"    RETURNING id, fence, input, retried, queue, state, size, labels),\n"
	"  attempts AS (DELETE FROM attempt WHERE id = ANY (p_id) RETURNING fence),\n"
	"  labels AS (DELETE FROM label l USING (SELECT unnest(labels) hash, id FROM former) o\n"
	"    WHERE l.ctid = (SELECT ctid FROM label WHERE hash = o.hash AND id = o.id)),\n"
	"  tallies AS (INSERT INTO tally AS t SELECT queue, state, -count(*), -sum(size) FROM former GROUP BY 1, 2\n"
	"    ON CONFLICT (queue, state) DO UPDATE SET count = t.count + excluded.count, size = t.size + excluded.size)\n"
	"  INSERT INTO removed SELECT fence FROM (SELECT fence FROM former UNION ALL SELECT fence FROM attempts\n"
	"    UNION ALL SELECT input FROM former WHERE NOT retried) f\n"
	"    WHERE p_output AND (SELECT true FROM output o WHERE o.fence = f.fence LIMIT 1) ON CONFLICT DO NOTHING;\n"
	"  IF FOUND THEN UPDATE checkpoint SET sweeping = true; END IF;\n"
	"  DELETE FROM tally WHERE count = 0;\n"
	"END $fn$;\n",

	/* Applies any change to tasks. NULL keeps the stored value, and an empty record deletes it. */
	"CREATE OR REPLACE FUNCTION @.put_tasks(" TASK_PARAMETERS
	") RETURNS void LANGUAGE plpgsql AS $fn$ DECLARE\n" VARIABLES "\n"
	"BEGIN\n"
	/* Safe to overwrite: the leader's batch names these tasks, and this statement inserts their new rows. */
	"  WITH live AS (DELETE FROM task WHERE id = ANY (p_id) RETURNING *),\n"
	"  former AS (DELETE FROM history WHERE id = ANY (p_id) RETURNING *),\n"
	"  merged AS (SELECT u.id, coalesce(u.fence, o.fence) fence, coalesce(u.input, o.input) AS input,\n"
	"      CASE WHEN u.record IS NULL THEN o.finished_ns ELSE u.finished_ns END finished_ns,\n"
	"      coalesce(u.retried, o.retried) retried, coalesce(u.queue, o.queue, '') queue,\n"
	"      coalesce(u.name, o.name, '') AS name, coalesce(u.labels, o.labels) labels,\n"
	"      coalesce(u.record, o.record) record, nullif(coalesce(u.spec, o.spec), '') spec,\n"
	"      nullif(coalesce(u.attempt, o.attempt), '') attempt\n"
	"    FROM " NEW_ROWS " u\n"
	"    FULL JOIN (SELECT id, fence, input, NULL finished_ns, false retried, queue, name, labels, record, spec,\n"
	"      attempt FROM live UNION ALL SELECT id, fence, input, finished_ns, retried, queue, name, labels, record,\n"
	"      spec, attempt FROM former) o ON o.id = u.id),\n"
	"  waiting AS (INSERT INTO task SELECT id, fence, input, queue, name, labels, record, spec, attempt\n"
	"    FROM merged WHERE finished_ns IS NULL AND coalesce(record, spec) IS NOT NULL),\n"
	"  done AS (" INTO_HISTORY " FROM merged m WHERE finished_ns IS NOT NULL AND spec IS NOT NULL\n"
	"    RETURNING id, queue, state, size, labels),\n"
	"  counted AS (SELECT queue, state, 1 n, size FROM done UNION ALL SELECT queue, state, -1, -size FROM former),\n"
	"  " PG_INDEX_AND_TALLY " SELECT count(*) INTO written FROM done;\n"
	"END $fn$;\n",

	/* Applies changes of one kind of enum group in changes.h, and returns to how many tasks. This is faster than
	 * put_tasks(), which may be run on the same changes afterwards. The joins use ctid to leave the planner no choice. */
	"CREATE OR REPLACE FUNCTION @.put_alike(p_group int, last_id bigint,\n"
	"  " TASK_PARAMETERS ") RETURNS bigint LANGUAGE plpgsql AS $fn$ DECLARE\n" VARIABLES "\n"
	"BEGIN\n"
	"  IF p_group = 1 THEN\n"
	/* Safe to delete: this statement moves the rows to the history. */
	"    WITH moved AS (DELETE FROM task t USING (SELECT unnest(p_id) id, unnest(p_record) record,\n"
	"        unnest(p_finished_ns) finished_ns, unnest(p_retried) retried, unnest(p_attempt) attempt,\n"
	"        unnest(p_fence) fence) u\n"
	"      WHERE t.ctid = (SELECT ctid FROM task WHERE id = u.id) AND t.spec IS NOT NULL\n"
	"      RETURNING t.id, coalesce(u.fence, t.fence) fence, t.input, u.finished_ns, u.retried <> 0 retried, t.queue,\n"
	"        t.name, t.labels, u.record, t.spec, coalesce(u.attempt, t.attempt) attempt),\n"
	"    done AS (" INTO_HISTORY " FROM moved m RETURNING id, queue, state, size, labels),\n"
	"    counted AS (SELECT queue, state, 1 n, size FROM done),\n"
	"    " PG_INDEX_AND_TALLY " SELECT count(*) INTO written FROM done;\n"
	"  ELSIF p_group = 2 THEN\n"
	"    WITH done AS (" INTO_HISTORY " FROM " NEW_ROWS " m WHERE id > last_id\n"
	"      RETURNING id, queue, state, size, labels),\n"
	"    counted AS (SELECT queue, state, 1 n, size FROM done),\n"
	"    " PG_INDEX_AND_TALLY " SELECT count(*) INTO written FROM done;\n"
	"  ELSIF p_group = 3 THEN\n"
	"    UPDATE task t SET record = u.record, attempt = coalesce(u.attempt, t.attempt),\n"
	"      fence = coalesce(u.fence, t.fence) FROM (SELECT unnest(p_id) id, unnest(p_record) record,\n"
	"        unnest(p_attempt) attempt, unnest(p_fence) fence) u\n"
	"      WHERE t.ctid = (SELECT ctid FROM task WHERE id = u.id);\n"
	"    GET DIAGNOSTICS written = ROW_COUNT;\n"
	"  ELSIF p_group = 4 THEN\n"
	"    INSERT INTO task SELECT id, fence, input, queue, name, labels, record, spec, attempt FROM " NEW_ROWS " u\n"
	"      WHERE id > last_id;\n"
	"    GET DIAGNOSTICS written = ROW_COUNT;\n"
	"  END IF;\n"
	"  RETURN written;\n"
	"END $fn$;\n",

	/* Deletes at most 2,000 chunks and about 16 MiB of the output of removed tasks. */
	"CREATE OR REPLACE FUNCTION @.sweep() RETURNS void LANGUAGE plpgsql AS $fn$ DECLARE\n"
	"  fences bigint[] := ARRAY(SELECT fence FROM removed ORDER BY fence LIMIT 2000);\n"
	"BEGIN\n"
	/* Safe to delete: only the attempts of removed tasks are listed in the table removed. */
	"  DELETE FROM output WHERE ctid = ANY (ARRAY(SELECT place FROM (\n"
	"    SELECT place, sum(size) OVER (ROWS UNBOUNDED PRECEDING) total FROM (\n"
	"      SELECT ctid place, length(data) size FROM output WHERE fence = ANY (fences) LIMIT 2000) c) s\n"
	"    WHERE total <= 16777216));\n"
	"  DELETE FROM removed r WHERE fence = ANY (fences)\n"
	"    AND (SELECT true FROM output o WHERE o.fence = r.fence LIMIT 1) IS NULL;\n"
	"  UPDATE checkpoint SET sweeping = EXISTS (SELECT FROM removed);\n"
	"END $fn$;\n",

	/* The floors keep these scans from passing over dead rows. The checkpoint's batch always stays: it may be the head.
	 * Batches that are too old go in slices of 4 MiB. A time far in the future means that the clock was set back.
	 * Safe to delete: the tables hold every change up to the checkpoint, and a reader that is behind gets DTSS_E_COMPACTED. */
	"CREATE OR REPLACE FUNCTION @.prune() RETURNS void LANGUAGE plpgsql AS $fn$ DECLARE\n"
	"  c @.checkpoint := (SELECT checkpoint FROM checkpoint);\n"
	"  kept bigint := (SELECT total FROM batch WHERE seq = c.seq) - " BYTES_KEPT ";\n"
	"  slice bigint := (SELECT total FROM batch WHERE seq > c.batch_floor ORDER BY seq LIMIT 1) + 4194304;\n"
	"  age interval := '" PG_BATCH_AGE_KEPT "';\n"
	"  events bigint := c.event_total - (SELECT event_bytes FROM head);\n"
	"  batches bigint;\n"
	"  more boolean;\n"
	"BEGIN\n"
	"  SELECT seq - 1, NOT stays INTO batches, more FROM (\n"
	"      SELECT seq, total, seq >= c.seq OR written BETWEEN now() - age AND now() + age stays FROM batch) b\n"
	"    WHERE seq > c.batch_floor AND total > kept AND (stays OR total > slice) ORDER BY seq LIMIT 1;\n"
	"  events := (SELECT seq - 1 FROM event WHERE seq > c.event_floor AND total > events ORDER BY seq LIMIT 1);\n"
	"  DELETE FROM batch WHERE seq > c.batch_floor AND seq <= batches;\n"
	"  DELETE FROM event WHERE seq > c.event_floor AND seq <= events;\n"
	"  UPDATE checkpoint SET batch_floor = greatest(batch_floor, batches), event_floor = greatest(event_floor, events),\n"
	"    sweeping = sweeping OR more IS TRUE WHERE batches > batch_floor OR events > event_floor;\n"
	"END $fn$;\n",

	/* Moves the checkpoint from p_from to p_to. Returns NULL if it was elsewhere, otherwise whether more is left to
	 * delete. The transaction need not be durable, because the log can repeat it. */
	"CREATE OR REPLACE FUNCTION @.apply(p_from bigint, p_to bigint, p_hash bigint, p_meta bytea, p_dropped bigint[],\n"
	"  p_removed bigint[], p_groups bigint[], " TASK_PARAMETERS ",\n"
	"  a_id bigint[], a_n bigint[], a_fence bigint[], a_record bytea[], n_kind bigint[],\n"
	"  n_name bytea[], n_record bytea[], e_seq bigint[], e_data bytea[]) RETURNS boolean SET work_mem = '64MB'\n" PG_FUNCTION
	" DECLARE\n"
	"  before bigint;\n"
	"  last_id bigint;\n"
	"  a int;\n"
	"  z int := 0;\n"
	"BEGIN\n"
	"  SET LOCAL synchronous_commit = off;\n"
	"  SELECT event_total INTO before FROM checkpoint WHERE seq = p_from FOR UPDATE;\n"
	"  IF NOT FOUND THEN RETURN NULL; END IF;\n"
	/* This needs a snapshot from after the lock: an import can replace the log and set the checkpoint to p_from again. */
	"  IF p_to <> p_from AND NOT EXISTS (SELECT FROM batch WHERE seq = p_to AND hash = p_hash) THEN\n"
	"    RETURN NULL;\n"
	"  END IF;\n"
	"  UPDATE checkpoint SET seq = p_to, meta = nullif(coalesce(p_meta, meta), ''),\n"
	"    event_total = before + (SELECT coalesce(sum(length(d)), 0) FROM unnest(e_data) d);\n"
	"  INSERT INTO event SELECT seq, before + sum(length(data)) OVER (ROWS UNBOUNDED PRECEDING), data\n"
	"    FROM (SELECT unnest(e_seq) seq, unnest(e_data) AS data) u;\n"
	"  PERFORM drop_tasks(p_dropped, false);\n"
	"  IF cardinality(a_id) > 0 THEN\n"
	/* Safe to overwrite: the leader's batch replaces or deletes exactly these attempts and named records. */
	"    DELETE FROM attempt t USING unnest(a_id, a_n) u (id, n)\n"
	"      WHERE t.ctid = (SELECT ctid FROM attempt WHERE id = u.id AND n = u.n);\n"
	"    INSERT INTO attempt SELECT * FROM unnest(a_id, a_fence, a_n, a_record) u (id, fence, n, record)\n"
	"      WHERE record <> '';\n"
	"  END IF;\n"
	"  IF cardinality(n_kind) > 0 THEN\n"
	"    DELETE FROM named n USING unnest(n_kind, n_name) u (kind, name)\n"
	"      WHERE n.ctid = (SELECT ctid FROM named WHERE kind = u.kind AND name = u.name);\n"
	"    INSERT INTO named SELECT * FROM unnest(n_kind, n_name, n_record) u (kind, name, record) WHERE record <> '';\n"
	"  END IF;\n"
	"  last_id := greatest((SELECT max(id) FROM task), (SELECT max(id) FROM history), 0);\n"
	"  FOR g IN 1 .. cardinality(p_groups) LOOP\n"
	"    a := z + 1;\n"
	"    z := p_groups[g];\n"
	"    CONTINUE WHEN z < a;\n"
	"    IF put_alike(g, last_id, " TASK_SLICES ") <= z - a THEN PERFORM put_tasks(" TASK_SLICES "); END IF;\n"
	"  END LOOP;\n"
	"  PERFORM drop_tasks(p_removed, true);\n"
	"  IF (SELECT sweeping FROM checkpoint) THEN PERFORM sweep(); END IF;\n"
	"  PERFORM prune();\n"
	"  RETURN (SELECT sweeping FROM checkpoint);\n"
	"END $fn$;\n",
	NULL,
};
