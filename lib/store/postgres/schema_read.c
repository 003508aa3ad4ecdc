/* SPDX-License-Identifier: MIT */
#include "store/postgres/schema.h"

/* The functions behind the read operations. */

const char *const pg_schema_read[] = {
	/* Returns the positions, then the batches or events after p_after; NULL means after the checkpoint. */
	"CREATE OR REPLACE FUNCTION @.read_log(p_events bigint, p_after bigint, p_bytes bigint)\n"
	"  RETURNS TABLE (bytes bytea, newest bigint, applied bigint, fork bigint, sweep boolean) STABLE\n" PG_FUNCTION
	" DECLARE\n"
	"  entries refcursor;\n"
	"BEGIN\n"
	"  SELECT (SELECT max(seq) FROM batch), seq, (SELECT fork_epoch FROM head), sweeping\n"
	"    INTO newest, applied, fork, sweep FROM checkpoint;\n"
	"  RETURN NEXT;\n"
	"  IF p_events <> 0 THEN\n"
	"    OPEN entries FOR SELECT data FROM event WHERE seq > p_after ORDER BY seq;\n"
	"  ELSE\n"
	"    OPEN entries FOR SELECT data FROM batch WHERE seq > coalesce(p_after, applied) ORDER BY seq;\n"
	"  END IF;\n"
	"  WHILE p_bytes > 0 LOOP\n"
	"    FETCH entries INTO bytes;\n"
	"    EXIT WHEN bytes IS NULL;\n"
	"    RETURN NEXT;\n"
	"    p_bytes := p_bytes - length(bytes);\n"
	"  END LOOP;\n"
	"  CLOSE entries;\n"
	"END $fn$;\n",

	"CREATE OR REPLACE FUNCTION @.read_task(p_id bigint) RETURNS bytea STABLE\n" PG_FUNCTION " BEGIN\n"
	"  RETURN (SELECT record || coalesce(spec, '') || coalesce(attempt, '')\n"
	"    || (SELECT coalesce(string_agg(a.record, '' ORDER BY n), '') FROM attempt a WHERE id = p_id)\n"
	"    FROM (SELECT record, spec, attempt FROM history WHERE id = p_id\n"
	"      UNION ALL SELECT record, spec, attempt FROM task WHERE id = p_id LIMIT 1) t);\n"
	"END $fn$;\n",

	"CREATE OR REPLACE FUNCTION @.read_output(p_fence bigint, p_stream bigint, p_start bigint, p_len bigint) RETURNS bytea STABLE\n" PG_FUNCTION
	" DECLARE\n"
	"  origin bigint := (SELECT max(start) FROM output WHERE fence = p_fence AND stream = p_stream AND start <= p_start);\n"
	"BEGIN\n"
	"  RETURN (SELECT substr(string_agg(data, '' ORDER BY start), (p_start - origin + 1)::int, p_len::int)\n"
	"    FROM output WHERE fence = p_fence AND stream = p_stream AND start >= origin AND start < p_start + p_len\n"
	"    AND NOT EXISTS (SELECT FROM removed WHERE fence = p_fence));\n"
	"END $fn$;\n",

	/* One page of the history. One index drives the scan, and the other conditions filter it. The caller repeats those
	 * that are only approximate here. A last row without a queue is the cursor of the next page. If p_states has a single
	 * bit, $13 is that state. */
	"CREATE OR REPLACE FUNCTION @.find(p_states bigint, p_causes bigint, p_queue text, p_name text, p_labels bigint[],\n"
	"  p_label_name bytea, p_worker bytea, p_after_ns bigint, p_after bigint, p_end_ns bigint, p_newest bigint,\n"
	"  p_limit bigint, p_records bigint, p_search text, p_key bytea)\n"
	"  RETURNS TABLE (id bigint, finished_ns bigint, queue text, state int, size bigint, records bytea) STABLE\n"
	"  SET enable_sort = off\n" PG_FUNCTION " DECLARE\n"
	"  beyond text := CASE WHEN p_newest <> 0 THEN '<' ELSE '>' END;\n"
	"  direction text := CASE WHEN p_newest <> 0 THEN 'DESC' ELSE 'ASC' END;\n"
	"  source text;\n"
	"  r record;\n"
	"  seen int := 0;\n"
	"  bytes bigint := 0;\n"
	"BEGIN\n"
	"  source := CASE\n"
	"    WHEN p_end_ns IS NOT NULL AND p_states <> 0 AND p_states & 128 = 0 THEN 'history h WHERE state <> 7\n"
	"      AND (finished_ns, id) %1$s ($8, $9) AND $10 %1$s finished_ns ORDER BY finished_ns %2$s, id %2$s'\n"
	"    WHEN p_end_ns IS NOT NULL THEN 'history h WHERE (finished_ns, id) %1$s ($8, $9) AND $10 %1$s finished_ns\n"
	"      ORDER BY finished_ns %2$s, id %2$s'\n"
	"    WHEN cardinality(p_labels) > 0 THEN 'label l, LATERAL (SELECT * FROM history WHERE id = l.id OFFSET 0) h\n"
	"      WHERE l.hash = $5[1] AND l.id %1$s $9 ORDER BY l.id %2$s'\n"
	"    WHEN p_name <> '' THEN 'history h WHERE name <> '''' AND name >= $4 AND name <= $4\n"
	"      AND (name, id) %1$s ($4, $9) ORDER BY name %2$s, id %2$s'\n"
	"    WHEN p_states > 128 AND p_states & (p_states - 1) = 0 THEN 'history h WHERE state <> 7\n"
	"      AND state >= $13 AND state <= $13 AND (state, id) %1$s ($13, $9) ORDER BY state %2$s, id %2$s'\n"
	"    WHEN p_states <> 0 AND p_states & 128 = 0 THEN 'history h WHERE state <> 7 AND id %1$s $9 ORDER BY id %2$s'\n"
	"    WHEN p_queue <> 'default' THEN 'history h WHERE queue <> ''default'' AND queue >= $3 AND queue <= $3\n"
	"      AND (queue, id) %1$s ($3, $9) ORDER BY queue %2$s, id %2$s'\n"
	"    ELSE 'history h WHERE id %1$s $9 ORDER BY id %2$s' END;\n"
	"  FOR r IN EXECUTE format('SELECT h.id, h.finished_ns, h.queue, h.state, h.size, h.record, h.spec, h.attempt,\n"
	"      ($1 = 0 OR $1 >> h.state & 1 = 1) AND ($2 = 0 OR $2 >> get_byte(h.record, 29) & 1 = 1)\n"
	"      AND ($3 IS NULL OR h.queue = $3) AND ($4 IS NULL OR h.name = $4)\n"
	"      AND (cardinality($5) = 0 OR arraycontains(h.labels, $5))\n"
	"      AND ($6 IS NULL OR (h.labels IS NOT NULL AND position($6 IN h.spec) > 0))\n"
	"      AND ($11 IS NULL OR position(lower($11 COLLATE \"C\") IN lower(h.name)) > 0\n"
	"        OR (h.name = '''' AND position(coalesce(substring(lower($11 COLLATE \"C\"), ''[a-z0-9]+''), '''')\n"
	"          IN lower(translate(encode(h.spec, ''escape''), chr(39) || chr(92), '''') COLLATE \"C\")) > 0))\n"
	"      AND ($12 IS NULL OR position($12 IN h.spec) > 0)\n"
	"      AND ($7 IS NULL OR position($7 IN h.attempt) > 0\n"
	"        OR (SELECT bool_or(position($7 IN a.record) > 0) FROM attempt a WHERE a.id = h.id)) matches\n"
	"      FROM ' || source, beyond, direction)\n"
	"    USING p_states, p_causes, p_queue, p_name, p_labels, p_label_name, p_worker, p_after_ns, p_after, p_end_ns,\n"
	"      p_search, p_key, round(log(2, greatest(p_states, 1)))::smallint\n"
	"  LOOP\n"
	"    IF p_limit = 0 OR seen = " PG_NUMBER(DTSS_SCAN_MAX) " OR bytes >= " PG_NUMBER(
		DTSS_LIST_BYTES_MAX) " THEN\n"
				     "      queue := NULL; records := NULL; RETURN NEXT; RETURN;\n"
				     "    END IF;\n"
				     "    seen := seen + 1; id := r.id; finished_ns := r.finished_ns;\n"
				     "    CONTINUE WHEN r.matches IS NOT TRUE;\n"
				     "    IF p_records <> 0 THEN\n"
				     "      records := r.record || r.spec || coalesce(r.attempt, '')\n"
				     "        || (SELECT coalesce(string_agg(a.record, '' ORDER BY a.n), '') FROM attempt a WHERE a.id = r.id);\n"
				     "      bytes := bytes + length(records);\n"
				     "    END IF;\n"
				     "    queue := r.queue; state := r.state; size := r.size; p_limit := p_limit - 1;\n"
				     "    RETURN NEXT;\n"
				     "  END LOOP;\n"
				     "END $fn$;\n",
	NULL,
};
