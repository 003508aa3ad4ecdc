/* SPDX-License-Identifier: MIT */
#include "store/postgres/schema.h"

/* The functions behind LEAD, RENEW, RESIGN and MEMBER. Locks are taken in this order: head, lease. */

const char *const pg_schema_cluster[] = {
	/* Crash recovery empties this table. It gets the privileges of head, which other roles need to run or dump the store. */
	"DO $fn$ DECLARE\n"
	"  a record;\n"
	"BEGIN\n"
	"  IF to_regclass('@.intact') IS NOT NULL THEN RETURN; END IF;\n"
	"  CREATE UNLOGGED TABLE @.intact AS SELECT true AS intact;\n"
	"  ALTER TABLE @.intact REPLICA IDENTITY FULL;\n"
	"  FOR a IN SELECT (aclexplode(coalesce(relacl, acldefault('r', relowner)))).* FROM pg_class\n"
	"      WHERE oid = '@.head'::regclass LOOP\n"
	"    EXECUTE 'GRANT ' || a.privilege_type || ' ON @.intact TO '\n"
	"      || coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC');\n"
	"  END LOOP;\n"
	"END $fn$;\n",

	/*
	 * A scheduler has seen this batch. If the log lacks it, an empty lineage stops all writes until the next LEAD.
	 * A restored physical backup starts as after a crash, so a crash counts as a restore if the first caller has seen nothing.
	 */
	"CREATE OR REPLACE FUNCTION @.witness(p_epoch bigint, p_seq bigint) RETURNS void LANGUAGE plpgsql AS $fn$ BEGIN\n"
	"  IF NOT EXISTS (SELECT FROM intact) THEN\n"
	"    INSERT INTO intact VALUES (true);\n"
	"    UPDATE head SET lineage = '' WHERE p_epoch = 0 AND epoch > 0;\n"
	"  END IF;\n"
	"  IF p_epoch = 0 THEN RETURN; END IF;\n"
	"  UPDATE head SET lost = p_seq - fork_seq,\n"
	"    identity = CASE WHEN lost = 0 THEN uuid_send(gen_random_uuid()) ELSE identity END\n"
	"    WHERE p_epoch < fork_epoch AND p_seq - fork_seq > lost;\n"
	"  UPDATE head SET lineage = '', seen_seq = p_seq, epoch = greatest(epoch, p_epoch)\n"
	"    WHERE p_epoch >= fork_epoch AND p_seq > seen_seq AND p_seq > (SELECT max(seq) FROM batch);\n"
	"END $fn$;\n",

	/* Returns the epoch, 0 if another scheduler leads, or -1 if the caller must first supply an advanced META record. */
	"CREATE OR REPLACE FUNCTION @.lead(p_holder text, p_ttl_ms bigint, p_event_bytes bigint, p_seen_epoch bigint,\n"
	"  p_seen_seq bigint, p_old_meta bytea, p_new_meta bytea, p_old_fence bigint, p_floor bigint,\n"
	"  OUT granted bigint, OUT store_id bytea)\n" PG_FUNCTION " DECLARE\n"
	"  h @.head;\n"
	"  newest bigint;\n"
	"BEGIN\n"
	"  PERFORM witness(p_seen_epoch, p_seen_seq);\n"
	"  SELECT 0, identity INTO granted, store_id FROM head;\n"
	"  IF EXISTS (SELECT FROM lease WHERE holder <> p_holder AND expires > clock_timestamp()) THEN RETURN; END IF;\n"
	"  h := lock_head();\n"
	"  PERFORM FROM lease FOR UPDATE;\n"
	"  IF EXISTS (SELECT FROM lease WHERE holder <> p_holder AND expires > clock_timestamp()) THEN RETURN; END IF;\n"
	"  PERFORM refuse_import();\n"
	"  granted := h.epoch + 1;\n"
	"  IF h.lineage <> lineage() THEN\n"
	/* The lease may have been renewed in the part of the log that was lost, so a whole term must pass first. */
	"    UPDATE lease SET holder = '', awaited = lineage(),\n"
	"      expires = clock_timestamp() + greatest(term, p_ttl_ms * interval '1 ms')\n"
	"      WHERE awaited IS DISTINCT FROM lineage();\n"
	"    IF FOUND THEN granted := 0; RETURN; END IF;\n"
	"    newest := (SELECT max(seq) FROM batch);\n"
	"    UPDATE checkpoint SET meta = p_new_meta\n"
	"      WHERE p_floor >= granted AND seq = newest AND meta IS NOT DISTINCT FROM p_old_meta;\n"
	"    IF NOT FOUND THEN granted := -1; RETURN; END IF;\n"
	"    granted := p_floor;\n"
	"    UPDATE head SET lineage = lineage(), fork_seq = newest, fork_fence = p_old_fence, fork_epoch = granted,\n"
	"      lost = greatest(seen_seq - newest, 0), seen_seq = 0,\n"
	"      identity = CASE WHEN seen_seq > newest THEN uuid_send(gen_random_uuid()) ELSE identity END;\n"
	"  END IF;\n"
	"  UPDATE head SET epoch = granted, writable = true, event_bytes = p_event_bytes\n"
	"    RETURNING identity INTO store_id;\n"
	"  UPDATE lease SET epoch = granted, holder = p_holder, term = p_ttl_ms * interval '1 ms', awaited = NULL,\n"
	"    expires = clock_timestamp() + p_ttl_ms * interval '1 ms';\n"
	"END $fn$;\n",

	"CREATE OR REPLACE FUNCTION @.renew(p_epoch bigint) RETURNS boolean\n" PG_FUNCTION " BEGIN\n"
	"  IF current_setting('synchronous_commit') = 'off' THEN SET LOCAL synchronous_commit = on; END IF;\n"
	"  UPDATE lease SET expires = clock_timestamp() + term\n"
	"    WHERE epoch = p_epoch AND expires > clock_timestamp() AND (SELECT lineage FROM head) = lineage();\n"
	"  RETURN FOUND;\n"
	"END $fn$;\n",

	"CREATE OR REPLACE FUNCTION @.resign(p_epoch bigint) RETURNS boolean\n" PG_FUNCTION " BEGIN\n"
	"  IF (lock_head()).epoch <> p_epoch THEN RETURN false; END IF;\n"
	"  UPDATE head SET writable = false;\n"
	"  UPDATE lease SET holder = NULL, expires = '-infinity' WHERE holder <> '';\n"
	"  RETURN true;\n"
	"END $fn$;\n",

	/* The enum dtss_durability. A replication connection without a database belongs to a physical replica. */
	"CREATE OR REPLACE FUNCTION @.durability() RETURNS int LANGUAGE plpgsql AS $fn$ BEGIN\n"
	"  IF current_setting('fsync') = 'off' THEN RETURN 1; END IF;\n"
	"  IF current_setting('synchronous_standby_names') <> ''\n"
	"    AND current_setting('synchronous_commit') NOT IN ('local', 'remote_write') THEN RETURN 3; END IF;\n"
	"  PERFORM FROM pg_stat_replication r JOIN pg_stat_activity a USING (pid) WHERE a.datid IS NULL;\n"
	"  RETURN CASE WHEN FOUND THEN 1 ELSE 2 END;\n"
	"END $fn$;\n",

	/* Returns false if there is no room. A full table gives up members that have been silent for ten seconds. */
	"CREATE OR REPLACE FUNCTION @.put_member(p_holder text, p_url text, p bigint[]) RETURNS boolean LANGUAGE plpgsql AS $fn$\n"
	"BEGIN\n"
	"  PERFORM refuse_import();\n"
	"  PERFORM witness(p[1], p[2]);\n"
	/* Safe to delete: a member that is still alive registers again, and witness() keeps its position. */
	"  DELETE FROM member WHERE seen < clock_timestamp() - interval '10 min' OR (holder = p_holder AND p[5] = 0);\n"
	"  IF p[5] = 0 THEN RETURN true; END IF;\n"
	"  UPDATE member SET (url, epoch, seq, lag_ms, release, state, seen)\n"
	"    = (p_url, p[1], p[2], p[3], p[4], p[5], clock_timestamp()) WHERE holder = p_holder;\n"
	"  IF FOUND THEN RETURN true; END IF;\n"
	"  PERFORM FROM head FOR UPDATE;\n"
	"  IF (SELECT count(*) FROM member) >= " PG_NUMBER(
		DTSS_MEMBERS_MAX) " THEN\n"
				  "    DELETE FROM member WHERE holder = (SELECT holder FROM member\n"
				  "      WHERE seen < clock_timestamp() - interval '10 s' ORDER BY seen LIMIT 1);\n"
				  "    IF NOT FOUND THEN RETURN false; END IF;\n"
				  "  END IF;\n"
				  "  INSERT INTO member VALUES (p_holder, p_url, p[1], p[2], p[3], p[4], p[5], clock_timestamp());\n"
				  "  RETURN true;\n"
				  "END $fn$;\n",

	/* Returns false, and changes nothing, if there would be too many. A NULL value removes a setting. */
	/* Safe to overwrite: the request names each setting that it replaces or removes. */
	"CREATE OR REPLACE FUNCTION @.put_settings(p_name text[], p_value text[]) RETURNS boolean LANGUAGE plpgsql AS $fn$ BEGIN\n"
	"  PERFORM lock_head();\n"
	"  IF (SELECT count(*) FROM setting WHERE name <> ALL (p_name)) + cardinality(array_remove(p_value, NULL))\n"
	"    > " PG_NUMBER(
		DTSS_SETTINGS_MAX) " THEN RETURN false; END IF;\n"
				   "  DELETE FROM setting WHERE name = ANY (p_name);\n"
				   "  INSERT INTO setting SELECT * FROM unnest(p_name, p_value) u (name, value) WHERE value IS NOT NULL;\n"
				   "  RETURN true;\n"
				   "END $fn$;\n",

	/* Returns a row of kind 'head', then each 'member' and 'setting'; or only 'members' or 'settings' if one is full. */
	"CREATE OR REPLACE FUNCTION @.register(p_holder text, p_url text, p_numbers bigint[], p_name text[], p_value text[])\n"
	"  RETURNS TABLE (kind text, a text, b bytea, n1 bigint, n2 bigint, n3 bigint, n4 bigint, n5 bigint,\n"
	"    n6 bigint, n7 bigint)\n" PG_FUNCTION " BEGIN\n"
	"  IF p_holder IS NOT NULL AND NOT put_member(p_holder, p_url, p_numbers) THEN\n"
	"    kind := 'members'; RETURN NEXT; RETURN;\n"
	"  END IF;\n"
	"  IF cardinality(p_name) > 0 AND NOT put_settings(p_name, p_value) THEN\n"
	"    kind := 'settings'; RETURN NEXT; RETURN;\n"
	"  END IF;\n"
	"  RETURN QUERY SELECT 'head', '', identity, epoch, (SELECT max(seq) FROM batch), fork_seq, fork_fence,\n"
	"    fork_epoch, lost, durability()::bigint FROM head;\n"
	"  RETURN QUERY SELECT 'member', m.holder, textsend(m.url), m.epoch, m.seq, m.lag_ms, m.release, m.state,\n"
	"    greatest(extract(epoch FROM clock_timestamp() - m.seen) * 1000, 0)::bigint,\n"
	"    (SELECT count(*) FROM lease l WHERE l.holder = m.holder AND l.expires > clock_timestamp())\n"
	"    FROM member m WHERE m.seen >= clock_timestamp() - interval '10 min' ORDER BY m.holder;\n"
	"  RETURN QUERY SELECT 'setting', name, textsend(value), n1, n2, n3, n4, n5, n6, n7 FROM setting ORDER BY name;\n"
	"END $fn$;\n",
	NULL,
};
