/* SPDX-License-Identifier: MIT */
#include "store/postgres/outbox.h"

/*
 * The functions that add, read, mark and delete the rows of the outbox. A row can depend on earlier rows, which its member after_refs
 * lists. outbox_read() holds it back until they are tasks, and then returns it with their IDs.
 */
const char *const pg_outbox_rows[] = {
	/* Returns the greatest xid of the rows. The new row must come after them, or the reader's position could pass it. */
	"CREATE OR REPLACE FUNCTION @.outbox_check_refs(caller name, queues text[], refs jsonb) RETURNS xid8\n"
	"LANGUAGE plpgsql AS $fn$\n"
	"DECLARE\n"
	"  wanted text;\n"
	"  its_xid xid8;\n"
	"  place xid8;\n"
	"BEGIN\n"
	"  IF jsonb_typeof(refs) <> 'array' OR jsonb_array_length(refs) > 10000 THEN\n"
	"    RAISE invalid_parameter_value USING MESSAGE = 'after_refs: expected an array of at most 10000 refs';\n"
	"  END IF;\n"
	"  FOR wanted IN SELECT jsonb_array_elements_text(refs) LOOP\n"
	"    SELECT xid INTO its_xid FROM @.outbox WHERE ref = wanted::uuid AND (queues IS NULL\n"
	"      OR (pg_has_role(caller, submitter, 'USAGE') AND queues && ARRAY[queue, '*']));\n"
	"    IF NOT FOUND THEN\n"
	"      RAISE invalid_parameter_value USING\n"
	"        MESSAGE = format('after_refs: %s is not a submission of role %I', wanted, caller);\n"
	"    END IF;\n"
	"    place := greatest(place, its_xid);\n"
	"  END LOOP;\n"
	"  RETURN place;\n"
	"END $fn$",

	/* In this function current_user is the owner. The caller is the role of SET ROLE, or else the login role. */
	"CREATE OR REPLACE FUNCTION @.submit(task jsonb, payload bytea DEFAULT NULL) RETURNS uuid\n"
	"LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $fn$\n"
	"DECLARE\n"
	"  caller name := coalesce(nullif(current_setting('role'), 'none'), session_user);\n"
	"  queues text[];\n"
	"  made uuid;\n"
	"  refs jsonb := task -> 'after_refs';\n"
	"  place xid8 := pg_current_xact_id();\n"
	"BEGIN\n"
	"  IF NOT pg_has_role(caller, current_user, 'USAGE') THEN\n"
	"    queues := ARRAY(SELECT queue FROM @.submit_queues WHERE pg_has_role(caller, role, 'USAGE'));\n"
	"  END IF;\n"
	"  IF jsonb_typeof(task) = 'object' AND task ? 'send' THEN\n"
	"    PERFORM @.outbox_check_message(task, payload);\n"
	"    place := greatest(place, @.outbox_check_recipient(caller, queues, task -> 'send'));\n"
	"  ELSE\n"
	"    PERFORM @.outbox_check_shape(\n"
	"      CASE WHEN jsonb_typeof(task) = 'object' THEN task - 'after_refs' - 'parent' ELSE task END, payload);\n"
	"    IF (task -> 'parent')::text !~ '^[1-9][0-9]{0,15}$' THEN\n"
	"      RAISE invalid_parameter_value USING MESSAGE = 'parent: expected the ID of a task';\n"
	"    END IF;\n"
	"    PERFORM @.outbox_check_values(task);\n"
	"    task := task || jsonb_build_object('queue', coalesce(nullif(task ->> 'queue', ''), 'default'));\n"
	"    IF NOT '*' = ANY (queues) THEN\n"
	"      PERFORM @.outbox_check_rights(caller, queues, task);\n"
	"    END IF;\n"
	"  END IF;\n"
	"  IF refs IS NOT NULL THEN\n"
	"    place := greatest(place, @.outbox_check_refs(caller, queues, refs));\n"
	"  END IF;\n"
	"  INSERT INTO @.outbox (xid, submitter, queue, task, payload)\n"
	"    VALUES (place, quote_ident(caller)::regrole, coalesce(task ->> 'queue', ''), task, payload)\n"
	"    RETURNING ref INTO made;\n"
	/* The check follows the insert, whose lock a copy must wait for before it closes the outbox. */
	"  IF (SELECT epoch FROM @.head) < (SELECT last_value FROM @.outbox_min_epoch) THEN\n"
	"    RAISE object_not_in_prerequisite_state USING\n"
	"      MESSAGE = 'this store was copied with dtss store copy, so no scheduler would run the task',\n"
	"      HINT = 'Submit to the copy, or start a scheduler on this store again.';\n"
	"  END IF;\n"
	"  RETURN made;\n"
	"END $fn$",

	"CREATE OR REPLACE FUNCTION @.outbox_awaits(refs jsonb) RETURNS boolean\n"
	"LANGUAGE plpgsql STABLE AS $fn$\n"
	"BEGIN\n"
	"  RETURN EXISTS (SELECT FROM jsonb_array_elements_text(refs) AS wanted\n"
	"    WHERE (SELECT processed_at IS NULL FROM @.outbox WHERE ref = wanted::uuid));\n"
	"END $fn$",

	/* If one of the rows has no task, after_refs remains, and the scheduler rejects the row. */
	"CREATE OR REPLACE FUNCTION @.outbox_link(INOUT task jsonb, INOUT payload bytea)\n"
	"LANGUAGE plpgsql STABLE AS $fn$\n"
	"DECLARE\n"
	"  ids bigint[] := ARRAY(SELECT (SELECT task_id FROM @.outbox WHERE ref = wanted::uuid)\n"
	"    FROM jsonb_array_elements_text(task -> 'after_refs') AS wanted);\n"
	"BEGIN\n"
	"  IF array_position(ids, NULL) IS NOT NULL THEN\n"
	"    RETURN;\n"
	"  END IF;\n"
	"  task := (task - 'after_refs') || jsonb_build_object('after', coalesce(task -> 'after', '[]') || to_jsonb(ids));\n"
	"  IF task -> 'tags' ? 'dtss:inputs' AND length(payload) > 0 THEN\n"
	"    SELECT decode(string_agg(CASE WHEN n = 1 THEN part ELSE coalesce(\n"
	"        '{\"$job\":' || ids[substring(part FROM '^([0-9]{1,5})[}]')::int] || substr(part, strpos(part, '}')),\n"
	"        '{\"$row\":' || part) END, ''), 'escape') INTO payload\n"
	"      FROM unnest(string_to_array(encode(payload, 'escape'), '{\"$row\":')) WITH ORDINALITY AS parts (part, n);\n"
	"  END IF;\n"
	"END $fn$",

	/*
	 * Returns at most 1,000 waiting rows, or about 4 MiB, leaving out the full queues. A further row with ID 0
	 * holds the position of the next read: every transaction before it has ended, and its rows were processed or
	 * left out. An old snapshot keeps the index entries of processed rows, so a read must not start at the
	 * beginning.
	 *
	 * The setting dtss.blocked_rows lists rows whose recipients get no message now. compat 0.9: its schedulers do not set it, and
	 * would reject messages and rows with a parent, so they get neither.
	 */
	"CREATE OR REPLACE FUNCTION @.outbox_read(leader bigint, from_xid xid8, from_id bigint, full_queues bytea[])\n"
	"RETURNS TABLE (row_id bigint, row_task bytea, row_payload bytea, next_xid xid8, next_id bigint)\n"
	"LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp\n"
	"SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off AS $fn$\n"
	"DECLARE\n"
	"  horizon xid8 := pg_snapshot_xmin(pg_current_snapshot());\n"
	"  horizon_id bigint := 0;\n"
	"  row_xid xid8;\n"
	"  given jsonb;\n"
	"  bytes bigint := 0;\n"
	"  blocked_rows bigint[] := nullif(current_setting('dtss.blocked_rows', true), '');\n"
	"  blocked jsonb := (SELECT coalesce(jsonb_object_agg(@.outbox_recipient(task), true), '{}')\n"
	"    FROM unnest(blocked_rows) AS wanted, LATERAL (SELECT task FROM @.outbox WHERE id = wanted LIMIT 1) AS its\n"
	"    WHERE task ? 'send');\n"
	"BEGIN\n"
	"  PERFORM @.outbox_fence(leader);\n"
	"  FOR row_id, row_xid, given, row_payload IN\n"
	"    SELECT id, xid, task, payload FROM @.outbox\n"
	"    WHERE processed_at IS NULL AND (xid, id) >= (from_xid, from_id)\n"
	"      AND convert_to(queue, 'UTF8') <> ALL (full_queues)\n"
	"      AND CASE WHEN task ? 'send' THEN blocked_rows IS NOT NULL AND NOT blocked ? @.outbox_recipient(task)\n"
	"        WHEN task ? 'parent' THEN blocked_rows IS NOT NULL ELSE true END\n"
	"      AND CASE WHEN task ? 'after_refs' THEN NOT @.outbox_awaits(task -> 'after_refs') ELSE true END\n"
	"    ORDER BY xid, id LIMIT 1000\n"
	"  LOOP\n"
	"    IF row_xid < horizon THEN\n"
	"      horizon := row_xid;\n"
	"      horizon_id := row_id;\n"
	"    END IF;\n"
	"    IF given ? 'after_refs' THEN\n"
	"      SELECT * INTO given, row_payload FROM @.outbox_link(given, row_payload);\n"
	"    END IF;\n"
	"    row_task := convert_to(given::text, 'UTF8');\n"
	"    RETURN NEXT;\n"
	"    bytes := bytes + length(row_task) + coalesce(length(row_payload), 0);\n"
	"    EXIT WHEN bytes >= 4194304;\n"
	"  END LOOP;\n"
	"  RETURN QUERY SELECT 0::bigint, NULL::bytea, NULL::bytea, horizon, horizon_id;\n"
	"END $fn$",

	/*
	 * The receipt is described in lib/node/kernel/receipt.c. Its key is "NONCE BASE FIRST-LAST,FIRST-LAST...":
	 * the rows of the submit, as ranges of offsets from BASE. A missing row is no error, because a copied store
	 * has no rows. The task of a row with an error is only its stand-in, so that row keeps its contents and gets no ID.
	 */
	"CREATE OR REPLACE FUNCTION @.outbox_mark(receipt bytea) RETURNS bigint\n"
	"LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp\n"
	"SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off AS $fn$\n"
	"DECLARE\n"
	"  head integer := position(decode('00', 'hex') IN receipt);\n"
	"  words text[] := string_to_array(encode(substr(receipt, 1, head - 1), 'escape'), ' ');\n"
	"  rows bigint[];\n"
	"  tasks bigint[];\n"
	"  marked bigint;\n"
	"BEGIN\n"
	"  rows := ARRAY(\n"
	"    SELECT words[2]::bigint + n FROM unnest(string_to_array(words[3], ',')) AS span,\n"
	"      generate_series(split_part(span, '-', 1)::bigint, split_part(span, '-', 2)::bigint) AS n ORDER BY n);\n"
	"  tasks := ARRAY(\n"
	"    SELECT sum(get_byte(receipt, head + 9 * part + byte)::bigint << 8 * byte)\n"
	"    FROM generate_series(0, cardinality(rows) - 1) AS part, generate_series(0, 7) AS byte\n"
	"    GROUP BY part ORDER BY part);\n"
	"  UPDATE @.outbox SET processed_at = clock_timestamp(), task_id = CASE WHEN error IS NULL THEN made.task END,\n"
	"      task = CASE WHEN error IS NOT NULL THEN outbox.task END,\n"
	"      payload = CASE WHEN error IS NOT NULL THEN payload END\n"
	"    FROM unnest(rows, tasks) AS made (id, task) WHERE outbox.id = made.id AND processed_at IS NULL;\n"
	"  GET DIAGNOSTICS marked = ROW_COUNT;\n"
	"  IF marked < cardinality(rows) AND EXISTS (\n"
	"    SELECT FROM unnest(rows, tasks) AS made (id, task) JOIN @.outbox USING (id)\n"
	"    WHERE task_id IS DISTINCT FROM made.task)\n"
	"  THEN\n"
	"    RAISE serialization_failure USING MESSAGE = 'a row of the outbox already has another outcome';\n"
	"  END IF;\n"
	"  RETURN marked;\n"
	"END $fn$",

	/* The last row that outbox_prune() has examined, and the last row that has paid for examining others. */
	"CREATE SEQUENCE IF NOT EXISTS @.outbox_swept MINVALUE 0",
	"CREATE SEQUENCE IF NOT EXISTS @.outbox_paid MINVALUE 0",

	/*
	 * An accepted row is kept for a day and a rejected one for 30, but neither beyond 1,000,000 further rows. A row also stays
	 * while its task exists. Each call examines the next 2,000 rows. A result of 1,000 or more asks for another call, so that
	 * four rows are examined for each new one, and more while most of them are due.
	 */
	"CREATE OR REPLACE FUNCTION @.outbox_prune(leader bigint) RETURNS bigint\n"
	"LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp\n"
	"SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off AS $fn$\n"
	"DECLARE\n"
	"  newest bigint := coalesce((SELECT max(id) FROM @.outbox), 0);\n"
	"  swept bigint := (SELECT last_value FROM @.outbox_swept);\n"
	"  paid bigint := (SELECT last_value FROM @.outbox_paid);\n"
	"  page bigint[] := ARRAY(SELECT id FROM @.outbox WHERE id > swept ORDER BY id LIMIT 2000);\n"
	"  reached bigint := CASE WHEN cardinality(page) = 2000 THEN page[2000] ELSE 0 END;\n"
	"  deleted bigint;\n"
	"BEGIN\n"
	"  PERFORM @.outbox_fence(leader);\n"
	/*
	 * Safe to delete: the rows are marked as processed, their tasks are gone, and the caller is still the leader. The tables of
	 * tasks follow the log, so they lack a new task until they have caught up.
	 */
	"  DELETE FROM @.outbox WHERE id = ANY (page) AND processed_at IS NOT NULL\n"
	"    AND (id <= newest - 1000000\n"
	"      OR processed_at < now() - CASE WHEN error IS NULL THEN interval '24 hours' ELSE '30 days' END)\n"
	"    AND (task_id IS NULL OR (\n"
	"      coalesce((SELECT id FROM @.task WHERE id = task_id), (SELECT id FROM @.history WHERE id = task_id)) IS NULL\n"
	"      AND (task_id < greatest((SELECT max(id) FROM @.task), (SELECT max(id) FROM @.history))\n"
	"        OR (SELECT seq FROM @.checkpoint) >= (SELECT max(seq) FROM @.batch))));\n"
	"  GET DIAGNOSTICS deleted = ROW_COUNT;\n"
	"  IF reached <> swept THEN\n"
	"    PERFORM setval('@.outbox_swept', reached);\n"
	"  END IF;\n"
	"  IF newest - paid <= 500 THEN\n"
	"    RETURN deleted;\n"
	"  END IF;\n"
	"  PERFORM setval('@.outbox_paid', CASE WHEN reached = 0 THEN newest ELSE paid + 500 END);\n"
	"  RETURN CASE WHEN reached = 0 THEN deleted ELSE 2000 END;\n"
	"END $fn$",

	"REVOKE ALL ON FUNCTION @.outbox_check_refs, @.submit, @.outbox_awaits, @.outbox_link, @.outbox_read,\n"
	"  @.outbox_mark, @.outbox_prune FROM PUBLIC",
	NULL
};
