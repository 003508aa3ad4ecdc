--
-- PostgreSQL database dump
--


-- Dumped from database version 15.20 (Debian 15.20-0+deb12u1)
-- Dumped by pg_dump version 15.20 (Debian 15.20-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: dtss; Type: SCHEMA; Schema: -; Owner: -
--

CREATE SCHEMA dtss;


--
-- Name: allow_submit(regrole, text); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.allow_submit(role regrole, queue text) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
BEGIN
  IF coalesce(octet_length(queue), 0) NOT BETWEEN 1 AND 255 THEN
    RAISE invalid_parameter_value USING MESSAGE = 'queue: expected a name of 1 to 255 bytes, or *';
  END IF;
  INSERT INTO "dtss".submit_queues VALUES (role, queue) ON CONFLICT DO NOTHING;
  EXECUTE 'GRANT USAGE ON SCHEMA "dtss" TO ' || role;
  EXECUTE 'GRANT EXECUTE ON FUNCTION "dtss".submit, "dtss".store_identity TO ' || role;
  EXECUTE 'GRANT SELECT ON "dtss".submissions TO ' || role;
END $$;


--
-- Name: append_output(bigint[], bigint[], bigint[], bigint[], bytea[], bigint); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.append_output(p_epoch bigint[], p_fence bigint[], p_stream bigint[], p_start bigint[], p_data bytea[], p_max bigint) RETURNS bytea
    LANGUAGE plpgsql STRICT
    SET search_path TO 'dtss', 'pg_temp'
    SET lock_timeout TO '1s'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ DECLARE
  h head := lock_head();
  c record;
  stored bigint;
  result bytea[] := '{}';
BEGIN
  FOR c IN SELECT unnest(p_epoch) epoch, unnest(p_fence) fence, unnest(p_stream) stream,
      unnest(p_start) AS start, unnest(p_data) AS data LOOP
    stored := -1;
    IF c.epoch = 0 OR (h.writable AND h.epoch = c.epoch) THEN
      stored := coalesce((SELECT start + length(data) FROM output WHERE fence = c.fence AND stream = c.stream
        ORDER BY start DESC LIMIT 1), 0);
      IF c.start <= stored AND c.start + length(c.data) BETWEEN stored + 1 AND p_max THEN
        INSERT INTO output VALUES (c.fence, stored, c.stream, substr(c.data, (stored - c.start + 1)::int));
      END IF;
    END IF;
    result := array_append(result, int8send(stored));
  END LOOP;
  RETURN (SELECT string_agg(r, '') FROM unnest(result) r);
END $$;


--
-- Name: apply(bigint, bigint, bigint, bytea, bigint[], bigint[], bigint[], bigint[], bytea[], bigint[], bigint[], bytea[], bigint[], bytea[], text[], text[], text[], bigint[], bigint[], bigint[], bigint[], bytea[], bigint[], bytea[], bytea[], bigint[], bytea[]); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.apply(p_from bigint, p_to bigint, p_hash bigint, p_meta bytea, p_dropped bigint[], p_removed bigint[], p_groups bigint[], p_id bigint[], p_record bytea[], p_finished_ns bigint[], p_retried bigint[], p_attempt bytea[], p_fence bigint[], p_spec bytea[], p_queue text[], p_name text[], p_labels text[], p_input bigint[], a_id bigint[], a_n bigint[], a_fence bigint[], a_record bytea[], n_kind bigint[], n_name bytea[], n_record bytea[], e_seq bigint[], e_data bytea[]) RETURNS boolean
    LANGUAGE plpgsql
    SET work_mem TO '64MB'
    SET search_path TO 'dtss', 'pg_temp'
    SET lock_timeout TO '1s'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ DECLARE
  before bigint;
  last_id bigint;
  a int;
  z int := 0;
BEGIN
  SET LOCAL synchronous_commit = off;
  SELECT event_total INTO before FROM checkpoint WHERE seq = p_from FOR UPDATE;
  IF NOT FOUND THEN RETURN NULL; END IF;
  IF p_to <> p_from AND NOT EXISTS (SELECT FROM batch WHERE seq = p_to AND hash = p_hash) THEN
    RETURN NULL;
  END IF;
  UPDATE checkpoint SET seq = p_to, meta = nullif(coalesce(p_meta, meta), ''),
    event_total = before + (SELECT coalesce(sum(length(d)), 0) FROM unnest(e_data) d);
  INSERT INTO event SELECT seq, before + sum(length(data)) OVER (ROWS UNBOUNDED PRECEDING), data
    FROM (SELECT unnest(e_seq) seq, unnest(e_data) AS data) u;
  PERFORM drop_tasks(p_dropped, false);
  IF cardinality(a_id) > 0 THEN
    DELETE FROM attempt t USING unnest(a_id, a_n) u (id, n)
      WHERE t.ctid = (SELECT ctid FROM attempt WHERE id = u.id AND n = u.n);
    INSERT INTO attempt SELECT * FROM unnest(a_id, a_fence, a_n, a_record) u (id, fence, n, record)
      WHERE record <> '';
  END IF;
  IF cardinality(n_kind) > 0 THEN
    DELETE FROM named n USING unnest(n_kind, n_name) u (kind, name)
      WHERE n.ctid = (SELECT ctid FROM named WHERE kind = u.kind AND name = u.name);
    INSERT INTO named SELECT * FROM unnest(n_kind, n_name, n_record) u (kind, name, record) WHERE record <> '';
  END IF;
  last_id := greatest((SELECT max(id) FROM task), (SELECT max(id) FROM history), 0);
  FOR g IN 1 .. cardinality(p_groups) LOOP
    a := z + 1;
    z := p_groups[g];
    CONTINUE WHEN z < a;
    IF put_alike(g, last_id, p_id[a:z], p_record[a:z], p_finished_ns[a:z], p_retried[a:z], p_attempt[a:z], p_fence[a:z],
  p_spec[a:z], p_queue[a:z], p_name[a:z], p_labels[a:z], p_input[a:z]) <= z - a THEN PERFORM put_tasks(p_id[a:z], p_record[a:z], p_finished_ns[a:z], p_retried[a:z], p_attempt[a:z], p_fence[a:z],
  p_spec[a:z], p_queue[a:z], p_name[a:z], p_labels[a:z], p_input[a:z]); END IF;
  END LOOP;
  PERFORM drop_tasks(p_removed, true);
  IF (SELECT sweeping FROM checkpoint) THEN PERFORM sweep(); END IF;
  PERFORM prune();
  RETURN (SELECT sweeping FROM checkpoint);
END $$;


--
-- Name: commit_batch(bigint, bigint, bigint, bigint, bigint, bigint, bigint, bytea, bytea); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.commit_batch(p_epoch bigint, p_first bigint, p_last bigint, p_prev_hash bigint, p_hash bigint, p_fork bigint, p_resent bigint, p_data bytea, p_receipt bytea) RETURNS text
    LANGUAGE plpgsql
    SET search_path TO 'dtss', 'pg_temp'
    SET lock_timeout TO '1s'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ DECLARE
  h "dtss".head;
  newest record;
BEGIN
  IF p_data IS NULL THEN RETURN NULL; END IF;
  h := lock_head();
  SELECT seq, epoch, hash, total INTO newest FROM batch ORDER BY seq DESC LIMIT 1;
  IF h.writable AND h.epoch = p_epoch AND h.fork_epoch = p_fork THEN
    IF newest.seq + 1 = p_first AND newest.hash = p_prev_hash THEN
      INSERT INTO batch (seq, epoch, hash, total, data)
        VALUES (p_last, p_epoch, p_hash, newest.total + length(p_data), p_data);
      IF p_receipt IS NOT NULL THEN PERFORM outbox_mark(p_receipt); END IF;
      RETURN 'stored';
    END IF;
    IF (newest.seq, newest.epoch, newest.hash) = (p_last, p_epoch, p_hash) THEN RETURN 'stored'; END IF;
  END IF;
  IF p_resent = 0 THEN RETURN 'fenced'; END IF;
  PERFORM FROM batch WHERE seq = p_last AND epoch = p_epoch AND hash = p_hash;
  RETURN CASE WHEN FOUND THEN 'stored'
    WHEN p_last <= (SELECT batch_floor FROM checkpoint) THEN 'unknown' ELSE 'fenced' END;
END $$;


--
-- Name: drop_tasks(bigint[], boolean); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.drop_tasks(p_id bigint[], p_output boolean) RETURNS void
    LANGUAGE plpgsql
    AS $$ BEGIN
  IF cardinality(p_id) = 0 THEN RETURN; END IF;
  WITH live AS (DELETE FROM task WHERE id = ANY (p_id)),
  former AS (DELETE FROM history WHERE id = ANY (p_id)
    RETURNING id, fence, input, retried, queue, state, size, labels),
  attempts AS (DELETE FROM attempt WHERE id = ANY (p_id) RETURNING fence),
  labels AS (DELETE FROM label l USING (SELECT unnest(labels) hash, id FROM former) o
    WHERE l.ctid = (SELECT ctid FROM label WHERE hash = o.hash AND id = o.id)),
  tallies AS (INSERT INTO tally AS t SELECT queue, state, -count(*), -sum(size) FROM former GROUP BY 1, 2
    ON CONFLICT (queue, state) DO UPDATE SET count = t.count + excluded.count, size = t.size + excluded.size)
  INSERT INTO removed SELECT fence FROM (SELECT fence FROM former UNION ALL SELECT fence FROM attempts
    UNION ALL SELECT input FROM former WHERE NOT retried) f
    WHERE p_output AND (SELECT true FROM output o WHERE o.fence = f.fence LIMIT 1) ON CONFLICT DO NOTHING;
  IF FOUND THEN UPDATE checkpoint SET sweeping = true; END IF;
  DELETE FROM tally WHERE count = 0;
END $$;


--
-- Name: durability(); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.durability() RETURNS integer
    LANGUAGE plpgsql
    AS $$ BEGIN
  IF current_setting('fsync') = 'off' THEN RETURN 1; END IF;
  IF current_setting('synchronous_standby_names') <> ''
    AND current_setting('synchronous_commit') NOT IN ('local', 'remote_write') THEN RETURN 3; END IF;
  PERFORM FROM pg_stat_replication r JOIN pg_stat_activity a USING (pid) WHERE a.datid IS NULL;
  RETURN CASE WHEN FOUND THEN 1 ELSE 2 END;
END $$;


--
-- Name: evict(); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.evict() RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'dtss', 'pg_temp'
    SET lock_timeout TO '1s'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ BEGIN
  RETURN (SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity
    WHERE wait_event_type = 'Client' AND xact_start < clock_timestamp() - interval '500 ms'
    AND backend_xid = ANY (ARRAY(SELECT xmax FROM head UNION ALL SELECT xmax FROM lease
      UNION ALL SELECT xmax FROM checkpoint UNION ALL SELECT xmax FROM member
      UNION ALL SELECT xmax FROM setting)));
END $$;


--
-- Name: find(bigint, bigint, text, text, bigint[], bytea, bytea, bigint, bigint, bigint, bigint, bigint, bigint, text, bytea); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.find(p_states bigint, p_causes bigint, p_queue text, p_name text, p_labels bigint[], p_label_name bytea, p_worker bytea, p_after_ns bigint, p_after bigint, p_end_ns bigint, p_newest bigint, p_limit bigint, p_records bigint, p_search text, p_key bytea) RETURNS TABLE(id bigint, finished_ns bigint, queue text, state integer, size bigint, records bytea)
    LANGUAGE plpgsql STABLE
    SET enable_sort TO 'off'
    SET search_path TO 'dtss', 'pg_temp'
    SET lock_timeout TO '1s'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $_$ DECLARE
  beyond text := CASE WHEN p_newest <> 0 THEN '<' ELSE '>' END;
  direction text := CASE WHEN p_newest <> 0 THEN 'DESC' ELSE 'ASC' END;
  source text;
  r record;
  seen int := 0;
  bytes bigint := 0;
BEGIN
  source := CASE
    WHEN p_end_ns IS NOT NULL AND p_states <> 0 AND p_states & 128 = 0 THEN 'history h WHERE state <> 7
      AND (finished_ns, id) %1$s ($8, $9) AND $10 %1$s finished_ns ORDER BY finished_ns %2$s, id %2$s'
    WHEN p_end_ns IS NOT NULL THEN 'history h WHERE (finished_ns, id) %1$s ($8, $9) AND $10 %1$s finished_ns
      ORDER BY finished_ns %2$s, id %2$s'
    WHEN cardinality(p_labels) > 0 THEN 'label l, LATERAL (SELECT * FROM history WHERE id = l.id OFFSET 0) h
      WHERE l.hash = $5[1] AND l.id %1$s $9 ORDER BY l.id %2$s'
    WHEN p_name <> '' THEN 'history h WHERE name <> '''' AND name >= $4 AND name <= $4
      AND (name, id) %1$s ($4, $9) ORDER BY name %2$s, id %2$s'
    WHEN p_states > 128 AND p_states & (p_states - 1) = 0 THEN 'history h WHERE state <> 7
      AND state >= $13 AND state <= $13 AND (state, id) %1$s ($13, $9) ORDER BY state %2$s, id %2$s'
    WHEN p_states <> 0 AND p_states & 128 = 0 THEN 'history h WHERE state <> 7 AND id %1$s $9 ORDER BY id %2$s'
    WHEN p_queue <> 'default' THEN 'history h WHERE queue <> ''default'' AND queue >= $3 AND queue <= $3
      AND (queue, id) %1$s ($3, $9) ORDER BY queue %2$s, id %2$s'
    ELSE 'history h WHERE id %1$s $9 ORDER BY id %2$s' END;
  FOR r IN EXECUTE format('SELECT h.id, h.finished_ns, h.queue, h.state, h.size, h.record, h.spec, h.attempt,
      ($1 = 0 OR $1 >> h.state & 1 = 1) AND ($2 = 0 OR $2 >> get_byte(h.record, 29) & 1 = 1)
      AND ($3 IS NULL OR h.queue = $3) AND ($4 IS NULL OR h.name = $4)
      AND (cardinality($5) = 0 OR arraycontains(h.labels, $5))
      AND ($6 IS NULL OR (h.labels IS NOT NULL AND position($6 IN h.spec) > 0))
      AND ($11 IS NULL OR position(lower($11 COLLATE "C") IN lower(h.name)) > 0)
      AND ($12 IS NULL OR position($12 IN h.spec) > 0)
      AND ($7 IS NULL OR position($7 IN h.attempt) > 0
        OR (SELECT bool_or(position($7 IN a.record) > 0) FROM attempt a WHERE a.id = h.id)) matches
      FROM ' || source, beyond, direction)
    USING p_states, p_causes, p_queue, p_name, p_labels, p_label_name, p_worker, p_after_ns, p_after, p_end_ns,
      p_search, p_key, round(log(2, greatest(p_states, 1)))::smallint
  LOOP
    IF p_limit = 0 OR seen = 10000 OR bytes >= 8388608 THEN
      queue := NULL; records := NULL; RETURN NEXT; RETURN;
    END IF;
    seen := seen + 1; id := r.id; finished_ns := r.finished_ns;
    CONTINUE WHEN r.matches IS NOT TRUE;
    IF p_records <> 0 THEN
      records := r.record || r.spec || coalesce(r.attempt, '')
        || (SELECT coalesce(string_agg(a.record, '' ORDER BY a.n), '') FROM attempt a WHERE a.id = r.id);
      bytes := bytes + length(records);
    END IF;
    queue := r.queue; state := r.state; size := r.size; p_limit := p_limit - 1;
    RETURN NEXT;
  END LOOP;
END $_$;


--
-- Name: import_begin(); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.import_begin() RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'dtss', 'pg_temp'
    SET lock_timeout TO '1s'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ DECLARE
  h "dtss".head := lock_head();
BEGIN
  IF h.importing THEN
    SET LOCAL lock_timeout = '5s';
    TRUNCATE checkpoint, batch, output, task, history, label, attempt, named, tally, event, removed, setting;
    INSERT INTO batch (seq, epoch, hash, total) VALUES (0, 0, 0, 0);
    INSERT INTO checkpoint DEFAULT VALUES;
  ELSIF h.epoch > 0 OR EXISTS (SELECT FROM member) THEN
    RETURN 0;
  END IF;
  UPDATE head SET epoch = epoch + 1, writable = true, importing = true, lineage = lineage(),
    event_bytes = 9223372036854775807;
  RETURN h.epoch + 1;
END $$;


--
-- Name: import_end(bigint, bigint, bytea, bigint); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.import_end(p_epoch bigint, p_floor bigint, p_identity bytea, p_kept bigint) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'dtss', 'pg_temp'
    SET lock_timeout TO '1s'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ DECLARE
  h "dtss".head := lock_head();
BEGIN
  IF NOT h.importing AND h.identity = p_identity THEN RETURN p_epoch; END IF;
  IF NOT (h.importing AND h.writable AND h.epoch = p_epoch) THEN RETURN 0; END IF;
  UPDATE head SET epoch = greatest(epoch, p_floor), writable = false, importing = false, identity = p_identity;
  UPDATE checkpoint SET kept = p_kept <> 0;
  RETURN p_epoch;
END $$;


--
-- Name: import_head(bigint, bigint, bigint); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.import_head(p_epoch bigint, p_seq bigint, p_hash bigint) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'dtss', 'pg_temp'
    SET lock_timeout TO '1s'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ DECLARE
  h "dtss".head := lock_head();
BEGIN
  IF NOT (h.importing AND h.writable AND h.epoch = p_epoch) THEN RETURN 0; END IF;
  UPDATE checkpoint SET seq = p_seq, batch_floor = -1, event_floor = 0, event_total = 0
    WHERE seq = (SELECT max(seq) FROM batch);
  IF NOT FOUND THEN RETURN 0; END IF;
  DELETE FROM batch WHERE seq >= 0;
  DELETE FROM event WHERE seq >= 0;
  INSERT INTO batch (seq, epoch, hash, total) VALUES (p_seq, p_epoch, p_hash, 0);
  RETURN p_epoch;
END $$;


--
-- Name: lead(text, bigint, bigint, bigint, bigint, bytea, bytea, bigint, bigint); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.lead(p_holder text, p_ttl_ms bigint, p_event_bytes bigint, p_seen_epoch bigint, p_seen_seq bigint, p_old_meta bytea, p_new_meta bytea, p_old_fence bigint, p_floor bigint, OUT granted bigint, OUT store_id bytea) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'dtss', 'pg_temp'
    SET lock_timeout TO '1s'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ DECLARE
  h "dtss".head;
  newest bigint;
BEGIN
  PERFORM witness(p_seen_epoch, p_seen_seq);
  SELECT 0, identity INTO granted, store_id FROM head;
  IF EXISTS (SELECT FROM lease WHERE holder <> p_holder AND expires > clock_timestamp()) THEN RETURN; END IF;
  h := lock_head();
  PERFORM FROM lease FOR UPDATE;
  IF EXISTS (SELECT FROM lease WHERE holder <> p_holder AND expires > clock_timestamp()) THEN RETURN; END IF;
  PERFORM refuse_import();
  granted := h.epoch + 1;
  IF h.lineage <> lineage() THEN
    UPDATE lease SET holder = '', awaited = lineage(),
      expires = clock_timestamp() + greatest(term, p_ttl_ms * interval '1 ms')
      WHERE awaited IS DISTINCT FROM lineage();
    IF FOUND THEN granted := 0; RETURN; END IF;
    newest := (SELECT max(seq) FROM batch);
    UPDATE checkpoint SET meta = p_new_meta
      WHERE p_floor >= granted AND seq = newest AND meta IS NOT DISTINCT FROM p_old_meta;
    IF NOT FOUND THEN granted := -1; RETURN; END IF;
    granted := p_floor;
    UPDATE head SET lineage = lineage(), fork_seq = newest, fork_fence = p_old_fence, fork_epoch = granted,
      lost = greatest(seen_seq - newest, 0), seen_seq = 0,
      identity = CASE WHEN seen_seq > newest THEN uuid_send(gen_random_uuid()) ELSE identity END;
  END IF;
  UPDATE head SET epoch = granted, writable = true, event_bytes = p_event_bytes
    RETURNING identity INTO store_id;
  UPDATE lease SET epoch = granted, holder = p_holder, term = p_ttl_ms * interval '1 ms', awaited = NULL,
    expires = clock_timestamp() + p_ttl_ms * interval '1 ms';
END $$;


--
-- Name: lineage(); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.lineage() RETURNS text
    LANGUAGE plpgsql
    AS $$ BEGIN
  RETURN (pg_control_system()).system_identifier || '/' || left(pg_walfile_name(pg_current_wal_lsn()), 8)
    || '/' || '"dtss".head'::regclass::oid;
END $$;


--
-- Name: list_streams(bigint, bigint); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.list_streams(p_fence bigint, p_stream bigint) RETURNS TABLE(fence bigint, stream integer, size bigint)
    LANGUAGE plpgsql STABLE
    SET enable_hashagg TO 'off'
    SET search_path TO 'dtss', 'pg_temp'
    SET lock_timeout TO '1s'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ BEGIN
  RETURN QUERY SELECT o.fence, o.stream, max(o.start + length(o.data)) FROM output o
    WHERE (o.fence, o.stream) > (p_fence, p_stream::int)
    AND (SELECT true FROM removed r WHERE r.fence = o.fence) IS NULL
    GROUP BY 1, 2 ORDER BY 1, 2 LIMIT 1000;
END $$;


SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: head; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.head (
    epoch bigint DEFAULT 0 NOT NULL,
    writable boolean DEFAULT false NOT NULL,
    importing boolean DEFAULT false NOT NULL,
    identity bytea DEFAULT uuid_send(gen_random_uuid()) NOT NULL,
    lineage text NOT NULL,
    event_bytes bigint DEFAULT 268435456 NOT NULL,
    seen_seq bigint DEFAULT 0 NOT NULL,
    fork_seq bigint DEFAULT 0 NOT NULL,
    fork_fence bigint DEFAULT 0 NOT NULL,
    fork_epoch bigint DEFAULT 0 NOT NULL,
    lost bigint DEFAULT 0 NOT NULL
);


--
-- Name: lock_head(); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.lock_head() RETURNS dtss.head
    LANGUAGE plpgsql
    AS $$ DECLARE
  h "dtss".head;
BEGIN
  IF current_setting('synchronous_commit') = 'off' THEN SET LOCAL synchronous_commit = on; END IF;
  SELECT * INTO STRICT h FROM head FOR UPDATE;
  h.writable := h.writable AND h.lineage = lineage();
  RETURN h;
END $$;


--
-- Name: outbox_check_object(text, jsonb, jsonb); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.outbox_check_object(prefix text, object jsonb, types jsonb) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
  name text;
  expected text;
BEGIN
  SELECT key, types ->> key INTO name, expected FROM jsonb_each(object)
    WHERE jsonb_typeof(value) IS DISTINCT FROM types ->> key LIMIT 1;
  IF FOUND THEN
    RAISE invalid_parameter_value USING HINT = 'See Task specification in dtss_http(7).', MESSAGE =
      prefix || left(name, 64) || ': ' || coalesce('expected a JSON ' || expected, 'unknown field');
  END IF;
END $$;


--
-- Name: outbox_check_rights(text, text[], jsonb); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.outbox_check_rights(caller text, queues text[], task jsonb) RETURNS void
    LANGUAGE plpgsql
    AS $_$
DECLARE
  problem text;
BEGIN
  IF NOT task ->> 'queue' = ANY (queues) THEN
    RAISE insufficient_privilege USING HINT = 'The owner of the store can allow it with allow_submit().',
      MESSAGE = format('role %I may not submit to queue "%s"', caller, left(task ->> 'queue', 255));
  END IF;
  IF NOT task ?| '{user,tags,labels,after_group,after}' THEN
    RETURN;
  END IF;
  SELECT 'set user' INTO problem WHERE task ? 'user'
  UNION ALL
  SELECT format('use the tag "%s"', tag) FROM jsonb_array_elements_text(task -> 'tags') AS tag
    WHERE starts_with(tag, 'dtss:user:')
  UNION ALL
  SELECT format('set the label "%s"', label) FROM jsonb_object_keys(task -> 'labels') AS label
    WHERE label IN ('schedule', 'slot') OR starts_with(label, 'dtss:')
  UNION ALL
  SELECT format('use the group "%s": its groups are named QUEUE/NAME', name)
    FROM unnest(ARRAY[task ->> 'after_group', task #>> '{labels,group}']) AS name
    WHERE name IS NOT NULL
      AND NOT coalesce(substring(name FROM '^(.+)/[A-Za-z0-9_.-]+$') = ANY (queues), false)
  UNION ALL
  SELECT format('depend on %s: it is not a task in one of those queues', entry)
    FROM jsonb_array_elements(task -> 'after') AS entry
    WHERE NOT "dtss".outbox_task_is_in(queues, substring(
      coalesce(entry ->> 'task', entry #>> '{}') FROM '^(?:[a-z]+:)?([1-9][0-9]{0,15})$')::bigint)
  LIMIT 1;
  IF FOUND THEN
    RAISE insufficient_privilege USING
      MESSAGE = format('role %I is limited to some queues, so it may not %s', caller, left(problem, 400));
  END IF;
END $_$;


--
-- Name: outbox_check_shape(jsonb, bytea); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.outbox_check_shape(task jsonb, payload bytea) RETURNS void
    LANGUAGE plpgsql
    AS $_$
DECLARE
  problem text;
BEGIN
  IF jsonb_typeof(task) IS DISTINCT FROM 'object' THEN
    RAISE invalid_parameter_value USING MESSAGE = 'task: expected a JSON object';
  END IF;
  IF length(convert_to(task::text, 'UTF8')) + coalesce(length(payload), 0) > 262144 THEN
    RAISE program_limit_exceeded USING MESSAGE = 'task: expected at most 262144 bytes with the payload';
  END IF;
  PERFORM "dtss".outbox_check_object('', task, '{
    "name": "string", "key": "string", "queue": "string",
    "argv": "array", "env": "object", "cwd": "string",
    "tags": "array", "resources": "object", "priority": "number",
    "not_before": "string", "timeout_ms": "number", "start_deadline_ms": "number",
    "output_max": "number", "user": "string", "awaits": "string",
    "after_group": "string", "on_failure": "boolean", "notify_run": "string",
    "notify_on": "array", "array": "string", "max_active": "number",
    "max_failed": "number", "one_output": "boolean", "after": "array",
    "singleton": "boolean", "after_when": "array", "retry": "object",
    "labels": "object", "hold": "boolean", "secrets": "array",
    "entrypoint": "string", "headers": "object", "concurrency": "object",
    "rate": "object", "debounce": "string", "debounce_ms": "number",
    "debounce_max_ms": "number", "fair_key": "string",
    "prefer_tags": "array", "avoid_tags": "array",
    "image": "string", "pull": "string", "network": "string", "volumes": "array"}');
  IF task ? 'retry' THEN
    PERFORM "dtss".outbox_check_object('retry.', task -> 'retry', '{
      "attempts_max": "number", "lost_max": "number", "backoff_ms_min": "number",
      "backoff_ms_max": "number", "multiplier": "number", "jitter": "boolean",
      "rules": "array"}');
  END IF;
  IF NOT task ? 'image' AND (task -> 'argv' = '[]' OR (NOT task ? 'argv' AND payload IS NULL)) THEN
    RAISE invalid_parameter_value USING MESSAGE = 'argv: expected an array of at least one string';
  END IF;
  SELECT field || ': expected only ' || type || 's' INTO problem
    FROM (VALUES ('argv', '[*]', 'string'), ('tags', '[*]', 'string'), ('notify_on', '[*]', 'string'),
      ('after_when', '[*]', 'string'), ('env', '.*', 'string'), ('labels', '.*', 'string'),
      ('resources', '.*', 'number'), ('secrets', '[*]', 'string'), ('volumes', '[*]', 'string'),
      ('headers', '.*', 'string'), ('concurrency', '.*', 'number'), ('rate', '.*', 'string'),
      ('prefer_tags', '[*]', 'string'), ('avoid_tags', '[*]', 'string')
    ) AS fields (field, step, type)
    WHERE task ? field AND EXISTS (
      SELECT FROM jsonb_path_query(task -> field, ('strict $' || step)::jsonpath) AS element
      WHERE jsonb_typeof(element) <> type)
    LIMIT 1;
  IF FOUND THEN
    RAISE invalid_parameter_value USING MESSAGE = problem;
  END IF;
END $_$;


--
-- Name: outbox_check_values(jsonb); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.outbox_check_values(task jsonb) RETURNS void
    LANGUAGE plpgsql
    AS $_$
DECLARE
  start text := task ->> 'not_before';
  problem text;
BEGIN
  IF start !~ '^[+](0*[1-9][0-9]*|(0*[1-9][0-9]*(ms|[smhd]))+)$' AND start !~ (
    '^(19[7-9][0-9]|2[01][0-9][0-9]|2200)-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])[Tt ]'
    || '([01][0-9]|2[0-3]):[0-5][0-9]:([0-5][0-9]|60)([.][0-9]+)?([Zz]|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$')
  THEN
    RAISE invalid_parameter_value USING
      HINT = 'Pass a timestamptz to jsonb_build_object() without a cast to text.',
      MESSAGE = format('not_before: expected an RFC 3339 time such as "2026-01-31T08:00:00Z" '
        || 'or a delay such as "+90s", not "%s"', left(start, 64));
  END IF;
  SELECT format('%s: expected an integer, %s..%s, not %s', field, low, high, left(number::text, 64))
    INTO problem FROM (VALUES ('priority', -2147483648, 2147483647), ('timeout_ms', 0, 31536000000),
      ('start_deadline_ms', 0, 31536000000), ('output_max', 0, 16777216), ('max_active', 0, 9999999),
      ('max_failed', 0, 9999999), ('retry.attempts_max', 1, 1000), ('retry.lost_max', 1, 1000),
      ('retry.backoff_ms_min', 1, 31536000000), ('retry.backoff_ms_max', 1, 31536000000),
      ('debounce_ms', 1, 31536000000), ('debounce_max_ms', 1, 31536000000)
    ) AS fields (field, low, high), CAST(task #>> string_to_array(field, '.') AS numeric) AS number
    WHERE number NOT BETWEEN low AND high OR number <> trunc(number)
  UNION ALL
  SELECT field || ': expected at most 255 bytes' FROM unnest('{name,key,queue,debounce,fair_key}'::text[]) AS field
    WHERE octet_length(task ->> field) > 255
  UNION ALL
  SELECT 'tags: expected at most 64 bytes in each tag' FROM jsonb_array_elements_text(task -> 'tags') AS tag
    WHERE octet_length(tag) > 64
  UNION ALL
  SELECT format('concurrency.%s: expected an integer, 1..1000000', left(key, 64))
    FROM jsonb_each_text(task -> 'concurrency'), CAST(value AS numeric) AS number
    WHERE number NOT BETWEEN 1 AND 1000000 OR number <> trunc(number)
  UNION ALL
  SELECT format('rate.%s: expected N/PERIOD or N/PERIOD:BURST, such as 10/s', left(key, 64))
    FROM jsonb_each_text(task -> 'rate') WHERE value !~ '^[0-9]+/[0-9smhd]+(:[0-9]+)?$'
  UNION ALL
  SELECT 'image: expected 1 to 512 bytes' WHERE octet_length(task ->> 'image') NOT BETWEEN 1 AND 512
  UNION ALL
  SELECT format('%s: expected one of: %s, not "%s"', field, words, left(task ->> field, 64))
    FROM (VALUES ('pull', 'missing, always, never'), ('network', 'none, bridge, host'))
      AS fields (field, words)
    WHERE task ->> field <> ALL (string_to_array(words, ', '))
  UNION ALL
  SELECT field || ': expected a task with an image, because this field applies only to containers'
    FROM unnest('{entrypoint,pull,network,volumes}'::text[]) AS field
    WHERE task -> field <> '[]' AND NOT task ? 'image'
  LIMIT 1;
  IF FOUND THEN
    RAISE invalid_parameter_value USING MESSAGE = problem;
  END IF;
END $_$;


--
-- Name: outbox_fence(bigint); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.outbox_fence(leader bigint) RETURNS void
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  IF pg_is_in_recovery() OR NOT EXISTS (SELECT FROM "dtss".head WHERE epoch = leader) THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'this scheduler does not lead in this database';
  END IF;
END $$;


--
-- Name: outbox_mark(bytea); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.outbox_mark(receipt bytea) RETURNS bigint
    LANGUAGE plpgsql STRICT
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  head integer := position(decode('00', 'hex') IN receipt);
  words text[] := string_to_array(encode(substr(receipt, 1, head - 1), 'escape'), ' ');
  rows bigint[];
  tasks bigint[];
  marked bigint;
BEGIN
  rows := ARRAY(
    SELECT words[2]::bigint + n FROM unnest(string_to_array(words[3], ',')) AS span,
      generate_series(split_part(span, '-', 1)::bigint, split_part(span, '-', 2)::bigint) AS n ORDER BY n);
  tasks := ARRAY(
    SELECT sum(get_byte(receipt, head + 9 * part + byte)::bigint << 8 * byte)
    FROM generate_series(0, cardinality(rows) - 1) AS part, generate_series(0, 7) AS byte
    GROUP BY part ORDER BY part);
  UPDATE "dtss".outbox SET task_id = made.task, task = NULL, payload = NULL, processed_at = clock_timestamp()
    FROM unnest(rows, tasks) AS made (id, task) WHERE outbox.id = made.id AND processed_at IS NULL;
  GET DIAGNOSTICS marked = ROW_COUNT;
  IF marked < cardinality(rows) AND EXISTS (
    SELECT FROM unnest(rows, tasks) AS made (id, task) JOIN "dtss".outbox USING (id)
    WHERE task_id IS DISTINCT FROM made.task)
  THEN
    RAISE serialization_failure USING MESSAGE = 'a row of the outbox already has another outcome';
  END IF;
  RETURN marked;
END $$;


--
-- Name: outbox_prune(bigint); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.outbox_prune(leader bigint) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  newest bigint := (SELECT max(id) FROM "dtss".outbox);
  deleted bigint;
BEGIN
  PERFORM "dtss".outbox_fence(leader);
  DELETE FROM "dtss".outbox WHERE id = ANY (ARRAY(
    SELECT id FROM (
      SELECT id, processed_at FROM "dtss".outbox WHERE processed_at IS NOT NULL
      ORDER BY processed_at LIMIT 2000) AS oldest
    WHERE processed_at < now() - interval '24 hours' OR id <= newest - 1000000));
  GET DIAGNOSTICS deleted = ROW_COUNT;
  RETURN deleted;
END $$;


--
-- Name: outbox_read(bigint, xid8, bigint, bytea[]); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.outbox_read(leader bigint, from_xid xid8, from_id bigint, full_queues bytea[]) RETURNS TABLE(row_id bigint, row_task bytea, row_payload bytea, next_xid xid8, next_id bigint)
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
  horizon xid8 := pg_snapshot_xmin(pg_current_snapshot());
  horizon_id bigint := 0;
  row_xid xid8;
  bytes bigint := 0;
BEGIN
  PERFORM "dtss".outbox_fence(leader);
  FOR row_id, row_xid, row_task, row_payload IN
    SELECT id, xid, convert_to(task::text, 'UTF8'), payload FROM "dtss".outbox
    WHERE processed_at IS NULL AND (xid, id) >= (from_xid, from_id)
      AND convert_to(queue, 'UTF8') <> ALL (full_queues)
    ORDER BY xid, id LIMIT 1000
  LOOP
    IF row_xid < horizon THEN
      horizon := row_xid;
      horizon_id := row_id;
    END IF;
    RETURN NEXT;
    bytes := bytes + length(row_task) + coalesce(length(row_payload), 0);
    EXIT WHEN bytes >= 4194304;
  END LOOP;
  RETURN QUERY SELECT 0::bigint, NULL::bytea, NULL::bytea, horizon, horizon_id;
END $$;


--
-- Name: outbox_reject(bigint, jsonb); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.outbox_reject(leader bigint, rejections jsonb) RETURNS void
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_hashjoin TO 'off'
    SET enable_mergejoin TO 'off'
    SET jit TO 'off'
    AS $$
BEGIN
  PERFORM "dtss".outbox_fence(leader);
  UPDATE "dtss".outbox SET error = value, processed_at = clock_timestamp()
    FROM jsonb_each_text(rejections) WHERE id = key::bigint AND processed_at IS NULL;
END $$;


--
-- Name: outbox_task_is_in(text[], bigint); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.outbox_task_is_in(queues text[], wanted bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
DECLARE
  logged bigint := (SELECT max(seq) FROM "dtss".batch);
  is_current boolean;
  its_queue text;
BEGIN
  FOR pause IN 1 .. 250 LOOP
    SELECT seq >= coalesce(logged, 0), coalesce(
      (SELECT queue FROM "dtss".task WHERE id = wanted), (SELECT queue FROM "dtss".history WHERE id = wanted))
      INTO is_current, its_queue FROM "dtss".checkpoint;
    IF is_current OR its_queue IS NOT NULL THEN
      RETURN EXISTS (
        SELECT FROM unnest(queues) AS name WHERE replace(name, chr(92), chr(92) || 'x5c') = its_queue);
    END IF;
    EXIT WHEN current_setting('transaction_isolation') <> 'read committed';
    PERFORM pg_sleep(0.02);
  END LOOP;
  RAISE serialization_failure USING
    MESSAGE = format('after: task %s is not visible yet; repeat the transaction', wanted);
END $$;


--
-- Name: prune(); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.prune() RETURNS void
    LANGUAGE plpgsql
    AS $$ DECLARE
  c "dtss".checkpoint := (SELECT checkpoint FROM checkpoint);
  batches bigint := (SELECT total FROM batch WHERE seq = c.seq) - 268435456;
  events bigint := c.event_total - (SELECT event_bytes FROM head);
BEGIN
  batches := (SELECT seq - 1 FROM batch WHERE seq > c.batch_floor AND total > batches ORDER BY seq LIMIT 1);
  events := (SELECT seq - 1 FROM event WHERE seq > c.event_floor AND total > events ORDER BY seq LIMIT 1);
  DELETE FROM batch WHERE seq > c.batch_floor AND seq <= batches;
  DELETE FROM event WHERE seq > c.event_floor AND seq <= events;
  UPDATE checkpoint SET batch_floor = greatest(batch_floor, batches), event_floor = greatest(event_floor, events)
    WHERE batches > batch_floor OR events > event_floor;
END $$;


--
-- Name: put_alike(integer, bigint, bigint[], bytea[], bigint[], bigint[], bytea[], bigint[], bytea[], text[], text[], text[], bigint[]); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.put_alike(p_group integer, last_id bigint, p_id bigint[], p_record bytea[], p_finished_ns bigint[], p_retried bigint[], p_attempt bytea[], p_fence bigint[], p_spec bytea[], p_queue text[], p_name text[], p_labels text[], p_input bigint[]) RETURNS bigint
    LANGUAGE plpgsql
    AS $$ DECLARE
  last_fence bigint := (SELECT max(fence) FROM output);
  last_retried bigint := (SELECT max(id) FROM attempt);
  written bigint := 0;
BEGIN
  IF p_group = 1 THEN
    WITH moved AS (DELETE FROM task t USING (SELECT unnest(p_id) id, unnest(p_record) record,
        unnest(p_finished_ns) finished_ns, unnest(p_retried) retried, unnest(p_attempt) attempt,
        unnest(p_fence) fence) u
      WHERE t.ctid = (SELECT ctid FROM task WHERE id = u.id) AND t.spec IS NOT NULL
      RETURNING t.id, coalesce(u.fence, t.fence) fence, t.input, u.finished_ns, u.retried <> 0 retried, t.queue,
        t.name, t.labels, u.record, t.spec, coalesce(u.attempt, t.attempt) attempt),
    done AS (INSERT INTO history SELECT id, fence, input, finished_ns,
  length(record) + length(spec) + coalesce(length(attempt), 0)
  + CASE WHEN fence <= last_fence THEN
    (SELECT coalesce(sum(length(data)), 0) FROM output WHERE fence = m.fence) ELSE 0 END
  + CASE WHEN id <= last_retried THEN (SELECT coalesce(sum(length(a.record)
    + (SELECT coalesce(sum(length(data)), 0) FROM output WHERE fence = a.fence)), 0)::bigint
    FROM attempt a WHERE a.id = m.id) ELSE 0 END,
  get_byte(record, 28), retried, queue, name, labels, record, spec, attempt FROM moved m RETURNING id, queue, state, size, labels),
    counted AS (SELECT queue, state, 1 n, size FROM done),
    labels AS (INSERT INTO label SELECT unnest(labels), id FROM done WHERE labels IS NOT NULL
  ON CONFLICT DO NOTHING),
tallies AS (INSERT INTO tally AS t SELECT queue, state, sum(n), sum(size) FROM counted GROUP BY 1, 2
  ON CONFLICT (queue, state) DO UPDATE SET count = t.count + excluded.count, size = t.size + excluded.size) SELECT count(*) INTO written FROM done;
  ELSIF p_group = 2 THEN
    WITH done AS (INSERT INTO history SELECT id, fence, input, finished_ns,
  length(record) + length(spec) + coalesce(length(attempt), 0)
  + CASE WHEN fence <= last_fence THEN
    (SELECT coalesce(sum(length(data)), 0) FROM output WHERE fence = m.fence) ELSE 0 END
  + CASE WHEN id <= last_retried THEN (SELECT coalesce(sum(length(a.record)
    + (SELECT coalesce(sum(length(data)), 0) FROM output WHERE fence = a.fence)), 0)::bigint
    FROM attempt a WHERE a.id = m.id) ELSE 0 END,
  get_byte(record, 28), retried, queue, name, labels, record, spec, attempt FROM (SELECT unnest(p_id) id, unnest(p_record) record, unnest(p_finished_ns) finished_ns,
  unnest(p_retried) <> 0 retried, unnest(p_attempt) attempt, unnest(p_fence) fence, unnest(p_spec) spec,
  unnest(p_queue) queue, unnest(p_name) AS name, unnest(p_labels)::bigint[] labels, unnest(p_input) AS input) m WHERE id > last_id
      RETURNING id, queue, state, size, labels),
    counted AS (SELECT queue, state, 1 n, size FROM done),
    labels AS (INSERT INTO label SELECT unnest(labels), id FROM done WHERE labels IS NOT NULL
  ON CONFLICT DO NOTHING),
tallies AS (INSERT INTO tally AS t SELECT queue, state, sum(n), sum(size) FROM counted GROUP BY 1, 2
  ON CONFLICT (queue, state) DO UPDATE SET count = t.count + excluded.count, size = t.size + excluded.size) SELECT count(*) INTO written FROM done;
  ELSIF p_group = 3 THEN
    UPDATE task t SET record = u.record, attempt = coalesce(u.attempt, t.attempt),
      fence = coalesce(u.fence, t.fence) FROM (SELECT unnest(p_id) id, unnest(p_record) record,
        unnest(p_attempt) attempt, unnest(p_fence) fence) u
      WHERE t.ctid = (SELECT ctid FROM task WHERE id = u.id);
    GET DIAGNOSTICS written = ROW_COUNT;
  ELSIF p_group = 4 THEN
    INSERT INTO task SELECT id, fence, input, queue, name, labels, record, spec, attempt FROM (SELECT unnest(p_id) id, unnest(p_record) record, unnest(p_finished_ns) finished_ns,
  unnest(p_retried) <> 0 retried, unnest(p_attempt) attempt, unnest(p_fence) fence, unnest(p_spec) spec,
  unnest(p_queue) queue, unnest(p_name) AS name, unnest(p_labels)::bigint[] labels, unnest(p_input) AS input) u
      WHERE id > last_id;
    GET DIAGNOSTICS written = ROW_COUNT;
  END IF;
  RETURN written;
END $$;


--
-- Name: put_member(text, text, bigint[]); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.put_member(p_holder text, p_url text, p bigint[]) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
BEGIN
  PERFORM refuse_import();
  PERFORM witness(p[1], p[2]);
  DELETE FROM member WHERE seen < clock_timestamp() - interval '10 min' OR (holder = p_holder AND p[5] = 0);
  IF p[5] = 0 THEN RETURN true; END IF;
  UPDATE member SET (url, epoch, seq, lag_ms, release, state, seen)
    = (p_url, p[1], p[2], p[3], p[4], p[5], clock_timestamp()) WHERE holder = p_holder;
  IF FOUND THEN RETURN true; END IF;
  PERFORM FROM head FOR UPDATE;
  IF (SELECT count(*) FROM member) >= 32 THEN
    DELETE FROM member WHERE holder = (SELECT holder FROM member
      WHERE seen < clock_timestamp() - interval '10 s' ORDER BY seen LIMIT 1);
    IF NOT FOUND THEN RETURN false; END IF;
  END IF;
  INSERT INTO member VALUES (p_holder, p_url, p[1], p[2], p[3], p[4], p[5], clock_timestamp());
  RETURN true;
END $$;


--
-- Name: put_settings(text[], text[]); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.put_settings(p_name text[], p_value text[]) RETURNS boolean
    LANGUAGE plpgsql
    AS $$ BEGIN
  PERFORM lock_head();
  IF (SELECT count(*) FROM setting WHERE name <> ALL (p_name)) + cardinality(array_remove(p_value, NULL))
    > 64 THEN RETURN false; END IF;
  DELETE FROM setting WHERE name = ANY (p_name);
  INSERT INTO setting SELECT * FROM unnest(p_name, p_value) u (name, value) WHERE value IS NOT NULL;
  RETURN true;
END $$;


--
-- Name: put_tasks(bigint[], bytea[], bigint[], bigint[], bytea[], bigint[], bytea[], text[], text[], text[], bigint[]); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.put_tasks(p_id bigint[], p_record bytea[], p_finished_ns bigint[], p_retried bigint[], p_attempt bytea[], p_fence bigint[], p_spec bytea[], p_queue text[], p_name text[], p_labels text[], p_input bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$ DECLARE
  last_fence bigint := (SELECT max(fence) FROM output);
  last_retried bigint := (SELECT max(id) FROM attempt);
  written bigint := 0;
BEGIN
  WITH live AS (DELETE FROM task WHERE id = ANY (p_id) RETURNING *),
  former AS (DELETE FROM history WHERE id = ANY (p_id) RETURNING *),
  merged AS (SELECT u.id, coalesce(u.fence, o.fence) fence, coalesce(u.input, o.input) AS input,
      CASE WHEN u.record IS NULL THEN o.finished_ns ELSE u.finished_ns END finished_ns,
      coalesce(u.retried, o.retried) retried, coalesce(u.queue, o.queue, '') queue,
      coalesce(u.name, o.name, '') AS name, coalesce(u.labels, o.labels) labels,
      coalesce(u.record, o.record) record, nullif(coalesce(u.spec, o.spec), '') spec,
      nullif(coalesce(u.attempt, o.attempt), '') attempt
    FROM (SELECT unnest(p_id) id, unnest(p_record) record, unnest(p_finished_ns) finished_ns,
  unnest(p_retried) <> 0 retried, unnest(p_attempt) attempt, unnest(p_fence) fence, unnest(p_spec) spec,
  unnest(p_queue) queue, unnest(p_name) AS name, unnest(p_labels)::bigint[] labels, unnest(p_input) AS input) u
    FULL JOIN (SELECT id, fence, input, NULL finished_ns, false retried, queue, name, labels, record, spec,
      attempt FROM live UNION ALL SELECT id, fence, input, finished_ns, retried, queue, name, labels, record,
      spec, attempt FROM former) o ON o.id = u.id),
  waiting AS (INSERT INTO task SELECT id, fence, input, queue, name, labels, record, spec, attempt
    FROM merged WHERE finished_ns IS NULL AND coalesce(record, spec) IS NOT NULL),
  done AS (INSERT INTO history SELECT id, fence, input, finished_ns,
  length(record) + length(spec) + coalesce(length(attempt), 0)
  + CASE WHEN fence <= last_fence THEN
    (SELECT coalesce(sum(length(data)), 0) FROM output WHERE fence = m.fence) ELSE 0 END
  + CASE WHEN id <= last_retried THEN (SELECT coalesce(sum(length(a.record)
    + (SELECT coalesce(sum(length(data)), 0) FROM output WHERE fence = a.fence)), 0)::bigint
    FROM attempt a WHERE a.id = m.id) ELSE 0 END,
  get_byte(record, 28), retried, queue, name, labels, record, spec, attempt FROM merged m WHERE finished_ns IS NOT NULL AND spec IS NOT NULL
    RETURNING id, queue, state, size, labels),
  counted AS (SELECT queue, state, 1 n, size FROM done UNION ALL SELECT queue, state, -1, -size FROM former),
  labels AS (INSERT INTO label SELECT unnest(labels), id FROM done WHERE labels IS NOT NULL
  ON CONFLICT DO NOTHING),
tallies AS (INSERT INTO tally AS t SELECT queue, state, sum(n), sum(size) FROM counted GROUP BY 1, 2
  ON CONFLICT (queue, state) DO UPDATE SET count = t.count + excluded.count, size = t.size + excluded.size) SELECT count(*) INTO written FROM done;
END $$;


--
-- Name: read_log(bigint, bigint, bigint); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.read_log(p_events bigint, p_after bigint, p_bytes bigint) RETURNS TABLE(bytes bytea, newest bigint, applied bigint, fork bigint, sweep boolean)
    LANGUAGE plpgsql STABLE
    SET search_path TO 'dtss', 'pg_temp'
    SET lock_timeout TO '1s'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ DECLARE
  entries refcursor;
BEGIN
  SELECT (SELECT max(seq) FROM batch), seq, (SELECT fork_epoch FROM head), sweeping
    INTO newest, applied, fork, sweep FROM checkpoint;
  RETURN NEXT;
  IF p_events <> 0 THEN
    OPEN entries FOR SELECT data FROM event WHERE seq > p_after ORDER BY seq;
  ELSE
    OPEN entries FOR SELECT data FROM batch WHERE seq > coalesce(p_after, applied) ORDER BY seq;
  END IF;
  WHILE p_bytes > 0 LOOP
    FETCH entries INTO bytes;
    EXIT WHEN bytes IS NULL;
    RETURN NEXT;
    p_bytes := p_bytes - length(bytes);
  END LOOP;
  CLOSE entries;
END $$;


--
-- Name: read_output(bigint, bigint, bigint, bigint); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.read_output(p_fence bigint, p_stream bigint, p_start bigint, p_len bigint) RETURNS bytea
    LANGUAGE plpgsql STABLE
    SET search_path TO 'dtss', 'pg_temp'
    SET lock_timeout TO '1s'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ DECLARE
  origin bigint := (SELECT max(start) FROM output WHERE fence = p_fence AND stream = p_stream AND start <= p_start);
BEGIN
  RETURN (SELECT substr(string_agg(data, '' ORDER BY start), (p_start - origin + 1)::int, p_len::int)
    FROM output WHERE fence = p_fence AND stream = p_stream AND start >= origin AND start < p_start + p_len
    AND NOT EXISTS (SELECT FROM removed WHERE fence = p_fence));
END $$;


--
-- Name: read_task(bigint); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.read_task(p_id bigint) RETURNS bytea
    LANGUAGE plpgsql STABLE
    SET search_path TO 'dtss', 'pg_temp'
    SET lock_timeout TO '1s'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ BEGIN
  RETURN (SELECT record || coalesce(spec, '') || coalesce(attempt, '')
    || (SELECT coalesce(string_agg(a.record, '' ORDER BY n), '') FROM attempt a WHERE id = p_id)
    FROM (SELECT record, spec, attempt FROM history WHERE id = p_id
      UNION ALL SELECT record, spec, attempt FROM task WHERE id = p_id LIMIT 1) t);
END $$;


--
-- Name: record_number(bytea, integer, integer); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.record_number(data bytea, at integer, width integer) RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT get_byte(data, at) | (get_byte(data, at + 1) << 8) | CASE WHEN width < 4 THEN 0 ELSE
    (get_byte(data, at + 2) << 16) | (get_byte(data, at + 3)::bigint << 24) END | CASE WHEN width < 8 THEN 0 ELSE
    (get_byte(data, at + 4)::bigint << 32) | (get_byte(data, at + 5)::bigint << 40)
    | (get_byte(data, at + 6)::bigint << 48) | (get_byte(data, at + 7)::bigint << 56) END
$$;


--
-- Name: record_text(bytea, integer); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.record_text(data bytea, at integer) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT encode(substr(data, at + 5, "dtss".record_number(data, at, 4)::int), 'escape')
$$;


--
-- Name: record_time(bytea, integer); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.record_time(data bytea, at integer) RETURNS timestamp with time zone
    LANGUAGE sql IMMUTABLE
    AS $$
  SELECT to_timestamp(nullif("dtss".record_number(data, at, 8), 0) / 1e9::float8)
$$;


--
-- Name: refuse_import(); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.refuse_import() RETURNS void
    LANGUAGE plpgsql
    AS $$ BEGIN
  IF (SELECT importing FROM head) THEN
    RAISE 'the store is an unfinished copy; run dtss store copy again'
      USING ERRCODE = 'DT001';
  END IF;
END $$;


--
-- Name: register(text, text, bigint[], text[], text[]); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.register(p_holder text, p_url text, p_numbers bigint[], p_name text[], p_value text[]) RETURNS TABLE(kind text, a text, b bytea, n1 bigint, n2 bigint, n3 bigint, n4 bigint, n5 bigint, n6 bigint, n7 bigint)
    LANGUAGE plpgsql
    SET search_path TO 'dtss', 'pg_temp'
    SET lock_timeout TO '1s'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ BEGIN
  IF p_holder IS NOT NULL AND NOT put_member(p_holder, p_url, p_numbers) THEN
    kind := 'members'; RETURN NEXT; RETURN;
  END IF;
  IF cardinality(p_name) > 0 AND NOT put_settings(p_name, p_value) THEN
    kind := 'settings'; RETURN NEXT; RETURN;
  END IF;
  RETURN QUERY SELECT 'head', '', identity, epoch, (SELECT max(seq) FROM batch), fork_seq, fork_fence,
    fork_epoch, lost, durability()::bigint FROM head;
  RETURN QUERY SELECT 'member', m.holder, textsend(m.url), m.epoch, m.seq, m.lag_ms, m.release, m.state,
    greatest(extract(epoch FROM clock_timestamp() - m.seen) * 1000, 0)::bigint,
    (SELECT count(*) FROM lease l WHERE l.holder = m.holder AND l.expires > clock_timestamp())
    FROM member m WHERE m.seen >= clock_timestamp() - interval '10 min' ORDER BY m.holder;
  RETURN QUERY SELECT 'setting', name, textsend(value), n1, n2, n3, n4, n5, n6, n7 FROM setting ORDER BY name;
END $$;


--
-- Name: renew(bigint); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.renew(p_epoch bigint) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'dtss', 'pg_temp'
    SET lock_timeout TO '1s'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ BEGIN
  IF current_setting('synchronous_commit') = 'off' THEN SET LOCAL synchronous_commit = on; END IF;
  UPDATE lease SET expires = clock_timestamp() + term
    WHERE epoch = p_epoch AND expires > clock_timestamp() AND (SELECT lineage FROM head) = lineage();
  RETURN FOUND;
END $$;


--
-- Name: resign(bigint); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.resign(p_epoch bigint) RETURNS boolean
    LANGUAGE plpgsql
    SET search_path TO 'dtss', 'pg_temp'
    SET lock_timeout TO '1s'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$ BEGIN
  IF (lock_head()).epoch <> p_epoch THEN RETURN false; END IF;
  UPDATE head SET writable = false;
  UPDATE lease SET holder = NULL, expires = '-infinity' WHERE holder <> '';
  RETURN true;
END $$;


--
-- Name: store_identity(); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.store_identity() RETURNS text
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
BEGIN
  RETURN (SELECT encode(identity, 'hex') FROM "dtss".head);
END $$;


--
-- Name: submit(jsonb, bytea); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.submit(task jsonb, payload bytea DEFAULT NULL::bytea) RETURNS uuid
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
  caller name := coalesce(nullif(current_setting('role'), 'none'), session_user);
  queues text[];
  made uuid;
BEGIN
  PERFORM "dtss".outbox_check_shape(task, payload);
  PERFORM "dtss".outbox_check_values(task);
  task := task || jsonb_build_object('queue', coalesce(nullif(task ->> 'queue', ''), 'default'));
  IF NOT pg_has_role(caller, current_user, 'USAGE') THEN
    queues := ARRAY(SELECT queue FROM "dtss".submit_queues WHERE pg_has_role(caller, role, 'USAGE'));
    IF NOT '*' = ANY (queues) THEN
      PERFORM "dtss".outbox_check_rights(caller, queues, task);
    END IF;
  END IF;
  INSERT INTO "dtss".outbox (submitter, queue, task, payload)
    VALUES (quote_ident(caller)::regrole, task ->> 'queue', task, payload) RETURNING ref INTO made;
  IF (SELECT epoch FROM "dtss".head) < (SELECT last_value FROM "dtss".outbox_min_epoch) THEN
    RAISE object_not_in_prerequisite_state USING
      MESSAGE = 'this store was copied with dtss store copy, so no scheduler would run the task',
      HINT = 'Submit to the copy, or start a scheduler on this store again.';
  END IF;
  RETURN made;
END $$;


--
-- Name: sweep(); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.sweep() RETURNS void
    LANGUAGE plpgsql
    AS $$ DECLARE
  fences bigint[] := ARRAY(SELECT fence FROM removed ORDER BY fence LIMIT 2000);
BEGIN
  DELETE FROM output WHERE ctid = ANY (ARRAY(SELECT place FROM (
    SELECT place, sum(size) OVER (ROWS UNBOUNDED PRECEDING) total FROM (
      SELECT ctid place, length(data) size FROM output WHERE fence = ANY (fences) LIMIT 2000) c) s
    WHERE total <= 16777216));
  DELETE FROM removed r WHERE fence = ANY (fences)
    AND (SELECT true FROM output o WHERE o.fence = r.fence LIMIT 1) IS NULL;
  UPDATE checkpoint SET sweeping = EXISTS (SELECT FROM removed);
END $$;


--
-- Name: witness(bigint, bigint); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.witness(p_epoch bigint, p_seq bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$ BEGIN
  IF p_epoch = 0 THEN RETURN; END IF;
  UPDATE head SET lost = p_seq - fork_seq,
    identity = CASE WHEN lost = 0 THEN uuid_send(gen_random_uuid()) ELSE identity END
    WHERE p_epoch < fork_epoch AND p_seq - fork_seq > lost;
  UPDATE head SET lineage = '', seen_seq = p_seq, epoch = greatest(epoch, p_epoch)
    WHERE p_epoch >= fork_epoch AND p_seq > seen_seq AND p_seq > (SELECT max(seq) FROM batch);
END $$;


--
-- Name: attempt; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.attempt (
    id bigint NOT NULL,
    fence bigint NOT NULL,
    n integer NOT NULL,
    record bytea NOT NULL
);


--
-- Name: history; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.history (
    id bigint NOT NULL,
    fence bigint,
    input bigint,
    finished_ns bigint NOT NULL,
    size bigint NOT NULL,
    state smallint NOT NULL,
    retried boolean NOT NULL,
    queue text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    labels bigint[],
    record bytea NOT NULL,
    spec bytea,
    attempt bytea
);


--
-- Name: task; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.task (
    id bigint NOT NULL,
    fence bigint,
    input bigint,
    queue text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    labels bigint[],
    record bytea,
    spec bytea,
    attempt bytea
);


--
-- Name: attempts; Type: VIEW; Schema: dtss; Owner: -
--

CREATE VIEW dtss.attempts AS
 SELECT a.id AS task,
    dtss.record_number(a.record, 20, 4) AS attempt,
    (ARRAY['leased'::text, 'running'::text, 'stopping'::text, 'ended'::text])[get_byte(a.record, 24)] AS state,
    dtss.record_text(a.record, 73) AS worker,
    a.fence,
    dtss.record_time(a.record, 49) AS assigned_at,
    dtss.record_time(a.record, 57) AS started_at,
    dtss.record_time(a.record, 65) AS ended_at,
    a.task_finished
   FROM ( SELECT task.id,
            task.fence,
            task.attempt AS record,
            false AS task_finished
           FROM dtss.task
        UNION ALL
         SELECT history.id,
            history.fence,
            history.attempt,
            true
           FROM dtss.history
        UNION ALL
         SELECT r.id,
            r.fence,
            r.record,
            (NOT (EXISTS ( SELECT
                   FROM dtss.task t
                  WHERE (t.id = r.id))))
           FROM dtss.attempt r) a
  WHERE (a.record IS NOT NULL);


--
-- Name: batch; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.batch (
    seq bigint NOT NULL,
    epoch bigint NOT NULL,
    hash bigint NOT NULL,
    total bigint NOT NULL,
    written timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    data bytea
)
WITH (toast_tuple_target='8160');
ALTER TABLE ONLY dtss.batch ALTER COLUMN data SET COMPRESSION lz4;


--
-- Name: checkpoint; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.checkpoint (
    seq bigint DEFAULT 0 NOT NULL,
    batch_floor bigint DEFAULT '-1'::integer NOT NULL,
    event_floor bigint DEFAULT 0 NOT NULL,
    event_total bigint DEFAULT 0 NOT NULL,
    sweeping boolean DEFAULT false NOT NULL,
    kept boolean DEFAULT false NOT NULL,
    meta bytea
);


--
-- Name: dtss_format; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.dtss_format (
    version integer NOT NULL
);


--
-- Name: event; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.event (
    seq bigint NOT NULL,
    total bigint NOT NULL,
    data bytea NOT NULL
)
WITH (toast_tuple_target='8160');
ALTER TABLE ONLY dtss.event ALTER COLUMN data SET COMPRESSION lz4;


--
-- Name: label; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.label (
    hash bigint NOT NULL,
    id bigint NOT NULL
);


--
-- Name: lease; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.lease (
    epoch bigint NOT NULL,
    holder text,
    term interval,
    expires timestamp with time zone NOT NULL,
    awaited text
);


--
-- Name: member; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.member (
    holder text NOT NULL COLLATE pg_catalog."C",
    url text NOT NULL,
    epoch bigint NOT NULL,
    seq bigint NOT NULL,
    lag_ms bigint NOT NULL,
    release bigint NOT NULL,
    state bigint NOT NULL,
    seen timestamp with time zone NOT NULL
);


--
-- Name: named; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.named (
    kind integer NOT NULL,
    name bytea NOT NULL,
    record bytea NOT NULL
);


--
-- Name: outbox; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.outbox (
    id bigint NOT NULL,
    ref uuid DEFAULT gen_random_uuid() NOT NULL,
    xid xid8 DEFAULT pg_current_xact_id() NOT NULL,
    submitter regrole NOT NULL,
    queue text NOT NULL,
    task jsonb,
    payload bytea,
    submitted_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    processed_at timestamp with time zone,
    task_id bigint,
    error text
);


--
-- Name: outbox_id_seq; Type: SEQUENCE; Schema: dtss; Owner: -
--

ALTER TABLE dtss.outbox ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME dtss.outbox_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: outbox_min_epoch; Type: SEQUENCE; Schema: dtss; Owner: -
--

CREATE SEQUENCE dtss.outbox_min_epoch
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;


--
-- Name: output; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.output (
    fence bigint NOT NULL,
    start bigint NOT NULL,
    stream integer NOT NULL,
    data bytea NOT NULL
);
ALTER TABLE ONLY dtss.output ALTER COLUMN data SET COMPRESSION lz4;


--
-- Name: removed; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.removed (
    fence bigint NOT NULL
);


--
-- Name: schedulers; Type: VIEW; Schema: dtss; Owner: -
--

CREATE VIEW dtss.schedulers AS
 SELECT m.holder,
    m.url,
    (EXISTS ( SELECT
           FROM dtss.lease l
          WHERE ((l.holder = m.holder) AND (l.expires > clock_timestamp())))) AS leader,
    m.epoch,
    m.seq,
    m.lag_ms,
    m.seen AS seen_at
   FROM dtss.member m;


--
-- Name: setting; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.setting (
    name text NOT NULL COLLATE pg_catalog."C",
    value text NOT NULL
);


--
-- Name: submission_states; Type: VIEW; Schema: dtss; Owner: -
--

CREATE VIEW dtss.submission_states AS
 SELECT outbox.ref,
        CASE
            WHEN (outbox.processed_at IS NULL) THEN 'waiting'::text
            WHEN (outbox.error IS NULL) THEN 'accepted'::text
            ELSE 'rejected'::text
        END AS state,
    outbox.task_id,
    outbox.error,
    outbox.queue,
    outbox.submitter,
    outbox.submitted_at,
    outbox.processed_at
   FROM dtss.outbox;


--
-- Name: submissions; Type: VIEW; Schema: dtss; Owner: -
--

CREATE VIEW dtss.submissions WITH (security_barrier='true') AS
 SELECT outbox.ref,
        CASE
            WHEN (outbox.processed_at IS NULL) THEN 'waiting'::text
            WHEN (outbox.error IS NULL) THEN 'accepted'::text
            ELSE 'rejected'::text
        END AS state,
    outbox.task_id,
    outbox.error,
    outbox.queue,
    outbox.submitter,
    outbox.submitted_at,
    outbox.processed_at,
    outbox.task,
    outbox.payload
   FROM dtss.outbox
  WHERE (pg_has_role((outbox.submitter)::oid, 'USAGE'::text) OR has_table_privilege(('dtss.outbox'::regclass)::oid, 'SELECT'::text));


--
-- Name: submit_queues; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.submit_queues (
    role regrole NOT NULL,
    queue text NOT NULL
);


--
-- Name: tally; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.tally (
    queue text NOT NULL COLLATE pg_catalog."C",
    state integer NOT NULL,
    count bigint NOT NULL,
    size bigint NOT NULL
);


--
-- Name: tasks; Type: VIEW; Schema: dtss; Owner: -
--

CREATE VIEW dtss.tasks AS
 SELECT t.id,
    t.queue,
    t.name,
    (ARRAY['new'::text, 'blocked'::text, 'held'::text, 'delayed'::text, 'ready'::text, 'leased'::text, 'running'::text, 'succeeded'::text, 'failed'::text, 'cancelled'::text, 'skipped'::text, 'expired'::text, 'quarantined'::text, NULL::text])[(get_byte(t.record, 28) + 1)] AS state,
    NULLIF((ARRAY['none'::text, 'exit'::text, 'signal'::text, 'timeout'::text, 'start_failed'::text, 'out_of_memory'::text, 'rejected'::text, 'released'::text, 'lost'::text, 'cancel'::text, 'dependency'::text, 'start_deadline'::text, 'lost_max'::text, 'attempts'::text, 'rule'::text, NULL::text])[(get_byte(t.record, 29) + 1)], 'none'::text) AS cause,
    t.finished,
    dtss.record_number(t.record, 37, 2) AS attempts,
    NULLIF(dtss.record_number(t.record, 20, 8), 0) AS retry_of,
    dtss.record_time(t.record, 39) AS created_at,
    dtss.record_time(t.record, 47) AS started_at,
    dtss.record_time(t.record, 55) AS finished_at
   FROM ( SELECT task.id,
            task.queue,
            task.name,
            task.record,
            false AS finished
           FROM dtss.task
          WHERE (task.record IS NOT NULL)
        UNION ALL
         SELECT history.id,
            history.queue,
            history.name,
            history.record,
            true
           FROM dtss.history) t;


--
-- Name: workers; Type: VIEW; Schema: dtss; Owner: -
--

CREATE VIEW dtss.workers AS
 SELECT dtss.record_text(named.record, 12) AS name,
    (get_byte(named.record, (length(named.name) + 34)) = 1) AS online,
    (get_byte(named.record, (length(named.name) + 35)) = 1) AS draining,
    (get_byte(named.record, (length(named.name) + 36)) = 1) AS cordoned,
    dtss.record_number(named.record, (length(named.name) + 37), 2) AS max_tasks
   FROM dtss.named
  WHERE (named.kind = 6);


--
-- Data for Name: attempt; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.attempt (id, fence, n, record) FROM stdin;
\.


--
-- Data for Name: batch; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.batch (seq, epoch, hash, total, written, data) FROM stdin;
0	0	0	0	2026-12-27 05:41:45.08154+00	\N
3	1	7265184257710451961	552	2026-12-27 05:41:45.697432+00	\\xe51042af02300000280200000100000000000000010000000000000003000000000000000000000000000000f96c97fc961ed3640300000003000000010000000000000000000000000000000000000000000000000000000000000000000000000000004777354e635337330000000006000000020000000000000000000000000000000000000000000000000000000000000000000000000000004777354e63533733000000000a000100030000000000000000000000000000000000000000000000000000000000000000000000000000004777354e63533733000000000a00010000000000b40000006e26024401010000b4000000010000000000000000000000000000000300000000000000f96c97fc961ed36401000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003600000091819f5e0208000036000000090000007363686564756c657200000000000000000080ee360000000000000000000000000000000040000000003e000000d40ef235020900003e000000070000006d656d62657273001e00000080ee360000000000687474703a2f2f3132372e332e312e313a31383330300000004000000080
4	1	1364592392787577395	1068	2026-12-27 05:41:45.794432+00	\\xd014092c0130000004020000010000000000000004000000000000000400000000000000f96c97fc961ed36433ca4d238d01f012020000000100000004000000000000000000000000000000000000000000000001000000000000006bec04b6a2010000c197f95563533733000000000400010000000000b4000000ec9c1efc01010000b400000001000000000000000000000000000000040000000000000033ca4d238d01f0120200000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000cc00000063c50bd201060000cc000000060000006167656e74310001000000000000006bec04b6a201000001010000020007000200ffffffff06000000647473733a320006000000647473733a33000e000000647473733a6f6e3a6167656e7431000a000000647473733a6f6e3a766d000c000000647473733a736563726574730013000000647473733a74616b65733a636f6d6d616e6473000e000000647473733a757365723a726f6f7400d007000000000000030000006370750000906be205000000060000006d656d6f727900
6	1	-6577208122819618798	1939	2026-12-27 05:41:45.867818+00	\\x181827ec023000006703000001000000000000000500000000000000060000000000000033ca4d238d01f01212d885510f10b9a40300000002000000050000000000000000000000000000000000000000000000000000000000000000000000000000003570235c63533733000000000a000100060000000000000000000000000000000000000000000000000000000000000000000000000000003570235c63533733000000000a00010000000000b4000000744ac06601010000b400000001000000000000000000000000000000060000000000000012d885510f10b9a402000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000006a0100006b8b6ec2020900006a0100000500000063656c6c73004c01000035bb8fce021700004c0100002c9788e05be1468e000000001dc9effe67645583ed0dea258e8adea676c904460000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000002000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a3138333030002af4b52ff70d4f4d8258b16299a562510116000000687474703a2f2f3132372e332e312e323a313833303000bb7db23615ff14c204fa12d636e3d2b500000000cd8e502479845abf000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff00000040040000400000000081000000ed742ea802090000810000001400000061756469742f342f303030303030303030303031005400000001000000000000000000000000000000000401000000000000003570235c63533733000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a3138333030000000004000000080
8	1	6663933091259535367	2938	2026-12-27 05:41:46.128413+00	\\x8b76a14c02300000e703000001000000000000000700000000000000080000000000000012d885510f10b9a407d07ee7d60b7b5c0300000002000000070000000000000000000000000000000000000000000000000000000000000000000000000000006490f26a63533733000000000a000100080000000000000000000000000000000000000000000000000000000000000000000000000000006490f26a63533733000000000a00010000000000b40000007d3c22b001010000b400000001000000000000000000000000000000080000000000000007d07ee7d60b7b5c0200000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000b1010000942474c802090000b10100000500000063656c6c730093010000e7dd21c802170000930100002c9788e05be1468e000000001dc9effe67645583ed0dea258e8adea676c904460000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a3138333030002af4b52ff70d4f4d8258b16299a562510116000000687474703a2f2f3132372e332e312e323a313833303000bb7db23615ff14c204fa12d636e3d2b50100000004000000776573740003000000000000000100000001010000000100000000649041fcf7a137330000000000000000000000000000000000000000000000000000000000000000cd8e502479845abf000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff000000400400004000000000ba0000007e59098302090000ba0000001400000061756469742f342f303030303030303030303031008d00000001000000000000000000000000000000000401000000000000003570235c63533733000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a3138333030000402000000000000006490f26a63533733000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c2031000000004000000080
9	1	-6000579855997742353	3642	2026-12-27 05:41:46.211896+00	\\xd1d97c5302300000c002000001000000000000000900000000000000090000000000000007d07ee7d60b7b5cefd2e3d469a8b9ac020000000100000009000000000000000000000000000000000000000000000000000000000000000000000000000000c51dbb6e63533733000000000a00010000000000b40000001ec0485a01010000b4000000010000000000000000000000000000000900000000000000efd2e3d469a8b9ac020000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000084010000c3422d3a02090000840100000500000063656c6c730066010000b18caaa802170000660100002c9788e05be1468e000000001dc9effe67645583ed0dea258e8adea676c904460000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000004000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a3138333030002af4b52ff70d4f4d8258b16299a562510116000000687474703a2f2f3132372e332e312e323a313833303000bb7db23615ff14c204fa12d636e3d2b5010000000400000077657374000300000000000000010000000100000000cd8e502479845abf000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff000000400400004000000080
11	1	4297524114157570630	4751	2026-12-27 05:41:46.356934+00	\\xf2d2541e023000005504000001000000000000000a000000000000000b00000000000000efd2e3d469a8b9ac468a099e69dfa33b06000000020000000a000000000000000100000000000000000000000000000000000000000000000000000000000000d62b5a796353373300000000010004000b000000000000000100000000000000010000000000000001000000000000006bec04b6a2010000d62b5a7963533733010000000104050000000000b400000047901e1a01010000b4000000020000000000000001000000000000000b00000000000000468a099e69dfa33b0200000000000000010000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000001000000000000000000000000000000000000000000000000000000e600000095b5ae1601030000e600000001000000000000004625480f02100000d200000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d007000001000000000000000000000000000000000300000000000000000000000000000004000000646f6e65000700000064656661756c740004000000646f6e6500010000002f0002000000736800020000002d6300260000006563686f206f75747075743b206563686f20726573756c74203e24445453535f524553554c540000020000959b3b49a28e1b000000000065000000923daa22010400006500000001000000000000000100000001010000000000000001000000000000006bec04b6a2010000d62b5a796353373300000000000000000000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f0000002a36111a010200004f000000010000000000000000000000000000000500000000000000000100d62b5a796353373300000000000000000000000000000000000000000000000000000000000000000000000093000000f766acdb020700009300000027000000647473732d64316665656263323735323464626337663666666332646530363132666133662f310025000000647473732d643166656562633237353234646263376636666663326465303631326661336600ed1bf602d6694b860a00000000000000d62b5a796353373301000000010000000000000000000000010000000000000040000000007a00000032265bdb020900007a0000001400000061756469742f312f303030303030303030303031004d0000000100000000000000000000000000000000010300000000000000d62b5a796353373300000000000000007461736b2e7375626d6974003132372e302e302e31003132372e302e302e3100003100000000400100000001000000090000003132372e302e302e31000100000000000000
12	1	-6007015895017920214	5251	2026-12-27 05:41:46.444152+00	\\x3119e39a01300000f401000001000000000000000c000000000000000c00000000000000468a099e69dfa33b2ae954b9decaa2ac03000000010000000c000000000000000100000000000000010000000000000001000000000000006bec04b6a20100008a5c337b63533733010000000105060000000000b40000009082db0a01010000b4000000020000000000000001000000000000000c000000000000002ae954b9decaa2ac02000000000000000100000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000010000000000000000000000000000000000000000000000000000006500000075791a91010400006500000001000000000000000100000002010000000000000001000000000000006bec04b6a2010000d62b5a79635337338a5c337b635337330000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f0000004a5a24c8010200004f000000010000000000000000000000000000000600000000000000000100d62b5a79635337338a5c337b63533733000000000000000000000000000000000000000000000000
14	1	-8230736976813547135	5887	2026-12-27 05:41:46.50584+00	\\x20b6ebd0013000007c02000001000000000000000d000000000000000e000000000000002ae954b9decaa2ac81215bf1538cc68d04000000020000000d000000000000000100000000000000010000000000000001000000000000006bec04b6a201000028231d816353373301000000010607010e00000000000000010000000000000000000000000000000000000000000000000000000000000028231d8163533733000000000307070100000000b40000006f0f3cbe01010000b4000000020000000000000001000000000000000e0000000000000081215bf1538cc68d020000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000100000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000100000000000000000000000000000000000000000000000000000078000000e58199cf010400007800000001000000000000000100000004010000000000000001000000000000006bec04b6a2010000d62b5a79635337338a5c337b6353373328231d8163533733060000006167656e743100010000000000000000000000001200000075736167653d31313534384b69422c306d7300020000004f000000cf6152f9010202004f000000010000000000000000000000000000000701010000000000000100d62b5a79635337338a5c337b6353373328231d81635337330000000000000000000000000000000000000000350000000d1a117501050000350000000c00000064656661756c7400646f6e650001000000000000003e0cea905e54842e28231d8163533733
15	1	-8899804031077619360	6626	2026-12-27 05:41:46.906916+00	\\x7225f46c02300000e302000001000000000000000f000000000000000f0000000000000081215bf1538cc68d6069070d638b7d8403000000010000000f00000000000000000000000000000000000000000000000000000000000000000000000000000083eaff9763533733000000000a00010000000000b4000000d2887d1b01010000b4000000020000000000000001000000000000000f000000000000006069070d638b7d84020000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000100000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000100000000000000000000000000000000000000000000000000000058000000947b166202090000580000000c00000073686172652f712f6d61696c0033000000c1cc39f20216000033000000000000000002000000640000000100000060ea0000000000000200000003000000000000000040020000400000000031010000a17f7f4902090000310100001400000061756469742f342f303030303030303030303031000401000001000000000000000000000000000000000401000000000000003570235c63533733000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a3138333030000402000000000000006490f26a63533733000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c20310004040000000000000083eaff9763533733000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c00000000400100008001000000090000003132372e302e302e310001000000
16	1	-1527513175159823188	7428	2026-12-27 05:41:47.107687+00	\\x33a1155202300000220300000100000000000000100000000000000010000000000000006069070d638b7d84aca4de3cdc2ecdea03000000010000001000000000000000000000000000000000000000000000000000000000000000000000000000000002660ea663533733000000000a00010000000000b400000073b10a8e01010000b4000000020000000000000001000000000000001000000000000000aca4de3cdc2ecdea0200000000000000010000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000001000000000000000000000000000000000000000000000000000000580000007dca996102090000580000000c00000073686172652f712f6d61696c0033000000d8a7091d0216000033000000000000000002000000640000000100000060ea0000000000000200000003000000010000000040020000400000000070010000294d33b302090000700100001400000061756469742f342f303030303030303030303031004301000001000000000000000000000000000000000401000000000000003570235c63533733000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a3138333030000402000000000000006490f26a63533733000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c20310004040000000000000083eaff9763533733000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c0004050000000000000002660ea663533733000000000000000071756575652e7061757365003132372e302e302e31003132372e302e302e3100006d61696c00000000400100008001000000090000003132372e302e302e310001000000
17	1	-5634995083023353072	8313	2026-12-27 05:41:47.36488+00	\\x61d4aeee0230000075030000010000000000000011000000000000001100000000000000aca4de3cdc2ecdea10fb51d5d379ccb1030000000100000011000000000000000000000000000000000000000000000000000000000000000000000000000000c28f4eb563533733000000000a00010000000000b4000000a4d0abe301010000b400000002000000000000000100000000000000110000000000000010fb51d5d379ccb1020000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000100000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000100000000000000000000000000000000000000000000000000000056000000442b611202090000560000000a00000073686172652f6b2f64620033000000da4b98e002160000330000000000000000010000000000000000000000000000000000000000000000000000000001000000400200004000000000c50100005c3def1702090000c50100001400000061756469742f342f303030303030303030303031009801000001000000000000000000000000000000000401000000000000003570235c63533733000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a3138333030000402000000000000006490f26a63533733000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c20310004040000000000000083eaff9763533733000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c0004050000000000000002660ea663533733000000000000000071756575652e7061757365003132372e302e302e31003132372e302e302e3100006d61696c00040600000000000000c28f4eb56353373300000000000000006c696d69742e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920312c20736861726564207472756500646200000000400100008001000000090000003132372e302e302e310001000000
20	1	4367029080502341437	12588	2026-12-27 05:41:47.69677+00	\\xead6941302300000b310000001000000000000001200000000000000140000000000000010fb51d5d379ccb13d8f24abcfcd9a3c060000000300000012000000000000000000000000000000000000000000000000000000000000000000000000000000df897fc863533733000000000a00010013000000000000000000000000000000000000000000000000000000000000000000000000000000df897fc863533733000000000a00010014000000000000000000000000000000000000000000000000000000000000000000000000000000df897fc863533733000000000a00010000000000b4000000551ab4b301010000b40000000200000000000000010000000000000014000000000000003d8f24abcfcd9a3c0200000000000000010000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000001000000000000000000000000000000000000000000000000000000930000009a119654020700009300000027000000647473732d37333638656435646564626533613838333166353031636537346664393134642f310025000000647473732d373336386564356465646265336138383331663530316365373466643931346400c76ec674dc1c5a591400000000000000df897fc863533733010000000000000000000000000000000100000000000000400000000025090000c4a133f70209000025090000120000007a6f6e652f4575726f70652f4265726c696e00fa080000545a6966320000000000000000000000000000000000000900000009000000000000008f0000000900000012800000009b0c17609bd5daf09cd9ae909da4b5909eb990909f849790c8097190cce74b10cda91790cea24310cf923410d0822510d1721610d1b69600d258be80d2a14f10d3631b90d44b2390d539d120d567e790d5a87300d629b410d72c1a10d8099610d902c190d9e97810134d44101433fa901523eb901613dc901703cd9017f3be9018e3af9019d3a0901ac391901bbcbd101cacae101d9c9f101e8c90101f7c8110206c7210215c6310224c5410233c4510242c3610251c2710260c18102705439027f5349028e5259029d516902ac507902bb4f8902ca4e9902d94da902e84cb902f74bc903064ad90315dd9103272b410333dbb1034529610351d9d103632781036fd7f10381b949038dd611039fb76903abd43103bdb58903ca65f903dbb3a903e8641903f9b1c9040662390418439104246059043641b104425e7904543fd104605c9904723df1047eee6104903c11049cec8104ae3a3104baeaa104cccbf904d8e8c104eaca1904f6e6e10508c839051578a90526c659053376c90544c479055174e90562c299056f730905815461058d7129059f528105ab6f4905bd50a105ca011105db4ec105e7ff3105f94ce10605fd510617dea90623fb710635dcc90641f9910653dae906608b590671d909067e8979068fd729069c879906add54906ba85b906cc671106d883d906ea653106f681f907086351071513c107266171073311e107445f91075110010762f159076f0e210780ef79078d0c41079eed9907ab0a6107bcebb907c99c2907dae9d907e79a4907f8e7f90020102030403040304030403040305010403040306010403040304070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070800000c88000000001c20010400000e10000900001c20010400000e10000900002a30010d00002a30010d00001c20010400000e1000094c4d540043455354004345540043454d5400000000010100010101000000000000000101545a6966320000000000000000000000000000000000000900000009000000000000008f0000000900000012ffffffff6fa261f8ffffffff9b0c1760ffffffff9bd5daf0ffffffff9cd9ae90ffffffff9da4b590ffffffff9eb99090ffffffff9f849790ffffffffc8097190ffffffffcce74b10ffffffffcda91790ffffffffcea24310ffffffffcf923410ffffffffd0822510ffffffffd1721610ffffffffd1b69600ffffffffd258be80ffffffffd2a14f10ffffffffd3631b90ffffffffd44b2390ffffffffd539d120ffffffffd567e790ffffffffd5a87300ffffffffd629b410ffffffffd72c1a10ffffffffd8099610ffffffffd902c190ffffffffd9e9781000000000134d4410000000001433fa90000000001523eb90000000001613dc90000000001703cd900000000017f3be900000000018e3af900000000019d3a090000000001ac39190000000001bbcbd10000000001cacae10000000001d9c9f10000000001e8c9010000000001f7c811000000000206c721000000000215c631000000000224c541000000000233c451000000000242c361000000000251c271000000000260c181000000000270543900000000027f534900000000028e525900000000029d51690000000002ac50790000000002bb4f890000000002ca4e990000000002d94da90000000002e84cb90000000002f74bc90000000003064ad9000000000315dd910000000003272b41000000000333dbb10000000003452961000000000351d9d1000000000363278100000000036fd7f1000000000381b94900000000038dd61100000000039fb7690000000003abd4310000000003bdb5890000000003ca65f90000000003dbb3a90000000003e864190000000003f9b1c900000000040662390000000004184391000000000424605900000000043641b10000000004425e790000000004543fd10000000004605c990000000004723df100000000047eee610000000004903c1100000000049cec810000000004ae3a310000000004baeaa10000000004cccbf90000000004d8e8c10000000004eaca190000000004f6e6e1000000000508c83900000000051578a9000000000526c65900000000053376c9000000000544c47900000000055174e9000000000562c29900000000056f7309000000000581546100000000058d712900000000059f52810000000005ab6f490000000005bd50a10000000005ca01110000000005db4ec10000000005e7ff310000000005f94ce1000000000605fd51000000000617dea9000000000623fb71000000000635dcc9000000000641f991000000000653dae90000000006608b59000000000671d90900000000067e897900000000068fd72900000000069c87990000000006add5490000000006ba85b90000000006cc67110000000006d883d90000000006ea65310000000006f681f9000000000708635100000000071513c1000000000726617100000000073311e10000000007445f910000000007511001000000000762f15900000000076f0e21000000000780ef7900000000078d0c4100000000079eed990000000007ab0a610000000007bcebb90000000007c99c290000000007dae9d90000000007e79a490000000007f8e7f90020102030403040304030403040305010403040306010403040304070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070800000c88000000001c20010400000e10000900001c20010400000e10000900002a30010d00002a30010d00001c20010400000e1000094c4d540043455354004345540043454d54000000000101000101010000000000000001010a4345542d31434553542c4d332e352e302c4d31302e352e302f330a000000400000000092000000493812c402090000920000000d000000736c6f74732f6e696768746c79006c00000031308713021200006c000000df897fc863533733df897fc8635337330000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000120000000000000000000000000000000002000040df897fc86353373300000000400000000074020000ed6d95970209000074020000100000007363686564756c652f6e696768746c79004b02000086f1ca48021100004b020000070000006e696768746c790006000000406461696c7900ffffffff0d0000004575726f70652f4265726c696e00ffffffff00000000000000000000000000000000000000000000000000a656cfcfee380000000000000000db010000cd4a9cce02100000e900000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d00700000100000000000000000000000000000000030000000000000000000000000000000700000065787472616374000700000064656661756c7400ffffffff010000002f00070000002f62696e2f736800020000002d6300150000006563686f203432203e24445453535f524553554c54000e020000100000002f746d702f746d7072376c71696934650033f7d791f4361700adffc92049371b0030dd15351be113005432153402100000f200000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000000000003000000010000000000000000000000040000006c6f6164000700000064656661756c7400ffffffff010000002f00070000002f62696e2f736800020000002d6300190000006361742024445453535f524553554c54532f657874726163740000000000000000400e020000100000002f746d702f746d7072376c71696934650033f7d791f4361700adffc92049371b0030dd15351be11300020000400200000000000040000000000b0200001793e4db020900000b0200001400000061756469742f342f30303030303030303030303100de01000001000000000000000000000000000000000401000000000000003570235c63533733000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a3138333030000402000000000000006490f26a63533733000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c20310004040000000000000083eaff9763533733000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c0004050000000000000002660ea663533733000000000000000071756575652e7061757365003132372e302e302e31003132372e302e302e3100006d61696c00040600000000000000c28f4eb56353373300000000000000006c696d69742e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920312c20736861726564207472756500646200040700000000000000df897fc86353373300000000000000007363686564756c652e637265617465003132372e302e302e31003132372e302e302e3100006e696768746c7900000000400100008001000000090000003132372e302e302e3100010000000100000001000000
39	1	1684662881180958529	21177	2026-12-27 05:41:48.882913+00	\\x713694be023000001a070000010000000000000025000000000000002700000000000000a2abc5b750d3a0ca41bf13f7f61f61170500000003000000250000000000000000000000000000000000000000000000000000000000000000000000000000005545e70f64533733000000000a000100260000000000000000000000000000000000000000000000000000000000000000000000000000005545e70f64533733000000000a000100270000000000000000000000000000000000000000000000000000000000000000000000000000005545e70f64533733000000000a00010000000000b40000002e24d6fc01010000b400000004000000000000000300000000000000270000000000000041bf13f7f61f61170200000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000a2000000b97d2d2d02090000a200000008000000746f6b656e2f63690081000000b505ed950215080081000000020000006369000301000000040000006d61696c000000000076d1f4cb37d84e7e4e6a53ef2c181492996fad2f34146bf72a0d9cd8562219e85545e70f645337330000000000000000463ca813bd5cbdf7d46a2f622c3db870198fa44ca5d56dee21e54e43fd47c4299587f60f645337330000004000000040000000004f00000046d5a9db020900004f00000006000000746f6b656e7300300000007488d43b558914ec862a2ec40d68065300b6e76440e4fb7da3a64ac4c952a2ed5545e70f6453373324000000000000000100004000000000840100001671524102090000840100000500000063656c6c7300660100002de3dafe02170000660100002c9788e05be1468e000000001dc9effe67645583ed0dea258e8adea676c904460000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000006000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a3138333030002af4b52ff70d4f4d8258b16299a562510116000000687474703a2f2f3132372e332e312e323a313833303000bb7db23615ff14c204fa12d636e3d2b5010000000400000077657374000300000000000000010000000100000000cd8e502479845abf000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff000000400400004000000000c30200006bd19a3702090000c30200001400000061756469742f342f303030303030303030303031009602000001000000000000000000000000000000000401000000000000003570235c63533733000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a3138333030000402000000000000006490f26a63533733000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c20310004040000000000000083eaff9763533733000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c0004050000000000000002660ea663533733000000000000000071756575652e7061757365003132372e302e302e31003132372e302e302e3100006d61696c00040600000000000000c28f4eb56353373300000000000000006c696d69742e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920312c20736861726564207472756500646200040700000000000000df897fc86353373300000000000000007363686564756c652e637265617465003132372e302e302e31003132372e302e302e3100006e696768746c790004090000000000000020d4e5fc635337330000000000000000746f6b656e2e637265617465003132372e302e302e31003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900040a000000000000005545e70f645337330000000000000000746f6b656e2e726f7461746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900000000400100008001000000090000003132372e302e302e3100010000000100000001000000
25	1	-7614620537497962323	14976	2026-12-27 05:41:47.891049+00	\\x08da87c502300000540900000100000000000000150000000000000019000000000000003d8f24abcfcd9a3cad380a13f76e53960a0000000500000015000000000000000200000000000000000000000000000000000000000000000000000000000000a4e3d7d363533733000000000100040016000000000000000300000000000000000000000000000000000000000000000000000000000000a4e3d7d363533733000000000100010017000000000000000000000000000000000000000000000000000000000000000000000000000000a4e3d7d363533733000000000a00010018000000000000000000000000000000000000000000000000000000000000000000000000000000a4e3d7d363533733000000000a00010019000000000000000200000000000000020000000000000001000000000000006bec04b6a2010000a4e3d7d363533733010000000104050000000000b4000000ffcc046c01010000b4000000040000000000000002000000000000001900000000000000ad380a13f76e53960200000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000002000000000000000000000000000000000000000000000000000000b50100000143bb4101030000b50100000200000000000000d5d03eaa02100000a101000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d00700000100000000000000000300000002000000030000000000000000000000000000000700000065787472616374000700000064656661756c7400ffffffff010000002f000500000067726f757000090000006e696768746c79403200080000007363686564756c6500070000006e696768746c790004000000736c6f740018000000323038362d31322d31325430353a34313a34372e3837345a0009000000445453535f534c4f540018000000323038362d31322d31325430353a34313a34372e3837345a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31325430363a34313a34372e3837342b30313a303000070000002f62696e2f736800020000002d6300150000006563686f203432203e24445453535f524553554c54000e020000100000002f746d702f746d7072376c71696934650033f7d791f4361700adffc92049371b0030dd15351be1130000000000650000000920344a010400006500000002000000000000000100000001020000000000000001000000000000006bec04b6a2010000a4e3d7d36353373300000000000000000000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f00000070d9d91e010200004f000000020000000000000000000000000000000500000000000000000100a4e3d7d363533733000000000000000000000000000000000000000000000000000000000000000000000000be010000f85d91d601030000be0100000300000000000000ddc5b32e02100000aa01000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000200000003000000010000000000000000000000040000006c6f6164000700000064656661756c7400ffffffff010000002f000500000067726f757000090000006e696768746c79403200080000007363686564756c6500070000006e696768746c790004000000736c6f740018000000323038362d31322d31325430353a34313a34372e3837345a0009000000445453535f534c4f540018000000323038362d31322d31325430353a34313a34372e3837345a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31325430363a34313a34372e3837342b30313a303000070000002f62696e2f736800020000002d6300190000006361742024445453535f524553554c54532f657874726163740002000000000000000e020000100000002f746d702f746d7072376c71696934650033f7d791f4361700adffc92049371b0030dd15351be11300000000004f000000a48d9f76010200004f000000030000000000000000000000000000000100000000000000000000a4e3d7d363533733000000000000000000000000000000000000000000000000000000000000000000000000930000009fcf0845020700009300000027000000647473732d65623335366432366330303063376633623764313131333037353765633734302f310025000000647473732d656233353664323663303030633766336237643131313330373537656337343000fb28ac45f97fb5c31800000000000000a4e3d7d3635337330100000000000000000000000000000001000000000000004000000000710000002fb9ba1202090000710000000f00000067726f75702f6e696768746c79403200490000008513b13c02140000490000000100000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000004000000040000000009a0000009a09c201020900009a0000000d000000736c6f74732f6e696768746c790074000000c5ac0fe10212000074000000df897fc863533733df897fc8635337330000807cd1d363533733020000000000000000000000000000000100000000000000000000000000000000000000000000001200000000000000000000000000000001020000000000000002000040df897fc863533733000000004000000000be000000e7086f5c02090000be0000001400000061756469742f312f30303030303030303030303100910000000100000000000000000000000000000000010300000000000000d62b5a796353373300000000000000007461736b2e7375626d6974003132372e302e302e31003132372e302e302e3100003100010800000000000000a4e3d7d36353373300000000000000007363686564756c652e66697265003132372e302e302e31003132372e302e302e3100006e696768746c7900000000400100008001000000090000003132372e302e302e31000100000001000000010000000100000000000000
26	1	-5850271085962242111	15476	2026-12-27 05:41:48.047333+00	\\x8a4ac0a001300000f401000001000000000000001a000000000000001a00000000000000ad380a13f76e5396c1577b8171a9cfae03000000010000001a000000000000000200000000000000020000000000000001000000000000006bec04b6a2010000f756efd963533733010000000105060000000000b400000086f00c5901010000b4000000040000000000000002000000000000001a00000000000000c1577b8171a9cfae0200000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000002000000000000000000000000000000000000000000000000000000650000006e0e8624010400006500000002000000000000000100000002020000000000000001000000000000006bec04b6a2010000a4e3d7d363533733f756efd9635337330000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f000000197702fe010200004f000000020000000000000000000000000000000600000000000000000100a4e3d7d363533733f756efd963533733000000000000000000000000000000000000000000000000
30	1	2571134115961240829	16480	2026-12-27 05:41:48.075378+00	\\xa176602501300000ec03000001000000000000001b000000000000001e00000000000000c1577b8171a9cfaefdfcc123db80ae2306000000040000001b000000000000000200000000000000020000000000000001000000000000006bec04b6a2010000a416c5df6353373301000000010607011c000000000000000300000000000000000000000000000000000000000000000000000000000000a416c5df6353373300000000010104001d000000000000000200000000000000000000000000000000000000000000000000000000000000a416c5df6353373300000000030707011e000000000000000300000000000000030000000000000001000000000000006bec04b6a2010000a416c5df63533733010000000104050000000000b40000000aba68b001010000b4000000040000000000000003000000000000001e00000000000000fdfcc123db80ae23020000000000000003000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000200000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000300000000000000000000000000000000000000000000000000000078000000002afe04010400007800000002000000000000000100000004020000000000000001000000000000006bec04b6a2010000a4e3d7d363533733f756efd963533733a416c5df63533733060000006167656e743100010000000000000000000000001200000075736167653d31313534384b69422c316d7300020000004f00000034edbb99010202004f000000020000000000000000000000000000000701010000000000000100a4e3d7d363533733f756efd963533733a416c5df63533733000000000000000000000000000000000000000065000000206bdd49010400006500000003000000000000000100000001030000000000000001000000000000006bec04b6a2010000a416c5df6353373300000000000000000000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f0000002ce1e861010200004f000000030000000000000000000000000000000500000000000000000100a4e3d7d3635337330000000000000000000000000000000000000000000000000000000000000000000000007100000032512fee02090000710000000f00000067726f75702f6e696768746c79403200490000006eb7c5e70214000049000000011b000000000000000100000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000004000000040
31	1	-1004274346829387196	16980	2026-12-27 05:41:48.210785+00	\\x14c87e3401300000f401000001000000000000001f000000000000001f00000000000000fdfcc123db80ae23446a326ccd1910f203000000010000001f000000000000000300000000000000030000000000000001000000000000006bec04b6a201000061b7d3e763533733010000000105060000000000b4000000d367116101010000b4000000040000000000000003000000000000001f00000000000000446a326ccd1910f2020000000000000003000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000200000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000300000000000000000000000000000000000000000000000000000065000000c239efa0010400006500000003000000000000000100000002030000000000000001000000000000006bec04b6a2010000a416c5df6353373361b7d3e7635337330000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f0000000f46e0a8010200004f000000030000000000000000000000000000000600000000000000000100a4e3d7d36353373361b7d3e763533733000000000000000000000000000000000000000000000000
33	1	-6604769428063096802	17676	2026-12-27 05:41:48.281148+00	\\x2fece59b01300000b8020000010000000000000020000000000000002100000000000000446a326ccd1910f21e70f0e0322557a4040000000200000020000000000000000300000000000000030000000000000001000000000000006bec04b6a2010000fc7509ec63533733010000000106070121000000000000000300000000000000000000000000000000000000000000000000000000000000fc7509ec63533733000000000307070100000000b4000000217b494c01010000b40000000400000000000000030000000000000021000000000000001e70f0e0322557a40200000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000780000006419441f010400007800000003000000000000000100000004030000000000000001000000000000006bec04b6a2010000a416c5df6353373361b7d3e763533733fc7509ec63533733060000006167656e743100010000000000000000000000001200000075736167653d31313534384b69422c326d7300020000004f000000c5303cac010202004f000000030000000000000000000000000000000701010000000000000100a4e3d7d36353373361b7d3e763533733fc7509ec6353373300000000000000000000000000000000000000007100000046250b0602090000710000000f00000067726f75702f6e696768746c7940320049000000ee86fef502140000490000000120000000000000000200000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000004000000040
36	1	-3845841738140374110	19359	2026-12-27 05:41:48.56377+00	\\xe41955b802300000930600000100000000000000220000000000000024000000000000001e70f0e0322557a4a2abc5b750d3a0ca05000000030000002200000000000000000000000000000000000000000000000000000000000000000000000000000020d4e5fc63533733000000000a0001002300000000000000000000000000000000000000000000000000000000000000000000000000000020d4e5fc63533733000000000a0001002400000000000000000000000000000000000000000000000000000000000000000000000000000020d4e5fc63533733000000000a00010000000000b4000000833bb5bb01010000b4000000040000000000000003000000000000002400000000000000a2abc5b750d3a0ca02000000000000000300000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000000000007a000000b718c817020900007a00000008000000746f6b656e2f63690059000000969dc97e0215000059000000020000006369000301000000040000006d61696c0000000000463ca813bd5cbdf7d46a2f622c3db870198fa44ca5d56dee21e54e43fd47c42920d4e5fc6353373300000000000000000000004000000040000000004f000000cfe5baf5020900004f00000006000000746f6b656e7300300000007488d43b558914ec862a2ec40d68065300b6e76440e4fb7da3a64ac4c952a2ed20d4e5fc63533733210000000000000001000040000000008401000051e0648502090000840100000500000063656c6c7300660100007fbb928302170000660100002c9788e05be1468e000000001dc9effe67645583ed0dea258e8adea676c904460000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000005000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a3138333030002af4b52ff70d4f4d8258b16299a562510116000000687474703a2f2f3132372e332e312e323a313833303000bb7db23615ff14c204fa12d636e3d2b5010000000400000077657374000300000000000000010000000100000000cd8e502479845abf000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff00000040040000400000000064020000658194e102090000640200001400000061756469742f342f303030303030303030303031003702000001000000000000000000000000000000000401000000000000003570235c63533733000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a3138333030000402000000000000006490f26a63533733000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c20310004040000000000000083eaff9763533733000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c0004050000000000000002660ea663533733000000000000000071756575652e7061757365003132372e302e302e31003132372e302e302e3100006d61696c00040600000000000000c28f4eb56353373300000000000000006c696d69742e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920312c20736861726564207472756500646200040700000000000000df897fc86353373300000000000000007363686564756c652e637265617465003132372e302e302e31003132372e302e302e3100006e696768746c790004090000000000000020d4e5fc635337330000000000000000746f6b656e2e637265617465003132372e302e302e31003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900000000400100008001000000090000003132372e302e302e3100010000000100000001000000
42	1	-8330355577605657627	23033	2026-12-27 05:41:49.195117+00	\\x3e4366d60230000040070000010000000000000028000000000000002a0000000000000041bf13f7f61f6117e5eb1e00bda1648c050000000300000028000000000000000000000000000000000000000000000000000000000000000000000000000000e5987e2164533733000000000a00010029000000000000000000000000000000000000000000000000000000000000000000000000000000e5987e2164533733000000000a0001002a000000000000000000000000000000000000000000000000000000000000000000000000000000e5987e2164533733000000000a00010000000000b4000000901c80da01010000b4000000040000000000000003000000000000002a00000000000000e5eb1e00bda1648c020000000000000003000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000300000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000300000000000000000000000000000000000000000000000000000075000000933182bd02090000750000000a000000746f6b656e2f676f6e6500520000003d9391c4021500005200000004000000676f6e65000200000000000000005b8a27f6bcc7a383e29c8907fa69ccaa21eda8d19f456125983ac5f75ba4d2b1e5987e216453373300000000000000000000004000000040000000004f000000c2000261020900004f00000006000000746f6b656e7300300000007488d43b558914ec862a2ec40d68065300b6e76440e4fb7da3a64ac4c952a2ede5987e2164533733270000000000000001000040000000008401000084d31bfe02090000840100000500000063656c6c730066010000e3d4e2d502170000660100002c9788e05be1468e000000001dc9effe67645583ed0dea258e8adea676c904460000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000007000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a3138333030002af4b52ff70d4f4d8258b16299a562510116000000687474703a2f2f3132372e332e312e323a313833303000bb7db23615ff14c204fa12d636e3d2b5010000000400000077657374000300000000000000010000000100000000cd8e502479845abf000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff00000040040000400000000016030000427e5dcb02090000160300001400000061756469742f342f30303030303030303030303100e902000001000000000000000000000000000000000401000000000000003570235c63533733000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a3138333030000402000000000000006490f26a63533733000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c20310004040000000000000083eaff9763533733000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c0004050000000000000002660ea663533733000000000000000071756575652e7061757365003132372e302e302e31003132372e302e302e3100006d61696c00040600000000000000c28f4eb56353373300000000000000006c696d69742e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920312c20736861726564207472756500646200040700000000000000df897fc86353373300000000000000007363686564756c652e637265617465003132372e302e302e31003132372e302e302e3100006e696768746c790004090000000000000020d4e5fc635337330000000000000000746f6b656e2e637265617465003132372e302e302e31003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900040a000000000000005545e70f645337330000000000000000746f6b656e2e726f7461746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900040b00000000000000e5987e21645337330000000000000000746f6b656e2e63726561746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65206f70657261746f7200676f6e6500000000400100008001000000090000003132372e302e302e3100010000000100000001000000
45	1	5669671576919448923	24972	2026-12-27 05:41:49.466558+00	\\x4180ead2023000009307000001000000000000002b000000000000002d00000000000000e5eb1e00bda1648c5b9d698f42b8ae4e05000000030000002b000000000000000000000000000000000000000000000000000000000000000000000000000000b397ae3264533733000000000a0001002c000000000000000000000000000000000000000000000000000000000000000000000000000000b397ae3264533733000000000a0001002d000000000000000000000000000000000000000000000000000000000000000000000000000000b397ae3264533733000000000a00010000000000b40000009dbf8b6a01010000b4000000040000000000000003000000000000002d000000000000005b9d698f42b8ae4e0200000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000750000000186dffa02090000750000000a000000746f6b656e2f676f6e650052000000906a9160021502005200000004000000676f6e65000200000000000000000000000000000000000000000000000000000000000000000000000000000000e5987e216453373300000000000000000000004000000040000000004f00000048aa5846020900004f00000006000000746f6b656e7300300000007488d43b558914ec862a2ec40d68065300b6e76440e4fb7da3a64ac4c952a2edb397ae32645337332a00000000000000010000400000000084010000cc9cc32402090000840100000500000063656c6c730066010000089b675802170000660100002c9788e05be1468e000000001dc9effe67645583ed0dea258e8adea676c904460000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000008000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a3138333030002af4b52ff70d4f4d8258b16299a562510116000000687474703a2f2f3132372e332e312e323a313833303000bb7db23615ff14c204fa12d636e3d2b5010000000400000077657374000300000000000000010000000100000000cd8e502479845abf000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff00000040040000400000000069030000f70fd54802090000690300001400000061756469742f342f303030303030303030303031003c03000001000000000000000000000000000000000401000000000000003570235c63533733000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a3138333030000402000000000000006490f26a63533733000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c20310004040000000000000083eaff9763533733000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c0004050000000000000002660ea663533733000000000000000071756575652e7061757365003132372e302e302e31003132372e302e302e3100006d61696c00040600000000000000c28f4eb56353373300000000000000006c696d69742e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920312c20736861726564207472756500646200040700000000000000df897fc86353373300000000000000007363686564756c652e637265617465003132372e302e302e31003132372e302e302e3100006e696768746c790004090000000000000020d4e5fc635337330000000000000000746f6b656e2e637265617465003132372e302e302e31003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900040a000000000000005545e70f645337330000000000000000746f6b656e2e726f7461746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900040b00000000000000e5987e21645337330000000000000000746f6b656e2e63726561746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65206f70657261746f7200676f6e6500040c00000000000000b397ae32645337330000000000000000746f6b656e2e7265766f6b6500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65206f70657261746f7200676f6e6500000000400100008001000000090000003132372e302e302e3100010000000100000001000000
46	1	5326363849116929877	26093	2026-12-27 05:41:49.92373+00	\\xdc20cf70023000006104000001000000000000002e000000000000002e000000000000005b9d698f42b8ae4e55cf1853b30beb4905000000010000002e000000000000000400000000000000000000000000000000000000000000000000000000000000b795f54d64533733000000000100040000000000b4000000e120ad9201010000b4000000050000000000000003000000000000002e0000000000000055cf1853b30beb490200000000000000040000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000000100005a707e1d010300000001000004000000000000004a2cb18a02100000ec00000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000000000002000000000000000000000000000000040000006d61696c00040000006d61696c0005000000666972737400ffffffff040000006563686f00060000006d61696c6564000e02402001000000100000002f746d702f746d7072376c71696934650033f7d791f4361700adffc92049371b0048362659dce113000200000063690001000000050000000000000002000000646200000000004f0000006006c0fe010200004f000000040000000000000000000000000000000400000000000000000000b795f54d64533733000000000000000000000000000000000000000000000000000000000000000000000000b5000000be69644b02070000b500000038000000647473732d64613039653835313564326239303766633630356335313864356363386161312f310a353533303232363632316665343330620036000000647473732d64613039653835313564326239303766633630356335313864356363386161310a353533303232363632316665343330620029521a25fd3f01912e00000000000000b795f54d645337330100000004000000000000000000000001000000000000004000000000f30000008abdcc6102090000f30000001400000061756469742f312f30303030303030303030303100c60000000100000000000000000000000000000000010300000000000000d62b5a796353373300000000000000007461736b2e7375626d6974003132372e302e302e31003132372e302e302e3100003100010800000000000000a4e3d7d36353373300000000000000007363686564756c652e66697265003132372e302e302e31003132372e302e302e3100006e696768746c7900010d00000000000000b795f54d6453373300000000000000007461736b2e7375626d6974006369003132372e302e302e3100003400000000400100000001000000090000003132372e302e302e310001000000
47	1	-7803087291903952065	26463	2026-12-27 05:41:50.41069+00	\\x77ff1e74023000007201000001000000000000002f000000000000002f0000000000000055cf1853b30beb493f3bb35673ddb59302000000010000002f000000000000000000000000000000000000000000000000000000000000000000000000000000bc08fa6a64533733000000000700010000000000b400000066a576c601010000b4000000050000000000000003000000000000002f000000000000003f3bb35673ddb593020000000000000004000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000300000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000300000000000000000000000000000000000000000000000000000036000000e54de95a0208000036000000090000007363686564756c657200c02709000000000080ee36000000000000000000000000000000004000000080
48	2	-646316437298104036	26829	2026-12-27 05:41:56.957526+00	\\x804899a5013000006e0100000200000000000000300000000000000030000000000000003f3bb35673ddb5931cb959e69fd207f70200000001000000300000000000000000000000000000000000000000000000000000000000000000000000000000004cb01bef65533733000000000600000000000000b4000000af1932bc01010000b40000000500000000000000030000000000000030000000000000001cb959e69fd207f702000000000000000400000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000000000003600000091819f5e0208000036000000090000007363686564756c657200000000000000000080ee360000000000000000000000000000000040
49	2	534017920062706243	27199	2026-12-27 05:41:57.408091+00	\\x4851660f02300000720100000200000000000000310000000000000031000000000000001cb959e69fd207f743d2070d78366907020000000100000031000000000000000000000000000000000000000000000000000000000000000000000000000000d769110c66533733000000000700010000000000b4000000f32d9fae01010000b400000005000000000000000300000000000000310000000000000043d2070d78366907020000000000000004000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000300000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000300000000000000000000000000000000000000000000000000000036000000e54de95a0208000036000000090000007363686564756c657200c02709000000000080ee36000000000000000000000000000000004000000080
\.


--
-- Data for Name: checkpoint; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.checkpoint (seq, batch_floor, event_floor, event_total, sweeping, kept, meta) FROM stdin;
49	-1	2	4614	f	f	\\xf32d9fae01010000b400000005000000000000000300000000000000310000000000000043d2070d7836690702000000000000000400000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000
\.


--
-- Data for Name: dtss_format; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.dtss_format (version) FROM stdin;
1
\.


--
-- Data for Name: event; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.event (seq, total, data) FROM stdin;
3	232	\\xd1a49fc202300000e80000000100000000000000010000000000000003000000000000000000000000000000f96c97fc961ed3640000000003000000010000000000000000000000000000000000000000000000000000000000000000000000000000004777354e635337330000000006000000020000000000000000000000000000000000000000000000000000000000000000000000000000004777354e63533733000000000a000100030000000000000000000000000000000000000000000000000000000000000000000000000000004777354e63533733000000000a00010000000080
4	348	\\x5438b1ba0130000074000000010000000000000004000000000000000400000000000000f96c97fc961ed36433ca4d238d01f012000000000100000004000000000000000000000000000000000000000000000001000000000000006bec04b6a2010000c197f955635337330000000004000100
6	524	\\x0516f15c02300000b000000001000000000000000500000000000000060000000000000033ca4d238d01f01212d885510f10b9a40000000002000000050000000000000000000000000000000000000000000000000000000000000000000000000000003570235c63533733000000000a000100060000000000000000000000000000000000000000000000000000000000000000000000000000003570235c63533733000000000a00010000000080
8	700	\\x50abb37e02300000b000000001000000000000000700000000000000080000000000000012d885510f10b9a407d07ee7d60b7b5c0000000002000000070000000000000000000000000000000000000000000000000000000000000000000000000000006490f26a63533733000000000a000100080000000000000000000000000000000000000000000000000000000000000000000000000000006490f26a63533733000000000a00010000000080
9	820	\\x13a83a92023000007800000001000000000000000900000000000000090000000000000007d07ee7d60b7b5cefd2e3d469a8b9ac000000000100000009000000000000000000000000000000000000000000000000000000000000000000000000000000c51dbb6e63533733000000000a00010000000080
11	1022	\\x50512c2202300000ca00000001000000000000000a000000000000000b00000000000000efd2e3d469a8b9ac468a099e69dfa33b00000000020000000a000000000000000100000000000000000000000000000000000000000000000000000000000000d62b5a796353373300000000010004000b000000000000000100000000000000010000000000000001000000000000006bec04b6a2010000d62b5a796353373301000000010405000100000001000000090000003132372e302e302e31000100000000000000
12	1138	\\x10428522013000007400000001000000000000000c000000000000000c00000000000000468a099e69dfa33b2ae954b9decaa2ac00000000010000000c000000000000000100000000000000010000000000000001000000000000006bec04b6a20100008a5c337b635337330100000001050600
14	1310	\\xb1dfa2d101300000ac00000001000000000000000d000000000000000e000000000000002ae954b9decaa2ac81215bf1538cc68d00000000020000000d000000000000000100000000000000010000000000000001000000000000006bec04b6a201000028231d816353373301000000010607010e00000000000000010000000000000000000000000000000000000000000000000000000000000028231d81635337330000000003070701
15	1452	\\x5d16f4fc023000008e00000001000000000000000f000000000000000f0000000000000081215bf1538cc68d6069070d638b7d8400000000010000000f00000000000000000000000000000000000000000000000000000000000000000000000000000083eaff9763533733000000000a0001000100008001000000090000003132372e302e302e310001000000
16	1594	\\x23b10da9023000008e0000000100000000000000100000000000000010000000000000006069070d638b7d84aca4de3cdc2ecdea00000000010000001000000000000000000000000000000000000000000000000000000000000000000000000000000002660ea663533733000000000a0001000100008001000000090000003132372e302e302e310001000000
17	1736	\\x051a4ff0023000008e000000010000000000000011000000000000001100000000000000aca4de3cdc2ecdea10fb51d5d379ccb1000000000100000011000000000000000000000000000000000000000000000000000000000000000000000000000000c28f4eb563533733000000000a0001000100008001000000090000003132372e302e302e310001000000
20	1998	\\x338dad3e023000000601000001000000000000001200000000000000140000000000000010fb51d5d379ccb13d8f24abcfcd9a3c000000000300000012000000000000000000000000000000000000000000000000000000000000000000000000000000df897fc863533733000000000a00010013000000000000000000000000000000000000000000000000000000000000000000000000000000df897fc863533733000000000a00010014000000000000000000000000000000000000000000000000000000000000000000000000000000df897fc863533733000000000a0001000100008001000000090000003132372e302e302e3100010000000100000001000000
25	2380	\\x2b9e3d08023000007e0100000100000000000000150000000000000019000000000000003d8f24abcfcd9a3cad380a13f76e5396000000000500000015000000000000000200000000000000000000000000000000000000000000000000000000000000a4e3d7d363533733000000000100040016000000000000000300000000000000000000000000000000000000000000000000000000000000a4e3d7d363533733000000000100010017000000000000000000000000000000000000000000000000000000000000000000000000000000a4e3d7d363533733000000000a00010018000000000000000000000000000000000000000000000000000000000000000000000000000000a4e3d7d363533733000000000a00010019000000000000000200000000000000020000000000000001000000000000006bec04b6a2010000a4e3d7d36353373301000000010405000100008001000000090000003132372e302e302e31000100000001000000010000000100000000000000
26	2496	\\xa1471205013000007400000001000000000000001a000000000000001a00000000000000ad380a13f76e5396c1577b8171a9cfae00000000010000001a000000000000000200000000000000020000000000000001000000000000006bec04b6a2010000f756efd9635337330100000001050600
30	2780	\\x76db1c7c013000001c01000001000000000000001b000000000000001e00000000000000c1577b8171a9cfaefdfcc123db80ae2300000000040000001b000000000000000200000000000000020000000000000001000000000000006bec04b6a2010000a416c5df6353373301000000010607011c000000000000000300000000000000000000000000000000000000000000000000000000000000a416c5df6353373300000000010104001d000000000000000200000000000000000000000000000000000000000000000000000000000000a416c5df6353373300000000030707011e000000000000000300000000000000030000000000000001000000000000006bec04b6a2010000a416c5df635337330100000001040500
31	2896	\\xe5765a40013000007400000001000000000000001f000000000000001f00000000000000fdfcc123db80ae23446a326ccd1910f200000000010000001f000000000000000300000000000000030000000000000001000000000000006bec04b6a201000061b7d3e7635337330100000001050600
33	3068	\\xa6d1493b01300000ac000000010000000000000020000000000000002100000000000000446a326ccd1910f21e70f0e0322557a4000000000200000020000000000000000300000000000000030000000000000001000000000000006bec04b6a2010000fc7509ec63533733010000000106070121000000000000000300000000000000000000000000000000000000000000000000000000000000fc7509ec635337330000000003070701
36	3330	\\xa2a9e9ef02300000060100000100000000000000220000000000000024000000000000001e70f0e0322557a4a2abc5b750d3a0ca00000000030000002200000000000000000000000000000000000000000000000000000000000000000000000000000020d4e5fc63533733000000000a0001002300000000000000000000000000000000000000000000000000000000000000000000000000000020d4e5fc63533733000000000a0001002400000000000000000000000000000000000000000000000000000000000000000000000000000020d4e5fc63533733000000000a0001000100008001000000090000003132372e302e302e3100010000000100000001000000
39	3592	\\x17b11ede0230000006010000010000000000000025000000000000002700000000000000a2abc5b750d3a0ca41bf13f7f61f61170000000003000000250000000000000000000000000000000000000000000000000000000000000000000000000000005545e70f64533733000000000a000100260000000000000000000000000000000000000000000000000000000000000000000000000000005545e70f64533733000000000a000100270000000000000000000000000000000000000000000000000000000000000000000000000000005545e70f64533733000000000a0001000100008001000000090000003132372e302e302e3100010000000100000001000000
42	3854	\\x00b8dae90230000006010000010000000000000028000000000000002a0000000000000041bf13f7f61f6117e5eb1e00bda1648c000000000300000028000000000000000000000000000000000000000000000000000000000000000000000000000000e5987e2164533733000000000a00010029000000000000000000000000000000000000000000000000000000000000000000000000000000e5987e2164533733000000000a0001002a000000000000000000000000000000000000000000000000000000000000000000000000000000e5987e2164533733000000000a0001000100008001000000090000003132372e302e302e3100010000000100000001000000
45	4116	\\x6427ebeb023000000601000001000000000000002b000000000000002d00000000000000e5eb1e00bda1648c5b9d698f42b8ae4e00000000030000002b000000000000000000000000000000000000000000000000000000000000000000000000000000b397ae3264533733000000000a0001002c000000000000000000000000000000000000000000000000000000000000000000000000000000b397ae3264533733000000000a0001002d000000000000000000000000000000000000000000000000000000000000000000000000000000b397ae3264533733000000000a0001000100008001000000090000003132372e302e302e3100010000000100000001000000
46	4258	\\x533e0b78023000008e00000001000000000000002e000000000000002e000000000000005b9d698f42b8ae4e55cf1853b30beb4900000000010000002e000000000000000400000000000000000000000000000000000000000000000000000000000000b795f54d6453373300000000010004000100000001000000090000003132372e302e302e310001000000
47	4378	\\x2882ed2b023000007800000001000000000000002f000000000000002f0000000000000055cf1853b30beb493f3bb35673ddb59300000000010000002f000000000000000000000000000000000000000000000000000000000000000000000000000000bc08fa6a64533733000000000700010000000080
48	4494	\\xaf00529801300000740000000200000000000000300000000000000030000000000000003f3bb35673ddb5931cb959e69fd207f70000000001000000300000000000000000000000000000000000000000000000000000000000000000000000000000004cb01bef655337330000000006000000
49	4614	\\x3fd3d54302300000780000000200000000000000310000000000000031000000000000001cb959e69fd207f743d2070d78366907000000000100000031000000000000000000000000000000000000000000000000000000000000000000000000000000d769110c66533733000000000700010000000080
\.


--
-- Data for Name: head; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.head (epoch, writable, importing, identity, lineage, event_bytes, seen_seq, fork_seq, fork_fence, fork_epoch, lost) FROM stdin;
2	f	f	\\x2af4b52ff70d4f4d8258b16299a56251	7723854847408598218/00000001/16390	268435456	0	0	0	0	0
\.


--
-- Data for Name: history; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.history (id, fence, input, finished_ns, size, state, retried, queue, name, labels, record, spec, attempt) FROM stdin;
1	1	\N	3690510106486448936	447	7	f	default	done	\N	\\xcf6152f9010202004f000000010000000000000000000000000000000701010000000000000100d62b5a79635337338a5c337b6353373328231d816353373300000000000000000000000000000000	\\x95b5ae1601030000e600000001000000000000004625480f02100000d200000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d007000001000000000000000000000000000000000300000000000000000000000000000004000000646f6e65000700000064656661756c740004000000646f6e6500010000002f0002000000736800020000002d6300260000006563686f206f75747075743b206563686f20726573756c74203e24445453535f524553554c540000020000959b3b49a28e1b00	\\xe58199cf010400007800000001000000000000000100000004010000000000000001000000000000006bec04b6a2010000d62b5a79635337338a5c337b6353373328231d8163533733060000006167656e743100010000000000000000000000001200000075736167653d31313534384b69422c306d7300
2	2	\N	3690510108074514084	643	7	f	default	extract	{5828084551243153465,-2983815906279813650,3379382026017958253}	\\x34edbb99010202004f000000020000000000000000000000000000000701010000000000000100a4e3d7d363533733f756efd963533733a416c5df6353373300000000000000000000000000000000	\\x0143bb4101030000b50100000200000000000000d5d03eaa02100000a101000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d00700000100000000000000000300000002000000030000000000000000000000000000000700000065787472616374000700000064656661756c7400ffffffff010000002f000500000067726f757000090000006e696768746c79403200080000007363686564756c6500070000006e696768746c790004000000736c6f740018000000323038362d31322d31325430353a34313a34372e3837345a0009000000445453535f534c4f540018000000323038362d31322d31325430353a34313a34372e3837345a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31325430363a34313a34372e3837342b30313a303000070000002f62696e2f736800020000002d6300150000006563686f203432203e24445453535f524553554c54000e020000100000002f746d702f746d7072376c71696934650033f7d791f4361700adffc92049371b0030dd15351be11300	\\x002afe04010400007800000002000000000000000100000004020000000000000001000000000000006bec04b6a2010000a4e3d7d363533733f756efd963533733a416c5df63533733060000006167656e743100010000000000000000000000001200000075736167653d31313534384b69422c316d7300
3	3	\N	3690510108280321532	648	7	f	default	load	{5828084551243153465,-2983815906279813650,3379382026017958253,-5619760855921627293}	\\xc5303cac010202004f000000030000000000000000000000000000000701010000000000000100a4e3d7d36353373361b7d3e763533733fc7509ec6353373300000000000000000000000000000000	\\xf85d91d601030000be0100000300000000000000ddc5b32e02100000aa01000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000200000003000000010000000000000000000000040000006c6f6164000700000064656661756c7400ffffffff010000002f000500000067726f757000090000006e696768746c79403200080000007363686564756c6500070000006e696768746c790004000000736c6f740018000000323038362d31322d31325430353a34313a34372e3837345a0009000000445453535f534c4f540018000000323038362d31322d31325430353a34313a34372e3837345a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31325430363a34313a34372e3837342b30313a303000070000002f62696e2f736800020000002d6300190000006361742024445453535f524553554c54532f657874726163740002000000000000000e020000100000002f746d702f746d7072376c71696934650033f7d791f4361700adffc92049371b0030dd15351be11300	\\x6419441f010400007800000003000000000000000100000004030000000000000001000000000000006bec04b6a2010000a416c5df6353373361b7d3e763533733fc7509ec63533733060000006167656e743100010000000000000000000000001200000075736167653d31313534384b69422c326d7300
\.


--
-- Data for Name: label; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.label (hash, id) FROM stdin;
5828084551243153465	2
-2983815906279813650	2
3379382026017958253	2
5828084551243153465	3
-2983815906279813650	3
3379382026017958253	3
-5619760855921627293	3
\.


--
-- Data for Name: lease; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.lease (epoch, holder, term, expires, awaited) FROM stdin;
2	\N	00:00:05	-infinity	\N
\.


--
-- Data for Name: member; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.member (holder, url, epoch, seq, lag_ms, release, state, seen) FROM stdin;
\.


--
-- Data for Name: named; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.named (kind, name, record) FROM stdin;
9	\\x6d656d62657273	\\xd40ef235020900003e000000070000006d656d62657273001e00000080ee360000000000687474703a2f2f3132372e332e312e313a313833303000000040
6	\\x6167656e7431	\\x63c50bd201060000cc000000060000006167656e74310001000000000000006bec04b6a201000001010000020007000200ffffffff06000000647473733a320006000000647473733a33000e000000647473733a6f6e3a6167656e7431000a000000647473733a6f6e3a766d000c000000647473733a736563726574730013000000647473733a74616b65733a636f6d6d616e6473000e000000647473733a757365723a726f6f7400d007000000000000030000006370750000906be205000000060000006d656d6f727900
7	\\x647473732d64316665656263323735323464626337663666666332646530363132666133662f31	\\xf766acdb020700009300000027000000647473732d64316665656263323735323464626337663666666332646530363132666133662f310025000000647473732d643166656562633237353234646263376636666663326465303631326661336600ed1bf602d6694b860a00000000000000d62b5a796353373301000000010000000000000000000000010000000000000040
5	\\x64656661756c7400646f6e65	\\x0d1a117501050000350000000c00000064656661756c7400646f6e650001000000000000003e0cea905e54842e28231d8163533733
9	\\x73686172652f712f6d61696c	\\x7dca996102090000580000000c00000073686172652f712f6d61696c0033000000d8a7091d0216000033000000000000000002000000640000000100000060ea000000000000020000000300000001000000004002000040
9	\\x73686172652f6b2f6462	\\x442b611202090000560000000a00000073686172652f6b2f64620033000000da4b98e0021600003300000000000000000100000000000000000000000000000000000000000000000000000000010000004002000040
7	\\x647473732d37333638656435646564626533613838333166353031636537346664393134642f31	\\x9a119654020700009300000027000000647473732d37333638656435646564626533613838333166353031636537346664393134642f310025000000647473732d373336386564356465646265336138383331663530316365373466643931346400c76ec674dc1c5a591400000000000000df897fc86353373301000000000000000000000000000000010000000000000040
9	\\x7a6f6e652f4575726f70652f4265726c696e	\\xc4a133f70209000025090000120000007a6f6e652f4575726f70652f4265726c696e00fa080000545a6966320000000000000000000000000000000000000900000009000000000000008f0000000900000012800000009b0c17609bd5daf09cd9ae909da4b5909eb990909f849790c8097190cce74b10cda91790cea24310cf923410d0822510d1721610d1b69600d258be80d2a14f10d3631b90d44b2390d539d120d567e790d5a87300d629b410d72c1a10d8099610d902c190d9e97810134d44101433fa901523eb901613dc901703cd9017f3be9018e3af9019d3a0901ac391901bbcbd101cacae101d9c9f101e8c90101f7c8110206c7210215c6310224c5410233c4510242c3610251c2710260c18102705439027f5349028e5259029d516902ac507902bb4f8902ca4e9902d94da902e84cb902f74bc903064ad90315dd9103272b410333dbb1034529610351d9d103632781036fd7f10381b949038dd611039fb76903abd43103bdb58903ca65f903dbb3a903e8641903f9b1c9040662390418439104246059043641b104425e7904543fd104605c9904723df1047eee6104903c11049cec8104ae3a3104baeaa104cccbf904d8e8c104eaca1904f6e6e10508c839051578a90526c659053376c90544c479055174e90562c299056f730905815461058d7129059f528105ab6f4905bd50a105ca011105db4ec105e7ff3105f94ce10605fd510617dea90623fb710635dcc90641f9910653dae906608b590671d909067e8979068fd729069c879906add54906ba85b906cc671106d883d906ea653106f681f907086351071513c107266171073311e107445f91075110010762f159076f0e210780ef79078d0c41079eed9907ab0a6107bcebb907c99c2907dae9d907e79a4907f8e7f90020102030403040304030403040305010403040306010403040304070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070800000c88000000001c20010400000e10000900001c20010400000e10000900002a30010d00002a30010d00001c20010400000e1000094c4d540043455354004345540043454d5400000000010100010101000000000000000101545a6966320000000000000000000000000000000000000900000009000000000000008f0000000900000012ffffffff6fa261f8ffffffff9b0c1760ffffffff9bd5daf0ffffffff9cd9ae90ffffffff9da4b590ffffffff9eb99090ffffffff9f849790ffffffffc8097190ffffffffcce74b10ffffffffcda91790ffffffffcea24310ffffffffcf923410ffffffffd0822510ffffffffd1721610ffffffffd1b69600ffffffffd258be80ffffffffd2a14f10ffffffffd3631b90ffffffffd44b2390ffffffffd539d120ffffffffd567e790ffffffffd5a87300ffffffffd629b410ffffffffd72c1a10ffffffffd8099610ffffffffd902c190ffffffffd9e9781000000000134d4410000000001433fa90000000001523eb90000000001613dc90000000001703cd900000000017f3be900000000018e3af900000000019d3a090000000001ac39190000000001bbcbd10000000001cacae10000000001d9c9f10000000001e8c9010000000001f7c811000000000206c721000000000215c631000000000224c541000000000233c451000000000242c361000000000251c271000000000260c181000000000270543900000000027f534900000000028e525900000000029d51690000000002ac50790000000002bb4f890000000002ca4e990000000002d94da90000000002e84cb90000000002f74bc90000000003064ad9000000000315dd910000000003272b41000000000333dbb10000000003452961000000000351d9d1000000000363278100000000036fd7f1000000000381b94900000000038dd61100000000039fb7690000000003abd4310000000003bdb5890000000003ca65f90000000003dbb3a90000000003e864190000000003f9b1c900000000040662390000000004184391000000000424605900000000043641b10000000004425e790000000004543fd10000000004605c990000000004723df100000000047eee610000000004903c1100000000049cec810000000004ae3a310000000004baeaa10000000004cccbf90000000004d8e8c10000000004eaca190000000004f6e6e1000000000508c83900000000051578a9000000000526c65900000000053376c9000000000544c47900000000055174e9000000000562c29900000000056f7309000000000581546100000000058d712900000000059f52810000000005ab6f490000000005bd50a10000000005ca01110000000005db4ec10000000005e7ff310000000005f94ce1000000000605fd51000000000617dea9000000000623fb71000000000635dcc9000000000641f991000000000653dae90000000006608b59000000000671d90900000000067e897900000000068fd72900000000069c87990000000006add5490000000006ba85b90000000006cc67110000000006d883d90000000006ea65310000000006f681f9000000000708635100000000071513c1000000000726617100000000073311e10000000007445f910000000007511001000000000762f15900000000076f0e21000000000780ef7900000000078d0c4100000000079eed990000000007ab0a610000000007bcebb90000000007c99c290000000007dae9d90000000007e79a490000000007f8e7f90020102030403040304030403040305010403040306010403040304070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070800000c88000000001c20010400000e10000900001c20010400000e10000900002a30010d00002a30010d00001c20010400000e1000094c4d540043455354004345540043454d54000000000101000101010000000000000001010a4345542d31434553542c4d332e352e302c4d31302e352e302f330a00000040
9	\\x7363686564756c652f6e696768746c79	\\xed6d95970209000074020000100000007363686564756c652f6e696768746c79004b02000086f1ca48021100004b020000070000006e696768746c790006000000406461696c7900ffffffff0d0000004575726f70652f4265726c696e00ffffffff00000000000000000000000000000000000000000000000000a656cfcfee380000000000000000db010000cd4a9cce02100000e900000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d00700000100000000000000000000000000000000030000000000000000000000000000000700000065787472616374000700000064656661756c7400ffffffff010000002f00070000002f62696e2f736800020000002d6300150000006563686f203432203e24445453535f524553554c54000e020000100000002f746d702f746d7072376c71696934650033f7d791f4361700adffc92049371b0030dd15351be113005432153402100000f200000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000000000003000000010000000000000000000000040000006c6f6164000700000064656661756c7400ffffffff010000002f00070000002f62696e2f736800020000002d6300190000006361742024445453535f524553554c54532f657874726163740000000000000000400e020000100000002f746d702f746d7072376c71696934650033f7d791f4361700adffc92049371b0030dd15351be11300020000400200000000000040
7	\\x647473732d65623335366432366330303063376633623764313131333037353765633734302f31	\\x9fcf0845020700009300000027000000647473732d65623335366432366330303063376633623764313131333037353765633734302f310025000000647473732d656233353664323663303030633766336237643131313330373537656337343000fb28ac45f97fb5c31800000000000000a4e3d7d36353373301000000000000000000000000000000010000000000000040
9	\\x736c6f74732f6e696768746c79	\\x9a09c201020900009a0000000d000000736c6f74732f6e696768746c790074000000c5ac0fe10212000074000000df897fc863533733df897fc8635337330000807cd1d363533733020000000000000000000000000000000100000000000000000000000000000000000000000000001200000000000000000000000000000001020000000000000002000040df897fc8635337330000000040
9	\\x67726f75702f6e696768746c794032	\\x46250b0602090000710000000f00000067726f75702f6e696768746c7940320049000000ee86fef502140000490000000120000000000000000200000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000004000000040
9	\\x746f6b656e2f6369	\\xb97d2d2d02090000a200000008000000746f6b656e2f63690081000000b505ed950215080081000000020000006369000301000000040000006d61696c000000000076d1f4cb37d84e7e4e6a53ef2c181492996fad2f34146bf72a0d9cd8562219e85545e70f645337330000000000000000463ca813bd5cbdf7d46a2f622c3db870198fa44ca5d56dee21e54e43fd47c4299587f60f645337330000004000000040
9	\\x746f6b656e2f676f6e65	\\x0186dffa02090000750000000a000000746f6b656e2f676f6e650052000000906a9160021502005200000004000000676f6e65000200000000000000000000000000000000000000000000000000000000000000000000000000000000e5987e216453373300000000000000000000004000000040
9	\\x746f6b656e73	\\x48aa5846020900004f00000006000000746f6b656e7300300000007488d43b558914ec862a2ec40d68065300b6e76440e4fb7da3a64ac4c952a2edb397ae32645337332a0000000000000001000040
9	\\x63656c6c73	\\xcc9cc32402090000840100000500000063656c6c730066010000089b675802170000660100002c9788e05be1468e000000001dc9effe67645583ed0dea258e8adea676c904460000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000008000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a3138333030002af4b52ff70d4f4d8258b16299a562510116000000687474703a2f2f3132372e332e312e323a313833303000bb7db23615ff14c204fa12d636e3d2b5010000000400000077657374000300000000000000010000000100000000cd8e502479845abf000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff0000004004000040
9	\\x61756469742f342f303030303030303030303031	\\xf70fd54802090000690300001400000061756469742f342f303030303030303030303031003c03000001000000000000000000000000000000000401000000000000003570235c63533733000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a3138333030000402000000000000006490f26a63533733000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c20310004040000000000000083eaff9763533733000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c0004050000000000000002660ea663533733000000000000000071756575652e7061757365003132372e302e302e31003132372e302e302e3100006d61696c00040600000000000000c28f4eb56353373300000000000000006c696d69742e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920312c20736861726564207472756500646200040700000000000000df897fc86353373300000000000000007363686564756c652e637265617465003132372e302e302e31003132372e302e302e3100006e696768746c790004090000000000000020d4e5fc635337330000000000000000746f6b656e2e637265617465003132372e302e302e31003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900040a000000000000005545e70f645337330000000000000000746f6b656e2e726f7461746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900040b00000000000000e5987e21645337330000000000000000746f6b656e2e63726561746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65206f70657261746f7200676f6e6500040c00000000000000b397ae32645337330000000000000000746f6b656e2e7265766f6b6500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65206f70657261746f7200676f6e650000000040
7	\\x647473732d64613039653835313564326239303766633630356335313864356363386161312f310a35353330323236363231666534333062	\\xbe69644b02070000b500000038000000647473732d64613039653835313564326239303766633630356335313864356363386161312f310a353533303232363632316665343330620036000000647473732d64613039653835313564326239303766633630356335313864356363386161310a353533303232363632316665343330620029521a25fd3f01912e00000000000000b795f54d6453373301000000040000000000000000000000010000000000000040
9	\\x61756469742f312f303030303030303030303031	\\x8abdcc6102090000f30000001400000061756469742f312f30303030303030303030303100c60000000100000000000000000000000000000000010300000000000000d62b5a796353373300000000000000007461736b2e7375626d6974003132372e302e302e31003132372e302e302e3100003100010800000000000000a4e3d7d36353373300000000000000007363686564756c652e66697265003132372e302e302e31003132372e302e302e3100006e696768746c7900010d00000000000000b795f54d6453373300000000000000007461736b2e7375626d6974006369003132372e302e302e310000340000000040
8	\\x7363686564756c6572	\\xe54de95a0208000036000000090000007363686564756c657200c02709000000000080ee360000000000000000000000000000000040
\.


--
-- Data for Name: outbox; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.outbox (id, ref, xid, submitter, queue, task, payload, submitted_at, processed_at, task_id, error) FROM stdin;
1	4a599775-5165-4f42-8a53-3c0ed1bfe38b	800	dtss	sql	{"argv": ["true"], "name": "sql", "queue": "sql"}	\N	2026-12-27 05:41:59.513253+00	\N	\N	\N
\.


--
-- Data for Name: output; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.output (fence, start, stream, data) FROM stdin;
1	0	1	\\x6f75747075740a
1	0	7	\\x01070000726573756c740a
2	0	7	\\x0103000034320a
3	0	1	\\x34320a
\.


--
-- Data for Name: removed; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.removed (fence) FROM stdin;
\.


--
-- Data for Name: setting; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.setting (name, value) FROM stdin;
lease_ms	600000
suspicious_ms	600000
offline_ms	1200000
keep	forever
\.


--
-- Data for Name: submit_queues; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.submit_queues (role, queue) FROM stdin;
\.


--
-- Data for Name: tally; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.tally (queue, state, count, size) FROM stdin;
default	7	3	1738
\.


--
-- Data for Name: task; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.task (id, fence, input, queue, name, labels, record, spec, attempt) FROM stdin;
4	\N	\N	mail	mail	\N	\\x6006c0fe010200004f000000040000000000000000000000000000000400000000000000000000b795f54d645337330000000000000000000000000000000000000000000000000000000000000000	\\x5a707e1d010300000001000004000000000000004a2cb18a02100000ec00000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000000000002000000000000000000000000000000040000006d61696c00040000006d61696c0005000000666972737400ffffffff040000006563686f00060000006d61696c6564000e02402001000000100000002f746d702f746d7072376c71696934650033f7d791f4361700adffc92049371b0048362659dce113000200000063690001000000050000000000000002000000646200	\N
\.


--
-- Name: outbox_id_seq; Type: SEQUENCE SET; Schema: dtss; Owner: -
--

SELECT pg_catalog.setval('dtss.outbox_id_seq', 1, true);


--
-- Name: outbox_min_epoch; Type: SEQUENCE SET; Schema: dtss; Owner: -
--

SELECT pg_catalog.setval('dtss.outbox_min_epoch', 0, false);


--
-- Name: attempt attempt_pkey; Type: CONSTRAINT; Schema: dtss; Owner: -
--

ALTER TABLE ONLY dtss.attempt
    ADD CONSTRAINT attempt_pkey PRIMARY KEY (id, n);


--
-- Name: batch batch_pkey; Type: CONSTRAINT; Schema: dtss; Owner: -
--

ALTER TABLE ONLY dtss.batch
    ADD CONSTRAINT batch_pkey PRIMARY KEY (seq);


--
-- Name: event event_pkey; Type: CONSTRAINT; Schema: dtss; Owner: -
--

ALTER TABLE ONLY dtss.event
    ADD CONSTRAINT event_pkey PRIMARY KEY (seq);


--
-- Name: history history_pkey; Type: CONSTRAINT; Schema: dtss; Owner: -
--

ALTER TABLE ONLY dtss.history
    ADD CONSTRAINT history_pkey PRIMARY KEY (id);


--
-- Name: label label_pkey; Type: CONSTRAINT; Schema: dtss; Owner: -
--

ALTER TABLE ONLY dtss.label
    ADD CONSTRAINT label_pkey PRIMARY KEY (hash, id);


--
-- Name: member member_pkey; Type: CONSTRAINT; Schema: dtss; Owner: -
--

ALTER TABLE ONLY dtss.member
    ADD CONSTRAINT member_pkey PRIMARY KEY (holder);


--
-- Name: named named_pkey; Type: CONSTRAINT; Schema: dtss; Owner: -
--

ALTER TABLE ONLY dtss.named
    ADD CONSTRAINT named_pkey PRIMARY KEY (kind, name);


--
-- Name: outbox outbox_pkey; Type: CONSTRAINT; Schema: dtss; Owner: -
--

ALTER TABLE ONLY dtss.outbox
    ADD CONSTRAINT outbox_pkey PRIMARY KEY (id);


--
-- Name: outbox outbox_ref_key; Type: CONSTRAINT; Schema: dtss; Owner: -
--

ALTER TABLE ONLY dtss.outbox
    ADD CONSTRAINT outbox_ref_key UNIQUE (ref);


--
-- Name: output output_pkey; Type: CONSTRAINT; Schema: dtss; Owner: -
--

ALTER TABLE ONLY dtss.output
    ADD CONSTRAINT output_pkey PRIMARY KEY (fence, stream, start);


--
-- Name: removed removed_pkey; Type: CONSTRAINT; Schema: dtss; Owner: -
--

ALTER TABLE ONLY dtss.removed
    ADD CONSTRAINT removed_pkey PRIMARY KEY (fence);


--
-- Name: setting setting_pkey; Type: CONSTRAINT; Schema: dtss; Owner: -
--

ALTER TABLE ONLY dtss.setting
    ADD CONSTRAINT setting_pkey PRIMARY KEY (name);


--
-- Name: submit_queues submit_queues_pkey; Type: CONSTRAINT; Schema: dtss; Owner: -
--

ALTER TABLE ONLY dtss.submit_queues
    ADD CONSTRAINT submit_queues_pkey PRIMARY KEY (role, queue);


--
-- Name: tally tally_pkey; Type: CONSTRAINT; Schema: dtss; Owner: -
--

ALTER TABLE ONLY dtss.tally
    ADD CONSTRAINT tally_pkey PRIMARY KEY (queue, state);


--
-- Name: task task_pkey; Type: CONSTRAINT; Schema: dtss; Owner: -
--

ALTER TABLE ONLY dtss.task
    ADD CONSTRAINT task_pkey PRIMARY KEY (id);


--
-- Name: history_finished; Type: INDEX; Schema: dtss; Owner: -
--

CREATE INDEX history_finished ON dtss.history USING btree (finished_ns, id);


--
-- Name: history_name; Type: INDEX; Schema: dtss; Owner: -
--

CREATE INDEX history_name ON dtss.history USING btree (name, id) WHERE (name <> ''::text);


--
-- Name: history_queue; Type: INDEX; Schema: dtss; Owner: -
--

CREATE INDEX history_queue ON dtss.history USING btree (queue, id) WHERE (queue <> 'default'::text);


--
-- Name: history_state; Type: INDEX; Schema: dtss; Owner: -
--

CREATE INDEX history_state ON dtss.history USING btree (state, id) WHERE (state <> 7);


--
-- Name: history_unsuccessful; Type: INDEX; Schema: dtss; Owner: -
--

CREATE INDEX history_unsuccessful ON dtss.history USING btree (id) WHERE (state <> 7);


--
-- Name: history_unsuccessful_finished; Type: INDEX; Schema: dtss; Owner: -
--

CREATE INDEX history_unsuccessful_finished ON dtss.history USING btree (finished_ns, id) WHERE (state <> 7);


--
-- Name: outbox_processed; Type: INDEX; Schema: dtss; Owner: -
--

CREATE INDEX outbox_processed ON dtss.outbox USING btree (processed_at) WHERE (processed_at IS NOT NULL);


--
-- Name: outbox_waiting; Type: INDEX; Schema: dtss; Owner: -
--

CREATE INDEX outbox_waiting ON dtss.outbox USING btree (xid, id) WHERE (processed_at IS NULL);


--
-- Name: FUNCTION allow_submit(role regrole, queue text); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.allow_submit(role regrole, queue text) FROM PUBLIC;


--
-- Name: FUNCTION outbox_check_object(prefix text, object jsonb, types jsonb); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.outbox_check_object(prefix text, object jsonb, types jsonb) FROM PUBLIC;


--
-- Name: FUNCTION outbox_check_rights(caller text, queues text[], task jsonb); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.outbox_check_rights(caller text, queues text[], task jsonb) FROM PUBLIC;


--
-- Name: FUNCTION outbox_check_shape(task jsonb, payload bytea); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.outbox_check_shape(task jsonb, payload bytea) FROM PUBLIC;


--
-- Name: FUNCTION outbox_check_values(task jsonb); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.outbox_check_values(task jsonb) FROM PUBLIC;


--
-- Name: FUNCTION outbox_fence(leader bigint); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.outbox_fence(leader bigint) FROM PUBLIC;


--
-- Name: FUNCTION outbox_mark(receipt bytea); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.outbox_mark(receipt bytea) FROM PUBLIC;


--
-- Name: FUNCTION outbox_prune(leader bigint); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.outbox_prune(leader bigint) FROM PUBLIC;


--
-- Name: FUNCTION outbox_read(leader bigint, from_xid xid8, from_id bigint, full_queues bytea[]); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.outbox_read(leader bigint, from_xid xid8, from_id bigint, full_queues bytea[]) FROM PUBLIC;


--
-- Name: FUNCTION outbox_reject(leader bigint, rejections jsonb); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.outbox_reject(leader bigint, rejections jsonb) FROM PUBLIC;


--
-- Name: FUNCTION outbox_task_is_in(queues text[], wanted bigint); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.outbox_task_is_in(queues text[], wanted bigint) FROM PUBLIC;


--
-- Name: FUNCTION store_identity(); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.store_identity() FROM PUBLIC;


--
-- Name: FUNCTION submit(task jsonb, payload bytea); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.submit(task jsonb, payload bytea) FROM PUBLIC;


--
-- PostgreSQL database dump complete
--


