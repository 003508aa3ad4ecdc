/* SPDX-License-Identifier: MIT */
#include "store/postgres/outbox.h"
#include "store/postgres/schema_fields.h"

/*
 * The SQL objects of dtss_sql(7). Applications call submit(), the leading dtssd calls outbox_read(), outbox_reject() and
 * outbox_prune(), and the store's commit calls outbox_mark(). The other functions inherit their caller's search_path.
 */
const char *const pg_outbox_schema[] = {
	/*
	 * A waiting row has no processed_at. Waiting rows are read in the order of xid, because IDs do not commit in
	 * order.
	 */
	"CREATE TABLE @.outbox (\n"
	"  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,\n"
	"  ref uuid NOT NULL UNIQUE DEFAULT pg_catalog.gen_random_uuid(),\n"
	"  xid xid8 NOT NULL DEFAULT pg_catalog.pg_current_xact_id(),\n"
	"  submitter regrole NOT NULL,\n"
	"  queue text NOT NULL,\n"
	"  task jsonb,\n"
	"  payload bytea,\n"
	"  submitted_at timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp(),\n"
	"  processed_at timestamptz,\n"
	"  task_id bigint,\n"
	"  error text);\n"
	"CREATE INDEX outbox_waiting ON @.outbox (xid, id) WHERE processed_at IS NULL;\n"
	"CREATE INDEX outbox_processed ON @.outbox (processed_at) WHERE processed_at IS NOT NULL;\n"
	"CREATE TABLE @.submit_queues (role regrole, queue text, PRIMARY KEY (role, queue));\n"
	"CREATE VIEW @.submissions WITH (security_barrier) AS\n"
	"  SELECT ref,\n"
	"    CASE WHEN processed_at IS NULL THEN 'waiting' WHEN error IS NULL THEN 'accepted'\n"
	"      ELSE 'rejected' END AS state,\n"
	"    task_id, error, queue, submitter, submitted_at, processed_at, task, payload\n"
	"  FROM @.outbox\n"
	"  WHERE pg_catalog.pg_has_role(submitter, 'USAGE')\n"
	"    OR pg_catalog.has_table_privilege('@.outbox'::regclass, 'SELECT')",

	/* For operators: the rows of all roles, without their commands and payloads. */
	"CREATE VIEW @.submission_states AS\n"
	"  SELECT ref, CASE WHEN processed_at IS NULL THEN 'waiting' WHEN error IS NULL THEN 'accepted'\n"
	"      ELSE 'rejected' END AS state,\n"
	"    task_id, error, queue, submitter, submitted_at, processed_at\n"
	"  FROM @.outbox",

	/*
	 * The outbox is closed while the store's epoch is lower than this value, which dtss store copy sets. It is a
	 * sequence, because a transaction with an older snapshot must see the change too.
	 */
	"CREATE SEQUENCE @.outbox_min_epoch MINVALUE 0",

	/* The members of an object must be among the known ones, and have their JSON types. */
	"CREATE FUNCTION @.outbox_check_object(prefix text, object jsonb, types jsonb) RETURNS void\n"
	"LANGUAGE plpgsql AS $fn$\n"
	"DECLARE\n"
	"  name text;\n"
	"  expected text;\n"
	"BEGIN\n"
	"  SELECT key, types ->> key INTO name, expected FROM jsonb_each(object)\n"
	"    WHERE jsonb_typeof(value) IS DISTINCT FROM types ->> key LIMIT 1;\n"
	"  IF FOUND THEN\n"
	"    RAISE invalid_parameter_value USING HINT = 'See Task specification in dtss_http(7).', MESSAGE =\n"
	"      prefix || left(name, 64) || ': ' || coalesce('expected a JSON ' || expected, 'unknown field');\n"
	"  END IF;\n"
	"END $fn$",

	/* The tables of tasks follow the log with a short delay, and their queue names have backslashes escaped. */
	"CREATE FUNCTION @.outbox_task_is_in(queues text[], wanted bigint) RETURNS boolean\n"
	"LANGUAGE plpgsql AS $fn$\n"
	"DECLARE\n"
	"  logged bigint := (SELECT max(seq) FROM @.batch);\n"
	"  is_current boolean;\n"
	"  its_queue text;\n"
	"BEGIN\n"
	"  FOR pause IN 1 .. 250 LOOP\n"
	"    SELECT seq >= coalesce(logged, 0), coalesce(\n"
	"      (SELECT queue FROM @.task WHERE id = wanted), (SELECT queue FROM @.history WHERE id = wanted))\n"
	"      INTO is_current, its_queue FROM @.checkpoint;\n"
	"    IF is_current OR its_queue IS NOT NULL THEN\n"
	"      RETURN EXISTS (\n"
	"        SELECT FROM unnest(queues) AS name WHERE replace(name, chr(92), chr(92) || 'x5c') = its_queue);\n"
	"    END IF;\n"
	"    EXIT WHEN current_setting('transaction_isolation') <> 'read committed';\n"
	"    PERFORM pg_sleep(0.02);\n"
	"  END LOOP;\n"
	"  RAISE serialization_failure USING\n"
	"    MESSAGE = format('after: task %s is not visible yet; repeat the transaction', wanted);\n"
	"END $fn$",

	"CREATE FUNCTION @.store_identity() RETURNS text\n"
	"LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $fn$\n"
	"BEGIN\n"
	"  RETURN (SELECT encode(identity, 'hex') FROM @.head);\n"
	"END $fn$;\n"
	"CREATE FUNCTION @.allow_submit(role regrole, queue text) RETURNS void\n"
	"LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $fn$\n"
	"BEGIN\n"
	"  IF coalesce(octet_length(queue), 0) NOT BETWEEN 1 AND 255 THEN\n"
	"    RAISE invalid_parameter_value USING MESSAGE = 'queue: expected a name of 1 to 255 bytes, or *';\n"
	"  END IF;\n"
	"  INSERT INTO @.submit_queues VALUES (role, queue) ON CONFLICT DO NOTHING;\n"
	"  EXECUTE 'GRANT USAGE ON SCHEMA @ TO ' || role;\n"
	"  EXECUTE 'GRANT EXECUTE ON FUNCTION @.submit, @.store_identity TO ' || role;\n"
	"  EXECUTE 'GRANT SELECT ON @.submissions TO ' || role;\n"
	"END $fn$",

	/* Only the leader may use the outbox. Its snapshot then includes every batch of earlier leaders. */
	"CREATE FUNCTION @.outbox_fence(leader bigint) RETURNS void\n"
	"LANGUAGE plpgsql STABLE AS $fn$\n"
	"BEGIN\n"
	"  IF pg_is_in_recovery() OR NOT EXISTS (SELECT FROM @.head WHERE epoch = leader) THEN\n"
	"    RAISE object_not_in_prerequisite_state USING MESSAGE = 'this scheduler does not lead in this database';\n"
	"  END IF;\n"
	"END $fn$",

	/* Rejections map row IDs to messages. */
	"CREATE FUNCTION @.outbox_reject(leader bigint, rejections jsonb) RETURNS void\n"
	"LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp\n"
	"SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off AS $fn$\n"
	"BEGIN\n"
	"  PERFORM @.outbox_fence(leader);\n"
	"  UPDATE @.outbox SET error = value, processed_at = clock_timestamp()\n"
	"    FROM jsonb_each_text(rejections) WHERE id = key::bigint AND processed_at IS NULL;\n"
	"END $fn$;\n"
	"REVOKE ALL ON FUNCTION @.store_identity, @.allow_submit, @.outbox_check_object,\n"
	"  @.outbox_check_shape, @.outbox_check_rights, @.outbox_fence,\n"
	"  @.outbox_reject, @.outbox_task_is_in, @.outbox_check_values FROM PUBLIC",

	NULL
};

/* An entry that matches nothing ends each list from the table of task fields, because SQL allows no trailing comma. */
const char *const pg_outbox_shape[] = {
	/* These are the checks that need no scheduler. The reader repeats them, and makes the others. */
	"CREATE OR REPLACE FUNCTION @.outbox_check_values(task jsonb) RETURNS void\n"
	"LANGUAGE plpgsql AS $fn$\n"
	"DECLARE\n"
	"  start text := task ->> 'not_before';\n"
	"  problem text;\n"
	"BEGIN\n"
	"  IF task ? 'debounce' AND (task -> 'after' <> '[]' OR task -> 'after_refs' <> '[]'\n"
	"    OR task ?| '{after_group,awaits}' OR task ->> 'unique' = 'true') THEN\n"
	"    RAISE invalid_parameter_value USING\n"
	"      MESSAGE = 'debounce: expected a task that is not unique, and waits for no other task and no signal';\n"
	"  END IF;\n"
	"  IF start !~ '^[+](0*[1-9][0-9]*|(0*[1-9][0-9]*(ms|[smhd]))+)$' AND start !~ (\n"
	"    '^(19[7-9][0-9]|2[01][0-9][0-9]|2200)-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])[Tt ]'\n"
	"    || '([01][0-9]|2[0-3]):[0-5][0-9]:([0-5][0-9]|60)([.][0-9]+)?([Zz]|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$')\n"
	"  THEN\n"
	"    RAISE invalid_parameter_value USING\n"
	"      HINT = 'Pass a timestamptz to jsonb_build_object() without a cast to text.',\n"
	"      MESSAGE = format('not_before: expected an RFC 3339 time such as \"2026-01-31T08:00:00Z\" '\n"
	"        || 'or a delay such as \"+90s\", not \"%s\"', left(start, 64));\n"
	"  END IF;\n"
	"  SELECT format('%s: expected an integer, %s..%s, not %s', field, low, high, left(number::text, 64))\n"
	"    INTO problem FROM (VALUES\n"
#define SQL_ENTRY(name, type, range, is_name, elements, rest) range("      ('" name "', " rest "),\n")
	SQL_LIST
#undef SQL_ENTRY
	"      ('retry.attempts_max', 1, 1000), ('retry.lost_max', 1, 1000),\n"
	"      ('retry.backoff_ms_min', 1, 31536000000), ('retry.backoff_ms_max', 1, 31536000000)\n"
	"    ) AS fields (field, low, high), CAST(task #>> string_to_array(field, '.') AS numeric) AS number\n"
	"    WHERE number NOT BETWEEN low AND high OR number <> trunc(number)\n"
	"  UNION ALL\n"
	"  SELECT field || ': expected at most 255 bytes'\n"
	"    FROM unnest(ARRAY["
#define SQL_ENTRY(name, type, range, is_name, elements, rest) is_name("'" name "', ")
	SQL_LIST
#undef SQL_ENTRY
	"NULL]) AS field\n"
	"    WHERE octet_length(task ->> field) > 255\n"
	"  UNION ALL\n"
	"  SELECT 'tags: expected at most 64 bytes in each tag' FROM jsonb_array_elements_text(task -> 'tags') AS tag\n"
	"    WHERE octet_length(tag) > 64\n"
	"  UNION ALL\n"
	"  SELECT format('concurrency.%s: expected an integer, 1..1000000', left(key, 64))\n"
	"    FROM jsonb_each_text(task -> 'concurrency'), CAST(value AS numeric) AS number\n"
	"    WHERE number NOT BETWEEN 1 AND 1000000 OR number <> trunc(number)\n"
	"  UNION ALL\n"
	"  SELECT format('rate.%s: expected N/PERIOD or N/PERIOD:BURST, such as 10/s', left(key, 64))\n"
	"    FROM jsonb_each_text(task -> 'rate') WHERE value !~ '^[0-9]+/[0-9smhd]+(:[0-9]+)?$'\n"
	"  UNION ALL\n"
	"  SELECT 'artifacts: expected at most 64 relative patterns of 1 to 1024 bytes, without \"..\"'\n"
	"    FROM jsonb_array_elements_text(task -> 'artifacts') WITH ORDINALITY AS artifact (pattern, n)\n"
	"    WHERE n > 64 OR octet_length(pattern) NOT BETWEEN 1 AND 1024 OR pattern ~ '^/|(^|/)[.][.](/|$)'\n"
	"  UNION ALL\n"
	"  SELECT 'cwd: expected none for a task with artifacts' WHERE task -> 'artifacts' <> '[]' AND task ->> 'cwd' <> ''\n"
	"  UNION ALL\n"
	"  SELECT 'image: expected 1 to 512 bytes' WHERE octet_length(task ->> 'image') NOT BETWEEN 1 AND 512\n"
	"  UNION ALL\n"
	"  SELECT format('%s: expected one of: %s, not \"%s\"', field, words, left(task ->> field, 64))\n"
	"    FROM (VALUES ('pull', 'missing, always, never'), ('network', 'none, bridge, host'))\n"
	"      AS fields (field, words)\n"
	"    WHERE task ->> field <> ALL (string_to_array(words, ', '))\n"
	"  UNION ALL\n"
	"  SELECT field || ': expected a task with an image, because this field applies only to containers'\n"
	"    FROM unnest('{entrypoint,pull,network,volumes}'::text[]) AS field\n"
	"    WHERE task -> field <> '[]' AND NOT task ? 'image'\n"
	"  LIMIT 1;\n"
	"  IF FOUND THEN\n"
	"    RAISE invalid_parameter_value USING MESSAGE = problem;\n"
	"  END IF;\n"
	"END $fn$",

	/* A role that is limited to some queues must not reach the tasks of other queues, or choose its Unix user. */
	"CREATE OR REPLACE FUNCTION @.outbox_check_rights(caller text, queues text[], task jsonb) RETURNS void\n"
	"LANGUAGE plpgsql AS $fn$\n"
	"DECLARE\n"
	"  problem text;\n"
	"BEGIN\n"
	"  IF NOT task ->> 'queue' = ANY (queues) THEN\n"
	"    RAISE insufficient_privilege USING HINT = 'The owner of the store can allow it with allow_submit().',\n"
	"      MESSAGE = format('role %I may not submit to queue \"%s\"', caller, left(task ->> 'queue', 255));\n"
	"  END IF;\n"
	"  IF NOT task ?| '{user,tags,labels,after_group,after,after_run}' THEN\n"
	"    RETURN;\n"
	"  END IF;\n"
	"  SELECT 'set ' || field INTO problem FROM unnest('{user,after_run}'::text[]) AS field WHERE task ? field\n"
	"  UNION ALL\n"
	"  SELECT format('use the tag \"%s\"', tag) FROM jsonb_array_elements_text(task -> 'tags') AS tag\n"
	"    WHERE starts_with(tag, 'dtss:user:')\n"
	"  UNION ALL\n"
	"  SELECT format('set the label \"%s\"', label) FROM jsonb_object_keys(task -> 'labels') AS label\n"
	"    WHERE label IN ('schedule', 'slot') OR starts_with(label, 'dtss:')\n"
	"  UNION ALL\n"
	"  SELECT format('use the group \"%s\": its groups are named QUEUE/NAME', name)\n"
	"    FROM unnest(ARRAY[task ->> 'after_group', task #>> '{labels,group}']) AS name\n"
	"    WHERE name IS NOT NULL\n"
	"      AND NOT coalesce(substring(name FROM '^(.+)/[A-Za-z0-9_.-]+$') = ANY (queues), false)\n"
	"  UNION ALL\n"
	"  SELECT format('depend on %s: it is not a task in one of those queues', entry)\n"
	"    FROM jsonb_array_elements(task -> 'after') AS entry\n"
	"    WHERE NOT @.outbox_task_is_in(queues, substring(\n"
	"      coalesce(entry ->> 'task', entry #>> '{}') FROM '^(?:[a-z]+:)?([1-9][0-9]{0,15})$')::bigint)\n"
	"  LIMIT 1;\n"
	"  IF FOUND THEN\n"
	"    RAISE insufficient_privilege USING\n"
	"      MESSAGE = format('role %I is limited to some queues, so it may not %s', caller, left(problem, 400));\n"
	"  END IF;\n"
	"END $fn$",

	"CREATE OR REPLACE FUNCTION @.outbox_check_shape(task jsonb, payload bytea) RETURNS void\n"
	"LANGUAGE plpgsql AS $fn$\n"
	"DECLARE\n"
	"  problem text;\n"
	"  bytes bigint := length(convert_to(task::text, 'UTF8'));\n"
	"BEGIN\n"
	"  IF jsonb_typeof(task) IS DISTINCT FROM 'object' THEN\n"
	"    RAISE invalid_parameter_value USING MESSAGE = 'task: expected a JSON object';\n"
	"  END IF;\n"
	"  IF bytes + coalesce(length(payload), 0) > 262144 THEN\n"
	"    problem := CASE WHEN bytes > 262144 THEN 'task: expected at most 262144 bytes'\n"
	"      WHEN length(payload) > 1048576 THEN 'payload: expected at most 1048576 bytes'\n"
	"      WHEN task ? 'array' THEN 'task: expected at most 262144 bytes with the payload, for an array' END;\n"
	"    IF problem IS NOT NULL THEN\n"
	"      RAISE program_limit_exceeded USING MESSAGE = problem;\n"
	"    END IF;\n"
	"  END IF;\n"
	"  PERFORM @.outbox_check_object('', task, '{\n"
#define SQL_ENTRY(name, type, range, is_name, elements, rest) "    \"" name "\": \"" type "\",\n"
	SQL_LIST
#undef SQL_ENTRY
	"    \"\": null}');\n"
	"  IF task ->> 'unique' = 'true' AND NOT task ? 'key' THEN\n"
	"    RAISE invalid_parameter_value USING MESSAGE = 'unique: expected a task with a key';\n"
	"  END IF;\n"
	"  IF task ? 'retry' THEN\n"
	"    PERFORM @.outbox_check_object('retry.', task -> 'retry', '{\n"
	"      \"attempts_max\": \"number\", \"lost_max\": \"number\", \"backoff_ms_min\": \"number\",\n"
	"      \"backoff_ms_max\": \"number\", \"multiplier\": \"number\", \"jitter\": \"boolean\",\n"
	"      \"rules\": \"array\"}');\n"
	"  END IF;\n"
	"  IF NOT task ? 'image' AND (task -> 'argv' = '[]' OR (NOT task ?| '{argv,after_run}' AND payload IS NULL)) THEN\n"
	"    RAISE invalid_parameter_value USING MESSAGE = 'argv: expected an array of at least one string';\n"
	"  END IF;\n"
	"  SELECT field || ': expected only ' || type || 's' INTO problem\n"
	"    FROM (VALUES\n"
#define SQL_ENTRY(name, type, range, is_name, elements, rest) elements("      ('" name "', " rest "),\n")
	SQL_LIST
#undef SQL_ENTRY
	"      (NULL, NULL, NULL)\n"
	"    ) AS fields (field, step, type)\n"
	"    WHERE task ? field AND EXISTS (\n"
	"      SELECT FROM jsonb_path_query(task -> field, ('strict $' || step)::jsonpath) AS element\n"
	"      WHERE jsonb_typeof(element) <> type)\n"
	"    LIMIT 1;\n"
	"  IF FOUND THEN\n"
	"    RAISE invalid_parameter_value USING MESSAGE = problem;\n"
	"  END IF;\n"
	"END $fn$",
	NULL,
};
