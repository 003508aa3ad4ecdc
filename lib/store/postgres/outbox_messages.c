/* SPDX-License-Identifier: MIT */
#include "store/postgres/outbox.h"

/*
 * A row with the member "send" is a message for a job, and has no queue. submit() in outbox_rows.c adds it, so that a role which may
 * submit needs no further grant. dtssd sends it, and then calls outbox_mark_sent().
 */
const char *const pg_outbox_messages[] = {
	"CREATE OR REPLACE FUNCTION @.outbox_check_message(task jsonb, value bytea) RETURNS void\n"
	"LANGUAGE plpgsql AS $fn$\n"
	"DECLARE\n"
	"  send jsonb := task -> 'send';\n"
	"  problem text;\n"
	"BEGIN\n"
	"  PERFORM @.outbox_check_object('', task, '{\"send\": \"object\"}');\n"
	"  PERFORM @.outbox_check_object('send.', send, '{\"task\": \"number\", \"task_key\": \"string\",\n"
	"    \"queue\": \"string\", \"ref\": \"string\", \"name\": \"string\", \"key\": \"string\"}');\n"
	"  IF length(value) > 65536 THEN\n"
	"    RAISE program_limit_exceeded USING MESSAGE = 'value: expected at most 65536 bytes';\n"
	"  END IF;\n"
	"  SELECT 'send: expected exactly one of task, task_key and ref' INTO problem\n"
	"    WHERE num_nonnulls(send -> 'task', send -> 'task_key', send -> 'ref') <> 1\n"
	"  UNION ALL\n"
	"  SELECT 'send.task: expected the ID of a task' WHERE send ->> 'task' !~ '^[1-9][0-9]{0,15}$'\n"
	"  UNION ALL\n"
	"  SELECT 'send.ref: expected a UUID' WHERE send ->> 'ref' !~* '^[0-9a-f]{4}(-?[0-9a-f]{4}){7}$'\n"
	"  UNION ALL\n"
	"  SELECT 'send.queue: expected none without task_key' WHERE send ? 'queue' AND NOT send ? 'task_key'\n"
	"  UNION ALL\n"
	"  SELECT 'send.name: expected 1 to 128 bytes'\n"
	"    WHERE coalesce(octet_length(send ->> 'name'), 0) NOT BETWEEN 1 AND 128\n"
	"  UNION ALL\n"
	"  SELECT format('send.%s: expected 1 to 255 bytes', field) FROM unnest('{task_key,queue,key}'::text[]) AS field\n"
	"    WHERE octet_length(send ->> field) NOT BETWEEN 1 AND 255\n"
	"  LIMIT 1;\n"
	"  IF FOUND THEN\n"
	"    RAISE invalid_parameter_value USING MESSAGE = problem;\n"
	"  END IF;\n"
	"END $fn$",

	/* queues is NULL for the owner of the store. Returns the xid of the row that a ref names, as outbox_check_refs() does. */
	"CREATE OR REPLACE FUNCTION @.outbox_check_recipient(caller name, queues text[], send jsonb) RETURNS xid8\n"
	"LANGUAGE plpgsql AS $fn$\n"
	"DECLARE\n"
	"  is_limited boolean := coalesce(NOT '*' = ANY (queues), false);\n"
	"  place xid8;\n"
	"  its_queue text := coalesce(send ->> 'queue', 'default');\n"
	"BEGIN\n"
	"  IF send ? 'ref' THEN\n"
	"    SELECT xid, queue INTO place, its_queue FROM @.outbox WHERE ref = (send ->> 'ref')::uuid AND queue <> '';\n"
	"    IF NOT FOUND THEN\n"
	"      RAISE invalid_parameter_value USING\n"
	"        MESSAGE = format('send.ref: %s is not the ref of a submitted task', send ->> 'ref');\n"
	"    END IF;\n"
	"  END IF;\n"
	"  IF NOT is_limited THEN\n"
	"    RETURN place;\n"
	"  END IF;\n"
	"  IF (CASE WHEN send ? 'task' THEN @.outbox_task_is_in(queues, (send ->> 'task')::bigint)\n"
	"    ELSE its_queue = ANY (queues) END)\n"
	"  THEN\n"
	"    RETURN place;\n"
	"  END IF;\n"
	"  RAISE insufficient_privilege USING HINT = 'The owner of the store can allow it with allow_submit().',\n"
	"    MESSAGE = format('role %I may send messages only to the tasks in its queues', caller);\n"
	"END $fn$",

	/* The text is the same for all rows that name their recipient in the same way. */
	"CREATE OR REPLACE FUNCTION @.outbox_recipient(task jsonb) RETURNS text\n"
	"LANGUAGE sql IMMUTABLE AS $fn$\n"
	"  SELECT jsonb_build_array(task #> '{send,task}', task #> '{send,task_key}', task #> '{send,queue}',\n"
	"    task #> '{send,ref}')::text\n"
	"$fn$",

	/* Recipients map row IDs to task IDs. A row that a later leader has condemned stays as it is. */
	"CREATE OR REPLACE FUNCTION @.outbox_mark_sent(leader bigint, recipients jsonb) RETURNS void\n"
	"LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp\n"
	"SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off AS $fn$\n"
	"BEGIN\n"
	"  PERFORM @.outbox_fence(leader);\n"
	"  UPDATE @.outbox SET task_id = value::bigint, processed_at = clock_timestamp(), task = NULL, payload = NULL\n"
	"    FROM jsonb_each_text(recipients) WHERE id = key::bigint AND processed_at IS NULL AND error IS NULL;\n"
	"END $fn$",

	"CREATE OR REPLACE FUNCTION @.send(recipient jsonb, name text, value jsonb DEFAULT 'null', key text DEFAULT NULL)\n"
	"RETURNS uuid LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $fn$\n"
	"  SELECT @.submit(\n"
	"    jsonb_build_object('send', recipient || jsonb_strip_nulls(jsonb_build_object('name', name, 'key', key))),\n"
	"    convert_to(coalesce(value, 'null')::text, 'UTF8'))\n"
	"$fn$",

	"CREATE OR REPLACE FUNCTION @.send(recipient bigint, name text, value jsonb DEFAULT 'null', key text DEFAULT NULL)\n"
	"RETURNS uuid LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $fn$\n"
	"  SELECT @.send(jsonb_build_object('task', recipient), name, value, key)\n"
	"$fn$",

	"CREATE OR REPLACE FUNCTION @.send(recipient uuid, name text, value jsonb DEFAULT 'null', key text DEFAULT NULL)\n"
	"RETURNS uuid LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $fn$\n"
	"  SELECT @.send(jsonb_build_object('ref', recipient), name, value, key)\n"
	"$fn$",

	/* PostgreSQL prefers this one for a literal or a parameter without a type. */
	"CREATE OR REPLACE FUNCTION @.send(recipient text, name text, value jsonb DEFAULT 'null', key text DEFAULT NULL)\n"
	"RETURNS uuid LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $fn$\n"
	"BEGIN\n"
	"  IF recipient ~ '^[0-9]{1,16}$' THEN\n"
	"    RETURN @.send(recipient::bigint, name, value, key);\n"
	"  ELSIF recipient ~* '^[0-9a-f]{4}(-?[0-9a-f]{4}){7}$' THEN\n"
	"    RETURN @.send(recipient::uuid, name, value, key);\n"
	"  ELSIF recipient ~ '^[[:space:]]*[{]' THEN\n"
	"    RETURN @.send(recipient::jsonb, name, value, key);\n"
	"  END IF;\n"
	"  RAISE invalid_parameter_value USING\n"
	"    MESSAGE = 'recipient: expected an ID, a ref, or an object such as {\"task_key\": \"order-17\"}';\n"
	"END $fn$",

	/* send() runs with the rights of its caller, who needs the right to execute submit(). */
	"GRANT EXECUTE ON FUNCTION @.send(jsonb, text, jsonb, text), @.send(bigint, text, jsonb, text),\n"
	"  @.send(uuid, text, jsonb, text), @.send(text, text, jsonb, text) TO PUBLIC;\n"
	"REVOKE ALL ON FUNCTION @.outbox_check_message, @.outbox_check_recipient, @.outbox_recipient,\n"
	"  @.outbox_mark_sent FROM PUBLIC",
	NULL
};
