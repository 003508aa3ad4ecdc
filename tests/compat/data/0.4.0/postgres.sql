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
    AS $$ DECLARE
  server text;
BEGIN
  BEGIN
    server := (pg_control_system()).system_identifier || '/' || left(pg_walfile_name(pg_current_wal_lsn()), 8);
  EXCEPTION WHEN syntax_error_or_access_rule_violation OR feature_not_supported
      OR object_not_in_prerequisite_state OR internal_error THEN
    IF pg_is_in_recovery() THEN RAISE; END IF;
    server := 'started ' || extract(epoch FROM pg_postmaster_start_time());
  END;
  RETURN server || '/' || '"dtss".head'::regclass::oid;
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

ALTER TABLE ONLY dtss.head REPLICA IDENTITY FULL;


--
-- Name: lock_head(); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.lock_head() RETURNS dtss.head
    LANGUAGE plpgsql
    AS $$ DECLARE
  h "dtss".head;
BEGIN
  IF current_setting('synchronous_commit') = 'off' THEN SET LOCAL synchronous_commit = on; END IF;
  SET LOCAL client_min_messages = warning;
  SELECT * INTO STRICT h FROM head FOR UPDATE;
  h.writable := h.writable AND h.lineage = lineage();
  RETURN h;
END $$;


--
-- Name: outbox_awaits(jsonb); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.outbox_awaits(refs jsonb) RETURNS boolean
    LANGUAGE plpgsql STABLE
    AS $$
BEGIN
  RETURN EXISTS (SELECT FROM jsonb_array_elements_text(refs) AS wanted
    WHERE (SELECT processed_at IS NULL FROM "dtss".outbox WHERE ref = wanted::uuid));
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
-- Name: outbox_check_refs(name, text[], jsonb); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.outbox_check_refs(caller name, queues text[], refs jsonb) RETURNS xid8
    LANGUAGE plpgsql
    AS $$
DECLARE
  wanted text;
  its_xid xid8;
  place xid8;
BEGIN
  IF jsonb_typeof(refs) <> 'array' OR jsonb_array_length(refs) > 10000 THEN
    RAISE invalid_parameter_value USING MESSAGE = 'after_refs: expected an array of at most 10000 refs';
  END IF;
  FOR wanted IN SELECT jsonb_array_elements_text(refs) LOOP
    SELECT xid INTO its_xid FROM "dtss".outbox WHERE ref = wanted::uuid AND (queues IS NULL
      OR (pg_has_role(caller, submitter, 'USAGE') AND queues && ARRAY[queue, '*']));
    IF NOT FOUND THEN
      RAISE invalid_parameter_value USING
        MESSAGE = format('after_refs: %s is not a submission of role %I', wanted, caller);
    END IF;
    place := greatest(place, its_xid);
  END LOOP;
  RETURN place;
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
  IF NOT task ?| '{user,tags,labels,after_group,after,after_run}' THEN
    RETURN;
  END IF;
  SELECT 'set ' || field INTO problem FROM unnest('{user,after_run}'::text[]) AS field WHERE task ? field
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
  bytes bigint := length(convert_to(task::text, 'UTF8'));
BEGIN
  IF jsonb_typeof(task) IS DISTINCT FROM 'object' THEN
    RAISE invalid_parameter_value USING MESSAGE = 'task: expected a JSON object';
  END IF;
  IF bytes + coalesce(length(payload), 0) > 262144 THEN
    problem := CASE WHEN bytes > 262144 THEN 'task: expected at most 262144 bytes'
      WHEN length(payload) > 1048576 THEN 'payload: expected at most 1048576 bytes'
      WHEN task ? 'array' THEN 'task: expected at most 262144 bytes with the payload, for an array'
      WHEN EXISTS (SELECT FROM "dtss".member WHERE release < 4 AND seen >= now() - interval '10 min')
        AND NOT EXISTS (SELECT FROM "dtss".named WHERE kind = 9 AND name = 'release/4')
      THEN 'task: expected at most 262144 bytes with the payload, until every scheduler runs release 0.4' END;
    IF problem IS NOT NULL THEN
      RAISE program_limit_exceeded USING MESSAGE = problem;
    END IF;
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
    "debounce_max_ms": "number", "fair_key": "string", "unique": "boolean",
    "prefer_tags": "array", "avoid_tags": "array", "run_if": "string",
    "run_unless": "string", "allow_failure": "boolean", "check_every_ms": "number",
    "give_up_ms": "number", "after_run": "string", "after_run_same_time": "boolean",
    "after_run_offset_ms": "number", "artifacts": "array",
    "image": "string", "pull": "string", "network": "string", "volumes": "array"}');
  IF task ->> 'unique' = 'true' AND NOT task ? 'key' THEN
    RAISE invalid_parameter_value USING MESSAGE = 'unique: expected a task with a key';
  END IF;
  IF task ? 'retry' THEN
    PERFORM "dtss".outbox_check_object('retry.', task -> 'retry', '{
      "attempts_max": "number", "lost_max": "number", "backoff_ms_min": "number",
      "backoff_ms_max": "number", "multiplier": "number", "jitter": "boolean",
      "rules": "array"}');
  END IF;
  IF NOT task ? 'image' AND (task -> 'argv' = '[]' OR (NOT task ?| '{argv,after_run}' AND payload IS NULL)) THEN
    RAISE invalid_parameter_value USING MESSAGE = 'argv: expected an array of at least one string';
  END IF;
  SELECT field || ': expected only ' || type || 's' INTO problem
    FROM (VALUES ('argv', '[*]', 'string'), ('tags', '[*]', 'string'), ('notify_on', '[*]', 'string'),
      ('after_when', '[*]', 'string'), ('env', '.*', 'string'), ('labels', '.*', 'string'),
      ('resources', '.*', 'number'), ('secrets', '[*]', 'string'), ('volumes', '[*]', 'string'),
      ('headers', '.*', 'string'), ('concurrency', '.*', 'number'), ('rate', '.*', 'string'),
      ('prefer_tags', '[*]', 'string'), ('avoid_tags', '[*]', 'string'), ('artifacts', '[*]', 'string')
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
      ('debounce_ms', 1, 31536000000), ('debounce_max_ms', 1, 31536000000), ('give_up_ms', 1, 31536000000),
      ('check_every_ms', 1, 31536000000), ('after_run_offset_ms', -31536000000, 31536000000)
    ) AS fields (field, low, high), CAST(task #>> string_to_array(field, '.') AS numeric) AS number
    WHERE number NOT BETWEEN low AND high OR number <> trunc(number)
  UNION ALL
  SELECT field || ': expected at most 255 bytes'
    FROM unnest('{name,key,queue,debounce,fair_key,after_run}'::text[]) AS field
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
  SELECT 'artifacts: expected at most 64 relative patterns of 1 to 1024 bytes, without ".."'
    FROM jsonb_array_elements_text(task -> 'artifacts') WITH ORDINALITY AS artifact (pattern, n)
    WHERE n > 64 OR octet_length(pattern) NOT BETWEEN 1 AND 1024 OR pattern ~ '^/|(^|/)[.][.](/|$)'
  UNION ALL
  SELECT 'cwd: expected none for a task with artifacts' WHERE task -> 'artifacts' <> '[]' AND task ->> 'cwd' <> ''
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
-- Name: outbox_link(jsonb, bytea); Type: FUNCTION; Schema: dtss; Owner: -
--

CREATE FUNCTION dtss.outbox_link(INOUT task jsonb, INOUT payload bytea) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $_$
DECLARE
  ids bigint[] := ARRAY(SELECT (SELECT task_id FROM "dtss".outbox WHERE ref = wanted::uuid)
    FROM jsonb_array_elements_text(task -> 'after_refs') AS wanted);
BEGIN
  IF array_position(ids, NULL) IS NOT NULL THEN
    RETURN;
  END IF;
  task := (task - 'after_refs') || jsonb_build_object('after', coalesce(task -> 'after', '[]') || to_jsonb(ids));
  IF task -> 'tags' ? 'dtss:inputs' AND length(payload) > 0 THEN
    SELECT decode(string_agg(CASE WHEN n = 1 THEN part ELSE coalesce(
        '{"$job":' || ids[substring(part FROM '^([0-9]{1,5})[}]')::int] || substr(part, strpos(part, '}')),
        '{"$row":' || part) END, ''), 'escape') INTO payload
      FROM unnest(string_to_array(encode(payload, 'escape'), '{"$row":')) WITH ORDINALITY AS parts (part, n);
  END IF;
END $_$;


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
  given jsonb;
  bytes bigint := 0;
BEGIN
  PERFORM "dtss".outbox_fence(leader);
  FOR row_id, row_xid, given, row_payload IN
    SELECT id, xid, task, payload FROM "dtss".outbox
    WHERE processed_at IS NULL AND (xid, id) >= (from_xid, from_id)
      AND convert_to(queue, 'UTF8') <> ALL (full_queues)
      AND CASE WHEN task ? 'after_refs' THEN NOT "dtss".outbox_awaits(task -> 'after_refs') ELSE true END
    ORDER BY xid, id LIMIT 1000
  LOOP
    IF row_xid < horizon THEN
      horizon := row_xid;
      horizon_id := row_id;
    END IF;
    IF given ? 'after_refs' THEN
      SELECT * INTO given, row_payload FROM "dtss".outbox_link(given, row_payload);
    END IF;
    row_task := convert_to(given::text, 'UTF8');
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
  kept bigint := (SELECT total FROM batch WHERE seq = c.seq) - 268435456;
  slice bigint := (SELECT total FROM batch WHERE seq > c.batch_floor ORDER BY seq LIMIT 1) + 4194304;
  age interval := '10 min';
  events bigint := c.event_total - (SELECT event_bytes FROM head);
  batches bigint;
  more boolean;
BEGIN
  SELECT seq - 1, NOT stays INTO batches, more FROM (
      SELECT seq, total, seq >= c.seq OR written BETWEEN now() - age AND now() + age stays FROM batch) b
    WHERE seq > c.batch_floor AND total > kept AND (stays OR total > slice) ORDER BY seq LIMIT 1;
  events := (SELECT seq - 1 FROM event WHERE seq > c.event_floor AND total > events ORDER BY seq LIMIT 1);
  DELETE FROM batch WHERE seq > c.batch_floor AND seq <= batches;
  DELETE FROM event WHERE seq > c.event_floor AND seq <= events;
  UPDATE checkpoint SET batch_floor = greatest(batch_floor, batches), event_floor = greatest(event_floor, events),
    sweeping = sweeping OR more IS TRUE WHERE batches > batch_floor OR events > event_floor;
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
  refs jsonb := task -> 'after_refs';
  place xid8 := pg_current_xact_id();
BEGIN
  PERFORM "dtss".outbox_check_shape(CASE WHEN refs IS NULL THEN task ELSE task - 'after_refs' END, payload);
  PERFORM "dtss".outbox_check_values(task);
  task := task || jsonb_build_object('queue', coalesce(nullif(task ->> 'queue', ''), 'default'));
  IF NOT pg_has_role(caller, current_user, 'USAGE') THEN
    queues := ARRAY(SELECT queue FROM "dtss".submit_queues WHERE pg_has_role(caller, role, 'USAGE'));
    IF NOT '*' = ANY (queues) THEN
      PERFORM "dtss".outbox_check_rights(caller, queues, task);
    END IF;
  END IF;
  IF refs IS NOT NULL THEN
    place := greatest(place, "dtss".outbox_check_refs(caller, queues, refs));
  END IF;
  INSERT INTO "dtss".outbox (xid, submitter, queue, task, payload)
    VALUES (place, quote_ident(caller)::regrole, task ->> 'queue', task, payload) RETURNING ref INTO made;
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

ALTER TABLE ONLY dtss.checkpoint REPLICA IDENTITY FULL;


--
-- Name: dtss_format; Type: TABLE; Schema: dtss; Owner: -
--

CREATE TABLE dtss.dtss_format (
    version integer NOT NULL
);

ALTER TABLE ONLY dtss.dtss_format REPLICA IDENTITY FULL;


--
-- Name: TABLE dtss_format; Type: COMMENT; Schema: dtss; Owner: -
--

COMMENT ON TABLE dtss.dtss_format IS 'revision 1';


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

ALTER TABLE ONLY dtss.lease REPLICA IDENTITY FULL;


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
0	0	0	0	2026-12-30 02:18:46.593627+00	\N
3	1	8424432950485049232	643	2026-12-30 02:18:47.359885+00	\\x0c5c1c4a0230000083020000010000000000000001000000000000000300000000000000000000000000000090dfc1472299e974050000000300000001000000000000000000000000000000000000000000000000000000000000000000000000000000eca9a6830d343833000000000600000002000000000000000000000000000000000000000000000000000000000000000000000000000000eca9a6830d343833000000000a00010003000000000000000000000000000000000000000000000000000000000000000000000000000000eca9a6830d343833000000000a00010000000000b40000007859e5a301010000b400000001000000000000000000000000000000030000000000000090dfc1472299e97401000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003600000091819f5e0208000036000000090000007363686564756c657200000000000000000080ee36000000000000000000000000000000004000000000220000000aed506e02090000220000000900000072656c656173652f34000000000008000040000000003e000000d40ef235020900003e000000070000006d656d62657273001e00000080ee360000000000687474703a2f2f3132372e332e312e313a31383330300000004000000000290000006d0e19820209000029000000080000006c656173655f6d730008000000c0270900000000000000004000000080
4	1	-4024739138305729863	1206	2026-12-30 02:18:47.658647+00	\\xa5beadc4013000003302000001000000000000000400000000000000040000000000000090dfc1472299e974b9daace3134125c802000000010000000400000000000000000000000000000000000000000000000100000000000000322dbec4a20100007c349a990d343833000000000400010000000000b4000000ff8680c801010000b4000000010000000000000000000000000000000400000000000000b9daace3134125c80200000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000fb000000431c55c301060000fb000000060000006167656e7431000100000000000000322dbec4a20100000101000002000a000200ffffffff06000000647473733a320006000000647473733a330006000000647473733a34000a000000647473733a66696c6573000e000000647473733a6f6e3a6167656e7431000a000000647473733a6f6e3a766d0010000000647473733a70726566657463683a3332000c000000647473733a736563726574730013000000647473733a74616b65733a636f6d6d616e6473000e000000647473733a757365723a726f6f7400d007000000000000030000006370750000906be205000000060000006d656d6f727900
6	1	4920902594766653711	2077	2026-12-30 02:18:47.716908+00	\\xc2e3f45f0230000067030000010000000000000005000000000000000600000000000000b9daace3134125c80f495d7fd68e4a44030000000200000005000000000000000000000000000000000000000000000000000000000000000000000000000000dcdd6c9b0d343833000000000a00010006000000000000000000000000000000000000000000000000000000000000000000000000000000dcdd6c9b0d343833000000000a00010000000000b4000000b38b76ad01010000b40000000100000000000000000000000000000006000000000000000f495d7fd68e4a4402000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000006a010000271efcbc020900006a0100000500000063656c6c73004c010000b650a08a021700004c01000067aef50a2b7ed6ee00000000a9ccdc927fdc2b69c0d92b4247d9f4359c39c8470000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000002000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a313833303000e84c23cfadc346dc80d5080ef0bae9a80116000000687474703a2f2f3132372e332e312e323a313833303000062b9702516da3a96285bf6a8e3f2c2800000000fd45b8bfda3a2a92000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff0000004004000040000000008100000018e3ed2802090000810000001400000061756469742f342f30303030303030303030303100540000000100000000000000000000000000000000040100000000000000dcdd6c9b0d343833000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a3138333030000000004000000080
8	1	1391791057413142434	3076	2026-12-30 02:18:48.046784+00	\\x55147d0102300000e70300000100000000000000070000000000000008000000000000000f495d7fd68e4a44a2f7acba97a25013030000000200000007000000000000000000000000000000000000000000000000000000000000000000000000000000e5786db10d343833000000000a00010008000000000000000000000000000000000000000000000000000000000000000000000000000000e5786db10d343833000000000a00010000000000b4000000e96e6eb401010000b4000000010000000000000000000000000000000800000000000000a2f7acba97a250130200000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000b1010000ee69525402090000b10100000500000063656c6c730093010000a01a524c021700009301000067aef50a2b7ed6ee00000000a9ccdc927fdc2b69c0d92b4247d9f4359c39c8470000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a313833303000e84c23cfadc346dc80d5080ef0bae9a80116000000687474703a2f2f3132372e332e312e323a313833303000062b9702516da3a96285bf6a8e3f2c280100000004000000776573740003000000000000000100000001010000000100000000e578bc42a28238330000000000000000000000000000000000000000000000000000000000000000fd45b8bfda3a2a92000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff000000400400004000000000ba0000008c51ab0902090000ba0000001400000061756469742f342f303030303030303030303031008d0000000100000000000000000000000000000000040100000000000000dcdd6c9b0d343833000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a313833303000040200000000000000e5786db10d343833000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c2031000000004000000080
9	1	-6735632371985453014	3780	2026-12-30 02:18:48.10177+00	\\x67e9628902300000c0020000010000000000000009000000000000000900000000000000a2f7acba97a250132a702f6a0b3a86a20200000001000000090000000000000000000000000000000000000000000000000000000000000000000000000000003df7deb30d343833000000000a00010000000000b4000000f094f33e01010000b40000000100000000000000000000000000000009000000000000002a702f6a0b3a86a2020000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000084010000f02bb7bd02090000840100000500000063656c6c730066010000377967b9021700006601000067aef50a2b7ed6ee00000000a9ccdc927fdc2b69c0d92b4247d9f4359c39c8470000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000004000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a313833303000e84c23cfadc346dc80d5080ef0bae9a80116000000687474703a2f2f3132372e332e312e323a313833303000062b9702516da3a96285bf6a8e3f2c28010000000400000077657374000300000000000000010000000100000000fd45b8bfda3a2a92000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff000000400400004000000080
11	1	-5171699225979472859	4889	2026-12-30 02:18:48.342676+00	\\xfa258c18023000005504000001000000000000000a000000000000000b000000000000002a702f6a0b3a86a225b4546ef46e3ab806000000020000000a000000000000000100000000000000000000000000000000000000000000000000000000000000853e21c20d34383300000000010004000b00000000000000010000000000000001000000000000000100000000000000322dbec4a2010000853e21c20d343833010000000104050000000000b40000008491dac201010000b4000000020000000000000001000000000000000b0000000000000025b4546ef46e3ab80200000000000000010000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000001000000000000000000000000000000000000000000000000000000e6000000e386946301030000e60000000100000000000000b84e2b1c02100000d200000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d007000001000000000000000000000000000000000300000000000000000000000000000004000000646f6e65000700000064656661756c740004000000646f6e6500010000002f0002000000736800020000002d6300260000006563686f206f75747075743b206563686f20726573756c74203e24445453535f524553554c540000020000c06a65f2df8903000000000065000000fa25581a01040000650000000100000000000000010000000101000000000000000100000000000000322dbec4a2010000853e21c20d34383300000000000000000000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f0000008374e19c010200004f000000010000000000000000000000000000000500000000000000000100853e21c20d34383300000000000000000000000000000000000000000000000000000000000000000000000093000000044ce4ad020700009300000027000000647473732d32613063383430326239353331373265363563623034386339333231636232642f310025000000647473732d326130633834303262393533313732653635636230343863393332316362326400bd855bc81cbb194a0a00000000000000853e21c20d34383301000000010000000000000000000000010000000000000040000000007a00000027776ef7020900007a0000001400000061756469742f312f303030303030303030303031004d0000000100000000000000000000000000000000010300000000000000853e21c20d34383300000000000000007461736b2e7375626d6974003132372e302e302e31003132372e302e302e3100003100000000400100000001000000090000003132372e302e302e31000100000000000000
12	1	6235480520704889762	5389	2026-12-30 02:18:48.378714+00	\\x15656f7801300000f401000001000000000000000c000000000000000c0000000000000025b4546ef46e3ab8a2937b207fe0885603000000010000000c00000000000000010000000000000001000000000000000100000000000000322dbec4a2010000a80cd8c40d343833010000000105060000000000b40000004d4fad8001010000b4000000020000000000000001000000000000000c00000000000000a2937b207fe08856020000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000100000000000000000000000000000000000000000000000000000065000000c6a7951601040000650000000100000000000000010000000201000000000000000100000000000000322dbec4a2010000853e21c20d343833a80cd8c40d3438330000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f000000f34162c7010200004f000000010000000000000000000000000000000600000000000000000100853e21c20d343833a80cd8c40d343833000000000000000000000000000000000000000000000000
14	1	-8095112247825229180	6169	2026-12-30 02:18:48.442677+00	\\x9b0d8575013000000c03000001000000000000000d000000000000000e00000000000000a2937b207fe08856849a76e34c62a88f05000000020000000d00000000000000010000000000000001000000000000000100000000000000322dbec4a2010000c5adc7c80d34383301000000010607010e000000000000000100000000000000000000000000000000000000000000000000000000000000c5adc7c80d343833000000000307070100000000b40000004be3206101010000b4000000020000000000000001000000000000000e00000000000000849a76e34c62a88f020000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000100000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000100000000000000000000000000000000000000000000000000000078000000742d74a201040000780000000100000000000000010000000401000000000000000100000000000000322dbec4a2010000853e21c20d343833a80cd8c40d343833c5adc7c80d343833060000006167656e743100010000000000000000000000001200000075736167653d31313436304b69422c316d7300020000004f000000f0a8ea5c010202004f000000010000000000000000000000000000000701010000000000000100853e21c20d343833a80cd8c40d343833c5adc7c80d34383300000000000000000000000000000000000000003500000059f328ea01050000350000000c00000064656661756c7400646f6e650001000000000000003e0cea905e54842ec5adc7c80d34383300000000880000009a7d8a2a02090000880000001e00000075736167652f34323731372f302f343334653938386265633366336161620051000000dda600000000000000000000000700000064656661756c7400010000000000000001000000000000006f00000000000000000000000000000001000000000000000000000000000000000000000000000000000040
15	1	-7642326841269550709	6908	2026-12-30 02:18:48.762551+00	\\xd2b88dbc02300000e302000001000000000000000f000000000000000f00000000000000849a76e34c62a88f8b01b2883a00f19503000000010000000f0000000000000000000000000000000000000000000000000000000000000000000000000000007750a4db0d343833000000000a00010000000000b4000000f4135c7701010000b4000000020000000000000001000000000000000f000000000000008b01b2883a00f195020000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000100000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000100000000000000000000000000000000000000000000000000000058000000947b166202090000580000000c00000073686172652f712f6d61696c0033000000c1cc39f20216000033000000000000000002000000640000000100000060ea00000000000002000000030000000000000000400200004000000000310100005c4dc0cc02090000310100001400000061756469742f342f30303030303030303030303100040100000100000000000000000000000000000000040100000000000000dcdd6c9b0d343833000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a313833303000040200000000000000e5786db10d343833000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c2031000404000000000000007750a4db0d343833000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c00000000400100008001000000090000003132372e302e302e310001000000
16	1	-7930336269857640077	7710	2026-12-30 02:18:49.079235+00	\\xbeff054c02300000220300000100000000000000100000000000000010000000000000008b01b2883a00f1957331bde52dc9f1910300000001000000100000000000000000000000000000000000000000000000000000000000000000000000000000000cc8f3ee0d343833000000000a00010000000000b4000000aa48515801010000b40000000200000000000000010000000000000010000000000000007331bde52dc9f1910200000000000000010000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000001000000000000000000000000000000000000000000000000000000580000007dca996102090000580000000c00000073686172652f712f6d61696c0033000000d8a7091d0216000033000000000000000002000000640000000100000060ea0000000000000200000003000000010000000040020000400000000070010000f77605c702090000700100001400000061756469742f342f30303030303030303030303100430100000100000000000000000000000000000000040100000000000000dcdd6c9b0d343833000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a313833303000040200000000000000e5786db10d343833000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c2031000404000000000000007750a4db0d343833000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c000405000000000000000cc8f3ee0d343833000000000000000071756575652e7061757365003132372e302e302e31003132372e302e302e3100006d61696c00000000400100008001000000090000003132372e302e302e310001000000
17	1	-5756128567035793606	8595	2026-12-30 02:18:49.250205+00	\\x4844fc6702300000750300000100000000000000110000000000000011000000000000007331bde52dc9f1913a6f5ac8901f1eb00300000001000000110000000000000000000000000000000000000000000000000000000000000000000000000000003f4b7cf80d343833000000000a00010000000000b4000000a90d5b8a01010000b40000000200000000000000010000000000000011000000000000003a6f5ac8901f1eb0020000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000100000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000100000000000000000000000000000000000000000000000000000056000000442b611202090000560000000a00000073686172652f6b2f64620033000000da4b98e002160000330000000000000000010000000000000000000000000000000000000000000000000000000001000000400200004000000000c5010000b937787402090000c50100001400000061756469742f342f30303030303030303030303100980100000100000000000000000000000000000000040100000000000000dcdd6c9b0d343833000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a313833303000040200000000000000e5786db10d343833000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c2031000404000000000000007750a4db0d343833000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c000405000000000000000cc8f3ee0d343833000000000000000071756575652e7061757365003132372e302e302e31003132372e302e302e3100006d61696c000406000000000000003f4b7cf80d34383300000000000000006c696d69742e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920312c20736861726564207472756500646200000000400100008001000000090000003132372e302e302e310001000000
21	1	-2309159593960536356	13135	2026-12-30 02:18:49.528622+00	\\xd3c1a29602300000bc1100000100000000000000120000000000000015000000000000003a6f5ac8901f1eb0dc064c709537f4df070000000400000012000000000000000000000000000000000000000000000000000000000000000000000000000000925276090e343833000000000a00010013000000000000000000000000000000000000000000000000000000000000000000000000000000925276090e343833000000000a00010014000000000000000000000000000000000000000000000000000000000000000000000000000000925276090e343833000000000a00010015000000000000000000000000000000000000000000000000000000000000000000000000000000925276090e343833000000000a00010000000000b4000000159da7b401010000b4000000020000000000000001000000000000001500000000000000dc064c709537f4df0200000000000000010000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000001000000000000000000000000000000000000000000000000000000930000008c13229b020700009300000027000000647473732d32306265643933613532663164343230346665643564663834653562636130362f310025000000647473732d3230626564393361353266316434323034666564356466383465356263613036002f78d2010c01c1af1500000000000000925276090e343833010000000000000000000000000000000100000000000000400000000025090000c4a133f70209000025090000120000007a6f6e652f4575726f70652f4265726c696e00fa080000545a6966320000000000000000000000000000000000000900000009000000000000008f0000000900000012800000009b0c17609bd5daf09cd9ae909da4b5909eb990909f849790c8097190cce74b10cda91790cea24310cf923410d0822510d1721610d1b69600d258be80d2a14f10d3631b90d44b2390d539d120d567e790d5a87300d629b410d72c1a10d8099610d902c190d9e97810134d44101433fa901523eb901613dc901703cd9017f3be9018e3af9019d3a0901ac391901bbcbd101cacae101d9c9f101e8c90101f7c8110206c7210215c6310224c5410233c4510242c3610251c2710260c18102705439027f5349028e5259029d516902ac507902bb4f8902ca4e9902d94da902e84cb902f74bc903064ad90315dd9103272b410333dbb1034529610351d9d103632781036fd7f10381b949038dd611039fb76903abd43103bdb58903ca65f903dbb3a903e8641903f9b1c9040662390418439104246059043641b104425e7904543fd104605c9904723df1047eee6104903c11049cec8104ae3a3104baeaa104cccbf904d8e8c104eaca1904f6e6e10508c839051578a90526c659053376c90544c479055174e90562c299056f730905815461058d7129059f528105ab6f4905bd50a105ca011105db4ec105e7ff3105f94ce10605fd510617dea90623fb710635dcc90641f9910653dae906608b590671d909067e8979068fd729069c879906add54906ba85b906cc671106d883d906ea653106f681f907086351071513c107266171073311e107445f91075110010762f159076f0e210780ef79078d0c41079eed9907ab0a6107bcebb907c99c2907dae9d907e79a4907f8e7f90020102030403040304030403040305010403040306010403040304070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070800000c88000000001c20010400000e10000900001c20010400000e10000900002a30010d00002a30010d00001c20010400000e1000094c4d540043455354004345540043454d5400000000010100010101000000000000000101545a6966320000000000000000000000000000000000000900000009000000000000008f0000000900000012ffffffff6fa261f8ffffffff9b0c1760ffffffff9bd5daf0ffffffff9cd9ae90ffffffff9da4b590ffffffff9eb99090ffffffff9f849790ffffffffc8097190ffffffffcce74b10ffffffffcda91790ffffffffcea24310ffffffffcf923410ffffffffd0822510ffffffffd1721610ffffffffd1b69600ffffffffd258be80ffffffffd2a14f10ffffffffd3631b90ffffffffd44b2390ffffffffd539d120ffffffffd567e790ffffffffd5a87300ffffffffd629b410ffffffffd72c1a10ffffffffd8099610ffffffffd902c190ffffffffd9e9781000000000134d4410000000001433fa90000000001523eb90000000001613dc90000000001703cd900000000017f3be900000000018e3af900000000019d3a090000000001ac39190000000001bbcbd10000000001cacae10000000001d9c9f10000000001e8c9010000000001f7c811000000000206c721000000000215c631000000000224c541000000000233c451000000000242c361000000000251c271000000000260c181000000000270543900000000027f534900000000028e525900000000029d51690000000002ac50790000000002bb4f890000000002ca4e990000000002d94da90000000002e84cb90000000002f74bc90000000003064ad9000000000315dd910000000003272b41000000000333dbb10000000003452961000000000351d9d1000000000363278100000000036fd7f1000000000381b94900000000038dd61100000000039fb7690000000003abd4310000000003bdb5890000000003ca65f90000000003dbb3a90000000003e864190000000003f9b1c900000000040662390000000004184391000000000424605900000000043641b10000000004425e790000000004543fd10000000004605c990000000004723df100000000047eee610000000004903c1100000000049cec810000000004ae3a310000000004baeaa10000000004cccbf90000000004d8e8c10000000004eaca190000000004f6e6e1000000000508c83900000000051578a9000000000526c65900000000053376c9000000000544c47900000000055174e9000000000562c29900000000056f7309000000000581546100000000058d712900000000059f52810000000005ab6f490000000005bd50a10000000005ca01110000000005db4ec10000000005e7ff310000000005f94ce1000000000605fd51000000000617dea9000000000623fb71000000000635dcc9000000000641f991000000000653dae90000000006608b59000000000671d90900000000067e897900000000068fd72900000000069c87990000000006add5490000000006ba85b90000000006cc67110000000006d883d90000000006ea65310000000006f681f9000000000708635100000000071513c1000000000726617100000000073311e10000000007445f910000000007511001000000000762f15900000000076f0e21000000000780ef7900000000078d0c4100000000079eed990000000007ab0a610000000007bcebb90000000007c99c290000000007dae9d90000000007e79a490000000007f8e7f90020102030403040304030403040305010403040306010403040304070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070800000c88000000001c20010400000e10000900001c20010400000e10000900002a30010d00002a30010d00001c20010400000e1000094c4d540043455354004345540043454d54000000000101000101010000000000000001010a4345542d31434553542c4d332e352e302c4d31302e352e302f330a000000400000000092000000c5ace26702090000920000000d000000736c6f74732f6e696768746c79006c0000009a8a2b03021200006c000000925276090e343833925276090e3438330000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000120000000000000000000000000000000002000040925276090e343833000000004000000000740200003fadac920209000074020000100000007363686564756c652f6e696768746c79004b0200002138d8c4021100004b020000070000006e696768746c790006000000406461696c7900ffffffff0d0000004575726f70652f4265726c696e00ffffffff00000000000000000000000000000000000000000000000000a656cfcfee380000000000000000db0100003930dbd302100000e900000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d00700000100000000000000000000000000000000030000000000000000000000000000000700000065787472616374000700000064656661756c7400ffffffff010000002f00070000002f62696e2f736800020000002d6300150000006563686f203432203e24445453535f524553554c54000e020000100000002f746d702f746d705f7a6d736e676b5f00eac117935371080076e9d9ef4eff090030dd15351be11300a048522902100000f200000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000000000003000000010000000000000000000000040000006c6f6164000700000064656661756c7400ffffffff010000002f00070000002f62696e2f736800020000002d6300190000006361742024445453535f524553554c54532f657874726163740000000000000000400e020000100000002f746d702f746d705f7a6d736e676b5f00eac117935371080076e9d9ef4eff090030dd15351be1130002000040020000000000004000000000c50000003b69c5eb02090000c500000010000000776f726b666c6f772f6e696768746c79009c00000062a76cb8021a00009c000000ffffffff6b0000006377643a202f0a7461736b733a207b657874726163743a20276563686f203432203e24445453535f524553554c54272c206c6f61643a207b72756e3a20276361742024445453535f524553554c54532f65787472616374272c2061667465723a20657874726163747d7d0a00ffffffffffffffffffffffff0000000004496bdee5f5caec0000004000000040000000000b020000450a59b2020900000b0200001400000061756469742f342f30303030303030303030303100de0100000100000000000000000000000000000000040100000000000000dcdd6c9b0d343833000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a313833303000040200000000000000e5786db10d343833000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c2031000404000000000000007750a4db0d343833000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c000405000000000000000cc8f3ee0d343833000000000000000071756575652e7061757365003132372e302e302e31003132372e302e302e3100006d61696c000406000000000000003f4b7cf80d34383300000000000000006c696d69742e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920312c20736861726564207472756500646200040700000000000000925276090e34383300000000000000007363686564756c652e637265617465003132372e302e302e31003132372e302e302e3100006e696768746c7900000000400100008001000000090000003132372e302e302e310001000000010000000100000001000000
77	1	1965661906124026954	44935	2026-12-30 02:18:52.834616+00	\\x06ee463d01300000c8050000010000000000000049000000000000004d000000000000004702bcae28df524d4a340acf166f471b09000000050000004900000000000000172700000000000005000000000000000100000000000000322dbec4a20100008f3165ce0e34383301000000010506004a00000000000000172700000000000005000000000000000100000000000000322dbec4a20100008f3165ce0e34383301000000010607014b00000000000000050000000000000004000000000000000100000000000000322dbec4a20100008f3165ce0e34383301000000010506004c0000000000000017270000000000000000000000000000000000000000000000000000000000008f3165ce0e34383300000000030707014d00000000000000182700000000000006000000000000000100000000000000322dbec4a20100008f3165ce0e343833010000000104050000000000b4000000372f908501010000b40000001c2700000000000006000000000000004d000000000000004a340acf166f471b02000000000000000b000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000400000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000600000000000000000000000000000000000000000000000000000078000000cbc58f4001040000780000001727000000000000010000000405000000000000000100000000000000322dbec4a20100005473cfc90e3438338f3165ce0e3438338f3165ce0e343833060000006167656e743100010000000000000000000000001200000075736167653d31313436304b69422c316d73000200000063000000e2ea391902020200630000001727000000000000000000000000000007010100000000000001005473cfc90e3438338f3165ce0e3438338f3165ce0e34383300000000000000000000000000000000000080000200000000000000000000000000000000000000650000003721560c01040000650000000500000000000000010000000204000000000000000100000000000000322dbec4a20100005473cfc90e3438338f3165ce0e3438330000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f0000000597823f010200004f0000000500000000000000000000000000000006000000000000000001005473cfc90e3438338f3165ce0e343833000000000000000000000000000000000000000000000000000000006500000010afc2b301040000650000001827000000000000010000000106000000000000000100000000000000322dbec4a20100008f3165ce0e34383300000000000000000000000000000000060000006167656e74310000000000000000000000000000ffffffff00000000630000003c38bfb102020000630000001827000000000000000000000000000005000000000000000001005473cfc90e34383300000000000000000000000000000000000000000000000000000000000000000000800001000000000000000000000000000000000000007f000000ec22ada6020900007f0000000c00000067726f75702f666c6f774035005a0000001da15294021400005a000000014a0000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000006000040399e5b6c15d3cf4a9b9b24f52f423799010000004000000000a2000000ffe741db02090000a20000002d00000075736167652f34323731372f346163666433313536633562396533392f39393337343232666635323439623962005c000000dda60000000000000f000000647473733a746f6b656e2d66696c6500030000006c616200010000000000000001000000000000004d00000000000000000000000000000001000000000000000000000000000000000000000000000000000040
28	1	-5665152234764046879	17402	2026-12-30 02:18:49.726885+00	\\x3777945802300000ab100000010000000000000016000000000000001c00000000000000dc064c709537f4dfe1ed60c80e5661b1100000000700000016000000000000000000000000000000000000000000000000000000000000000000000000000000f02b5c150e343833000000000a00010017000000000000000200000000000000000000000000000000000000000000000000000000000000f02b5c150e343833000000000100040018000000000000000300000000000000000000000000000000000000000000000000000000000000f02b5c150e343833000000000100010019000000000000000000000000000000000000000000000000000000000000000000000000000000f02b5c150e343833000000000a0001001a000000000000000000000000000000000000000000000000000000000000000000000000000000f02b5c150e343833000000000a0001001b00000000000000020000000000000002000000000000000100000000000000322dbec4a2010000f02b5c150e34383301000000010405001c000000000000000000000000000000000000000000000000000000000000000000000000000000f02b5c150e343833000000000a00010000000000b40000006d5ae03701010000b4000000040000000000000002000000000000001c00000000000000e1ed60c80e5661b10200000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000002000000000000000000000000000000000000000000000000000000b5010000184ebd0f01030000b50100000200000000000000922491bc02100000a101000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d00700000100000000000000000300000002000000030000000000000000000000000000000700000065787472616374000700000064656661756c7400ffffffff010000002f000500000067726f757000090000006e696768746c79403200080000007363686564756c6500070000006e696768746c790004000000736c6f740018000000323038362d31322d31355430323a31383a34392e3732325a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a34392e3732325a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000070000002f62696e2f736800020000002d6300150000006563686f203432203e24445453535f524553554c54000e020000100000002f746d702f746d705f7a6d736e676b5f00eac117935371080076e9d9ef4eff090030dd15351be1130000000000650000001746b1b701040000650000000200000000000000010000000102000000000000000100000000000000322dbec4a2010000f02b5c150e34383300000000000000000000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f0000005f510457010200004f000000020000000000000000000000000000000500000000000000000100f02b5c150e343833000000000000000000000000000000000000000000000000000000000000000000000000be0100005936032d01030000be0100000300000000000000e8b2b00a02100000aa01000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000200000003000000010000000000000000000000040000006c6f6164000700000064656661756c7400ffffffff010000002f000500000067726f757000090000006e696768746c79403200080000007363686564756c6500070000006e696768746c790004000000736c6f740018000000323038362d31322d31355430323a31383a34392e3732325a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a34392e3732325a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000070000002f62696e2f736800020000002d6300190000006361742024445453535f524553554c54532f657874726163740002000000000000000e020000100000002f746d702f746d705f7a6d736e676b5f00eac117935371080076e9d9ef4eff090030dd15351be11300000000004f0000008b05423f010200004f000000030000000000000000000000000000000100000000000000000000f02b5c150e3438330000000000000000000000000000000000000000000000000000000000000000000000009300000028cade10020700009300000027000000647473732d66396266333463396537636333663231303237626465643336313936333330352f310025000000647473732d663962663334633965376363336632313032376264656433363139363333303500fb28ac45f97fb5c31a00000000000000f02b5c150e3438330100000000000000000000000000000001000000000000004000000000720000001290f45502090000720000000f00000067726f75702f6e696768746c794032004a000000c06f6d50021400004a000000011600000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000040000400100000040000000009a0000005e0656a4020900009a0000000d000000736c6f74732f6e696768746c79007400000038ec4b110212000074000000925276090e343833925276090e343833000080f251150e343833020000000000000000000000000000000100000000000000000000000000000000000000000000001200000000000000000000000000000001020000000000000002000040925276090e34383300000000400000000038010000ba53dd5502090000380100000d00000072756e2f6e696768746c7940320012010000a52dd2210219000012010000090000006e696768746c79403200070000006e696768746c7900070000006e696768746c7900ffffffff0700000064656661756c74001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000ffffffff020000000000000080f251150e3438330302000000000100000004496bdee5f5caec000000000000000000000000000000000000000000000000f02b5c150e343833f02b5c150e3438330000000000000000f02b5c150e3438330000000000000000020000000100000000000000000000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000190000000000000000000040000000400000000064010000b6260027020a00006401000039000000617263686976652f733732393937663433376463356563363962333338333430653135353166323830303030303030303030303030303030320012010000a52dd2210219000012010000090000006e696768746c79403200070000006e696768746c7900070000006e696768746c7900ffffffff0700000064656661756c74001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000ffffffff020000000000000080f251150e3438330302000000000100000004496bdee5f5caec000000000000000000000000000000000000000000000000f02b5c150e343833f02b5c150e3438330000000000000000f02b5c150e3438330000000000000000020000000100000000000000000000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000190000000000000000000040000000400000000054010000fe32300c020a00005401000029000000617263686976652f7462333338333430653135353166323830303030303030303030303030303030320012010000a52dd2210219000012010000090000006e696768746c79403200070000006e696768746c7900070000006e696768746c7900ffffffff0700000064656661756c74001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000ffffffff020000000000000080f251150e3438330302000000000100000004496bdee5f5caec000000000000000000000000000000000000000000000000f02b5c150e343833f02b5c150e3438330000000000000000f02b5c150e343833000000000000000002000000010000000000000000000000000000000100000000000000000000000000000000000000000000000000000000000000000000000000000019000000000000000000004000000040000000004401000037f90248020a00004401000019000000617263686976652f69303030303030303030303030303030320012010000a52dd2210219000012010000090000006e696768746c79403200070000006e696768746c7900070000006e696768746c7900ffffffff0700000064656661756c74001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000ffffffff020000000000000080f251150e3438330302000000000100000004496bdee5f5caec000000000000000000000000000000000000000000000000f02b5c150e343833f02b5c150e3438330000000000000000f02b5c150e343833000000000000000002000000010000000000000000000000000000000100000000000000000000000000000000000000000000000000000000000000000000000000000019000000000000000000004000000040000000005401000024ac0e92020a00005401000029000000617263686976652f6e34633338333663396539356163353439303030303030303030303030303030320012010000a52dd2210219000012010000090000006e696768746c79403200070000006e696768746c7900070000006e696768746c7900ffffffff0700000064656661756c74001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000ffffffff020000000000000080f251150e3438330302000000000100000004496bdee5f5caec000000000000000000000000000000000000000000000000f02b5c150e343833f02b5c150e3438330000000000000000f02b5c150e3438330000000000000000020000000100000000000000000000000000000001000000000000000000000000000000000000000000000000000000000000000000000000000000190000000000000000000040000000400000000026000000a4342e7302090000260000000400000072756e7300090000000100000000000000010000004000000000be000000f640134102090000be0000001400000061756469742f312f30303030303030303030303100910000000100000000000000000000000000000000010300000000000000853e21c20d34383300000000000000007461736b2e7375626d6974003132372e302e302e31003132372e302e302e3100003100010800000000000000f02b5c150e34383300000000000000007363686564756c652e66697265003132372e302e302e31003132372e302e302e3100006e696768746c7900000000400100008001000000090000003132372e302e302e310001000000010000000100000001000000010000000000000000000000
29	1	-5146736763439513628	17902	2026-12-30 02:18:49.795475+00	\\xd433ca1c01300000f401000001000000000000001d000000000000001d00000000000000e1ed60c80e5661b1e47fbea62e1e93b803000000010000001d00000000000000020000000000000002000000000000000100000000000000322dbec4a2010000e19bf6180e343833010000000105060000000000b40000000094fba501010000b4000000040000000000000002000000000000001d00000000000000e47fbea62e1e93b8020000000000000003000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000100000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000200000000000000000000000000000000000000000000000000000065000000ea1dd07301040000650000000200000000000000010000000202000000000000000100000000000000322dbec4a2010000f02b5c150e343833e19bf6180e3438330000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f0000004ae21f38010200004f000000020000000000000000000000000000000600000000000000000100f02b5c150e343833e19bf6180e343833000000000000000000000000000000000000000000000000
33	1	4992692215989284136	19051	2026-12-30 02:18:49.838629+00	\\x0c0d077a013000007d04000001000000000000001e000000000000002100000000000000e47fbea62e1e93b8282de6361e9b494507000000040000001e00000000000000020000000000000002000000000000000100000000000000322dbec4a2010000e2db0e1c0e34383301000000010607011f000000000000000300000000000000000000000000000000000000000000000000000000000000e2db0e1c0e343833000000000101040020000000000000000200000000000000000000000000000000000000000000000000000000000000e2db0e1c0e34383300000000030707012100000000000000030000000000000003000000000000000100000000000000322dbec4a2010000e2db0e1c0e343833010000000104050000000000b4000000921295d401010000b4000000040000000000000003000000000000002100000000000000282de6361e9b4945020000000000000003000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000200000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000300000000000000000000000000000000000000000000000000000078000000406e328801040000780000000200000000000000010000000402000000000000000100000000000000322dbec4a2010000f02b5c150e343833e19bf6180e343833e2db0e1c0e343833060000006167656e743100010000000000000000000000001200000075736167653d31313436304b69422c326d7300020000004f0000002baba77e010202004f000000020000000000000000000000000000000701010000000000000100f02b5c150e343833e19bf6180e343833e2db0e1c0e3438330000000000000000000000000000000000000000650000002e1b0a2201040000650000000300000000000000010000000103000000000000000100000000000000322dbec4a2010000e2db0e1c0e34383300000000000000000000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f00000003693528010200004f000000030000000000000000000000000000000500000000000000000100f02b5c150e34383300000000000000000000000000000000000000000000000000000000000000000000000072000000711d3ba302090000720000000f00000067726f75702f6e696768746c794032004a000000ecf8c7c3021400004a000000011e000000000000000100000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000400004001000000400000000088000000f604e3ff02090000880000001e00000075736167652f34323731372f302f343334653938386265633366336161620051000000dda600000000000000000000000700000064656661756c740002000000000000000200000000000000e000000000000000000000000000000003000000000000000000000000000000000000000000000000000040
34	1	1810566532918257732	19551	2026-12-30 02:18:49.975662+00	\\x77c63e0001300000f4010000010000000000000022000000000000002200000000000000282de6361e9b494544a8cd3cab6c201903000000010000002200000000000000030000000000000003000000000000000100000000000000322dbec4a2010000a29b7e210e343833010000000105060000000000b4000000571bdd9201010000b400000004000000000000000300000000000000220000000000000044a8cd3cab6c20190200000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000002000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000650000007cf8f45901040000650000000300000000000000010000000203000000000000000100000000000000322dbec4a2010000e2db0e1c0e343833a29b7e210e3438330000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f000000bda53887010200004f000000030000000000000000000000000000000600000000000000000100f02b5c150e343833a29b7e210e343833000000000000000000000000000000000000000000000000
81	1	5786196740312298677	46254	2026-12-30 02:18:53.006345+00	\\x5070e093023000002705000001000000000000004e0000000000000051000000000000004a340acf166f471bb574d65a47b34c5008000000040000004e00000000000000050000000000000004000000000000000100000000000000322dbec4a2010000b1ec81d60e34383301000000010607014f000000000000000600000000000000000000000000000000000000000000000000000000000000b1ec81d60e343833000000000b01010e50000000000000000500000000000000000000000000000000000000000000000000000000000000b1ec81d60e34383300000000030707015100000000000000192700000000000007000000000000000100000000000000322dbec4a2010000b1ec81d60e343833010000000104050000000000b40000000d89893701010000b40000001c2700000000000007000000000000005100000000000000b574d65a47b34c5002000000000000000b000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000500000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000700000000000000000000000000000000000000000000000000000078000000d21b271201040000780000000500000000000000010000000404000000000000000100000000000000322dbec4a20100005473cfc90e3438338f3165ce0e343833b1ec81d60e343833060000006167656e743100010000000000000000000000001200000075736167653d31313436304b69422c336d7300020000004f000000a422faf2010202004f0000000500000000000000000000000000000007010100000000000001005473cfc90e3438338f3165ce0e343833b1ec81d60e3438330000000000000000000000000000000000000000630000000ef93dd602020000630000000600000000000000000000000000000001000000000000000000005473cfc90e3438330000000000000000000000000000000000000000000000000000000000000000000080008000000000000000b1ec81d60e3438330000000065000000a31c5fba01040000650000001927000000000000010000000107000000000000000100000000000000322dbec4a2010000b1ec81d60e34383300000000000000000000000000000000060000006167656e74310000000000000000000000000000ffffffff0000000063000000fe8afc8902020000630000001927000000000000000000000000000005000000000000000001005473cfc90e34383300000000000000000000000000000000000000000000000000000000000000000000800004000000000000000000000000000000000000007f000000b4628faa020900007f0000000c00000067726f75702f666c6f774035005a000000fc53a388021400005a000000014e0000000000000002000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000006000040399e5b6c15d3cf4a9b9b24f52f423799010000004000000000a2000000d90def6002090000a20000002d00000075736167652f34323731372f346163666433313536633562396533392f39393337343232666635323439623962005c000000dda60000000000000f000000647473733a746f6b656e2d66696c6500030000006c61620002000000000000000200000000000000220100000000000000000000000000000400000000000000000000000000000000000000000000000000004000000080
39	1	6313027762404397636	22001	2026-12-30 02:18:50.040235+00	\\x9583025f023000009209000001000000000000002300000000000000270000000000000044a8cd3cab6c201944124b534d619c570a000000050000002300000000000000030000000000000003000000000000000100000000000000322dbec4a2010000e79d33280e343833010000000106070124000000000000000300000000000000000000000000000000000000000000000000000000000000e79d33280e343833000000000307070125000000000000000000000000000000000000000000000000000000000000000000000000000000e79d33280e343833000000000a00010026000000000000000000000000000000000000000000000000000000000000000000000000000000e79d33280e343833000000000a00000027000000000000000000000000000000000000000000000000000000000000000000000000000000e79d33280e343833000000000a00010000000000b4000000f09d049001010000b400000004000000000000000300000000000000270000000000000044124b534d619c57020000000000000003000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000300000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000300000000000000000000000000000000000000000000000000000078000000921b5bfd01040000780000000300000000000000010000000403000000000000000100000000000000322dbec4a2010000e2db0e1c0e343833a29b7e210e343833e79d33280e343833060000006167656e743100010000000000000000000000001200000075736167653d31313436304b69422c336d7300020000004f000000c8003445010202004f000000030000000000000000000000000000000701010000000000000100f02b5c150e343833a29b7e210e343833e79d33280e343833000000000000000000000000000000000000000071000000fabc38da02090000710000000f00000067726f75702f6e696768746c7940320049000000036a326b021400004900000001230000000000000002000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000040000000400100000026000000d99a47a802090100260000000d00000072756e2f6e696768746c79403200000000000000004000000000640100006cafe37c020a00006401000039000000617263686976652f7337323939376634333764633565633639623333383334306531353531663238303030303030303030303030303030303200120100000a5b8f0c0219000012010000090000006e696768746c79403200070000006e696768746c7900070000006e696768746c7900ffffffff0700000064656661756c74001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000ffffffff020000000000000080f251150e3438330303000000000100000004496bdee5f5caec000000000000000000000000000000000000000000000000f02b5c150e343833f02b5c150e343833e79d33280e343833f02b5c150e343833e79d33280e34383302000000000000000000000000000000000000000000000000000000020000000000000000000000000000000000000000000000000000000000000019000000000000000000004000000040000000005401000024bbd357020a00005401000029000000617263686976652f74623333383334306531353531663238303030303030303030303030303030303200120100000a5b8f0c0219000012010000090000006e696768746c79403200070000006e696768746c7900070000006e696768746c7900ffffffff0700000064656661756c74001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000ffffffff020000000000000080f251150e3438330303000000000100000004496bdee5f5caec000000000000000000000000000000000000000000000000f02b5c150e343833f02b5c150e343833e79d33280e343833f02b5c150e343833e79d33280e343833020000000000000000000000000000000000000000000000000000000200000000000000000000000000000000000000000000000000000000000000190000000000000000000040000000400000000044010000ed70e113020a00004401000019000000617263686976652f693030303030303030303030303030303200120100000a5b8f0c0219000012010000090000006e696768746c79403200070000006e696768746c7900070000006e696768746c7900ffffffff0700000064656661756c74001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000ffffffff020000000000000080f251150e3438330303000000000100000004496bdee5f5caec000000000000000000000000000000000000000000000000f02b5c150e343833f02b5c150e343833e79d33280e343833f02b5c150e343833e79d33280e343833020000000000000000000000000000000000000000000000000000000200000000000000000000000000000000000000000000000000000000000000190000000000000000000040000000400000000054010000fe25edc9020a00005401000029000000617263686976652f6e346333383336633965393561633534393030303030303030303030303030303200120100000a5b8f0c0219000012010000090000006e696768746c79403200070000006e696768746c7900070000006e696768746c7900ffffffff0700000064656661756c74001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000ffffffff020000000000000080f251150e3438330303000000000100000004496bdee5f5caec000000000000000000000000000000000000000000000000f02b5c150e343833f02b5c150e343833e79d33280e343833f02b5c150e343833e79d33280e3438330200000000000000000000000000000000000000000000000000000002000000000000000000000000000000000000000000000000000000000000001900000000000000000000400000004000000000880000006234555402090000880000001e00000075736167652f34323731372f302f343334653938386265633366336161620051000000dda600000000000000000000000700000064656661756c740003000000000000000300000000000000ab0100000000000000000000000000000600000000000000000000000000000000000000000000000000004000000080
42	1	-1214301806317444999	23684	2026-12-30 02:18:50.413712+00	\\xc7d36d450230000093060000010000000000000028000000000000002a0000000000000044124b534d619c57796055d8f0ee25ef0500000003000000280000000000000000000000000000000000000000000000000000000000000000000000000000006b4b643e0e343833000000000a000100290000000000000000000000000000000000000000000000000000000000000000000000000000006b4b643e0e343833000000000a0001002a0000000000000000000000000000000000000000000000000000000000000000000000000000006b4b643e0e343833000000000a00010000000000b40000003bbe84d301010000b4000000040000000000000003000000000000002a00000000000000796055d8f0ee25ef02000000000000000300000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000000000007a0000001d074e42020900007a00000008000000746f6b656e2f636900590000007042a8e80215000059000000020000006369000301000000040000006d61696c0000000000785b9a2a22beea154687fce80140b1c64060c95d16a6ed3497d0aed3d2d5f75b6b4b643e0e34383300000000000000000000004000000040000000004f000000888c813a020900004f00000006000000746f6b656e73003000000022f6189a5d5bd00d70f9eabdff97c31122b76379685882232b1102e8681d7bd96b4b643e0e34383327000000000000000100004000000000840100006289fe0202090000840100000500000063656c6c730066010000f94e5f92021700006601000067aef50a2b7ed6ee00000000a9ccdc927fdc2b69c0d92b4247d9f4359c39c8470000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000005000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a313833303000e84c23cfadc346dc80d5080ef0bae9a80116000000687474703a2f2f3132372e332e312e323a313833303000062b9702516da3a96285bf6a8e3f2c28010000000400000077657374000300000000000000010000000100000000fd45b8bfda3a2a92000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff00000040040000400000000064020000bf86c07c02090000640200001400000061756469742f342f30303030303030303030303100370200000100000000000000000000000000000000040100000000000000dcdd6c9b0d343833000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a313833303000040200000000000000e5786db10d343833000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c2031000404000000000000007750a4db0d343833000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c000405000000000000000cc8f3ee0d343833000000000000000071756575652e7061757365003132372e302e302e31003132372e302e302e3100006d61696c000406000000000000003f4b7cf80d34383300000000000000006c696d69742e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920312c20736861726564207472756500646200040700000000000000925276090e34383300000000000000007363686564756c652e637265617465003132372e302e302e31003132372e302e302e3100006e696768746c79000409000000000000006b4b643e0e3438330000000000000000746f6b656e2e637265617465003132372e302e302e31003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900000000400100008001000000090000003132372e302e302e3100010000000100000001000000
45	1	2875341483451898278	25502	2026-12-30 02:18:50.662511+00	\\x4f2d1510023000001a07000001000000000000002b000000000000002d00000000000000796055d8f0ee25efa6591851d843e72705000000030000002b000000000000000000000000000000000000000000000000000000000000000000000000000000140b504d0e343833000000000a0001002c000000000000000000000000000000000000000000000000000000000000000000000000000000140b504d0e343833000000000a0001002d000000000000000000000000000000000000000000000000000000000000000000000000000000140b504d0e343833000000000a00010000000000b4000000523cb83401010000b4000000040000000000000003000000000000002d00000000000000a6591851d843e7270200000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000a20000007378af1802090000a200000008000000746f6b656e2f63690081000000b54532740215080081000000020000006369000301000000040000006d61696c00000000001835bfb1857166cb0f48350d2e97301b9d2c783d4b7892e83953304cb93b4e5a140b504d0e3438330000000000000000785b9a2a22beea154687fce80140b1c64060c95d16a6ed3497d0aed3d2d5f75b544d5f4d0e3438330000004000000040000000004f00000000ea9994020900004f00000006000000746f6b656e73003000000022f6189a5d5bd00d70f9eabdff97c31122b76379685882232b1102e8681d7bd9140b504d0e3438332a000000000000000100004000000000840100002518c8c602090000840100000500000063656c6c730066010000ab1617ef021700006601000067aef50a2b7ed6ee00000000a9ccdc927fdc2b69c0d92b4247d9f4359c39c8470000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000006000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a313833303000e84c23cfadc346dc80d5080ef0bae9a80116000000687474703a2f2f3132372e332e312e323a313833303000062b9702516da3a96285bf6a8e3f2c28010000000400000077657374000300000000000000010000000100000000fd45b8bfda3a2a92000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff000000400400004000000000c302000095dc3eb902090000c30200001400000061756469742f342f30303030303030303030303100960200000100000000000000000000000000000000040100000000000000dcdd6c9b0d343833000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a313833303000040200000000000000e5786db10d343833000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c2031000404000000000000007750a4db0d343833000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c000405000000000000000cc8f3ee0d343833000000000000000071756575652e7061757365003132372e302e302e31003132372e302e302e3100006d61696c000406000000000000003f4b7cf80d34383300000000000000006c696d69742e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920312c20736861726564207472756500646200040700000000000000925276090e34383300000000000000007363686564756c652e637265617465003132372e302e302e31003132372e302e302e3100006e696768746c79000409000000000000006b4b643e0e3438330000000000000000746f6b656e2e637265617465003132372e302e302e31003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900040a00000000000000140b504d0e3438330000000000000000746f6b656e2e726f7461746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900000000400100008001000000090000003132372e302e302e3100010000000100000001000000
48	1	-4120551243298810462	27358	2026-12-30 02:18:50.907424+00	\\x995c63fb023000004007000001000000000000002e000000000000003000000000000000a6591851d843e727a25561d079dcd0c605000000030000002e0000000000000000000000000000000000000000000000000000000000000000000000000000004e71ae5b0e343833000000000a0001002f0000000000000000000000000000000000000000000000000000000000000000000000000000004e71ae5b0e343833000000000a000100300000000000000000000000000000000000000000000000000000000000000000000000000000004e71ae5b0e343833000000000a00010000000000b40000003634571801010000b4000000040000000000000003000000000000003000000000000000a25561d079dcd0c60200000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000750000004d81ecdd02090000750000000a000000746f6b656e2f676f6e650052000000372988b8021500005200000004000000676f6e65000200000000000000002eec7fc1a776096ee05ae4ee6e773d2583744374b83a5dd502a0aae5e80343874e71ae5b0e34383300000000000000000000004000000040000000004f0000008c7a46ec020900004f00000006000000746f6b656e73003000000022f6189a5d5bd00d70f9eabdff97c31122b76379685882232b1102e8681d7bd94e71ae5b0e3438332d00000000000000010000400000000084010000b7ba817902090000840100000500000063656c6c73006601000065212fc4021700006601000067aef50a2b7ed6ee00000000a9ccdc927fdc2b69c0d92b4247d9f4359c39c8470000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000007000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a313833303000e84c23cfadc346dc80d5080ef0bae9a80116000000687474703a2f2f3132372e332e312e323a313833303000062b9702516da3a96285bf6a8e3f2c28010000000400000077657374000300000000000000010000000100000000fd45b8bfda3a2a92000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff000000400400004000000000160300006cbb34b602090000160300001400000061756469742f342f30303030303030303030303100e90200000100000000000000000000000000000000040100000000000000dcdd6c9b0d343833000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a313833303000040200000000000000e5786db10d343833000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c2031000404000000000000007750a4db0d343833000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c000405000000000000000cc8f3ee0d343833000000000000000071756575652e7061757365003132372e302e302e31003132372e302e302e3100006d61696c000406000000000000003f4b7cf80d34383300000000000000006c696d69742e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920312c20736861726564207472756500646200040700000000000000925276090e34383300000000000000007363686564756c652e637265617465003132372e302e302e31003132372e302e302e3100006e696768746c79000409000000000000006b4b643e0e3438330000000000000000746f6b656e2e637265617465003132372e302e302e31003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900040a00000000000000140b504d0e3438330000000000000000746f6b656e2e726f7461746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900040b000000000000004e71ae5b0e3438330000000000000000746f6b656e2e63726561746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65206f70657261746f7200676f6e6500000000400100008001000000090000003132372e302e302e3100010000000100000001000000
51	1	1319106277265064017	29297	2026-12-30 02:18:51.130617+00	\\xe3ba70bd0230000093070000010000000000000031000000000000003300000000000000a25561d079dcd0c651405f952b684e120500000003000000310000000000000000000000000000000000000000000000000000000000000000000000000000006643d3680e343833000000000a000100320000000000000000000000000000000000000000000000000000000000000000000000000000006643d3680e343833000000000a000100330000000000000000000000000000000000000000000000000000000000000000000000000000006643d3680e343833000000000a00010000000000b4000000ba6b982801010000b400000004000000000000000300000000000000330000000000000051405f952b684e1202000000000000000300000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000000000007500000095830c6c02090000750000000a000000746f6b656e2f676f6e650052000000eea747d3021502005200000004000000676f6e650002000000000000000000000000000000000000000000000000000000000000000000000000000000004e71ae5b0e34383300000000000000000000004000000040000000004f00000000f55133020900004f00000006000000746f6b656e73003000000022f6189a5d5bd00d70f9eabdff97c31122b76379685882232b1102e8681d7bd96643d3680e3438333000000000000000010000400000000084010000fff559a302090000840100000500000063656c6c7300660100008e6eaa49021700006601000067aef50a2b7ed6ee00000000a9ccdc927fdc2b69c0d92b4247d9f4359c39c8470000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000008000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a313833303000e84c23cfadc346dc80d5080ef0bae9a80116000000687474703a2f2f3132372e332e312e323a313833303000062b9702516da3a96285bf6a8e3f2c28010000000400000077657374000300000000000000010000000100000000fd45b8bfda3a2a92000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff00000040040000400000000069030000e859fcbd02090000690300001400000061756469742f342f303030303030303030303031003c0300000100000000000000000000000000000000040100000000000000dcdd6c9b0d343833000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a313833303000040200000000000000e5786db10d343833000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c2031000404000000000000007750a4db0d343833000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c000405000000000000000cc8f3ee0d343833000000000000000071756575652e7061757365003132372e302e302e31003132372e302e302e3100006d61696c000406000000000000003f4b7cf80d34383300000000000000006c696d69742e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920312c20736861726564207472756500646200040700000000000000925276090e34383300000000000000007363686564756c652e637265617465003132372e302e302e31003132372e302e302e3100006e696768746c79000409000000000000006b4b643e0e3438330000000000000000746f6b656e2e637265617465003132372e302e302e31003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900040a00000000000000140b504d0e3438330000000000000000746f6b656e2e726f7461746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900040b000000000000004e71ae5b0e3438330000000000000000746f6b656e2e63726561746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65206f70657261746f7200676f6e6500040c000000000000006643d3680e3438330000000000000000746f6b656e2e7265766f6b6500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65206f70657261746f7200676f6e6500000000400100008001000000090000003132372e302e302e3100010000000100000001000000
52	1	-5097076087031293907	30383	2026-12-30 02:18:51.398656+00	\\xcdee31b4023000003e04000001000000000000003400000000000000340000000000000051405f952b684e122d985ce74d8c43b90500000001000000340000000000000004000000000000000000000000000000000000000000000000000000000000008c1523790e343833000000000100040000000000b400000004f8cdb201010000b40000000500000000000000030000000000000034000000000000002d985ce74d8c43b90200000000000000040000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000003000000000000000000000000000000000000000000000000000000dd0000005011efda01030000dd0000000400000000000000fd3231c602100000c900000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000000000002000000000000000000000000000000040000006d61696c00040000006d61696c0005000000666972737400010000002f00040000006563686f00060000006d61696c65640000024020010000007b19da98771800000200000063690001000000050000000000000002000000646200000000004f00000060debefc010200004f0000000400000000000000000000000000000004000000000000000000008c1523790e343833000000000000000000000000000000000000000000000000000000000000000000000000b50000008241165002070000b500000038000000647473732d30383335636234633938616238336361393939306135396531323536373938612f310a353533303232363632316665343330620036000000647473732d30383335636234633938616238336361393939306135396531323536373938610a3535333032323636323166653433306200dbd52b27720583fe34000000000000008c1523790e3438330100000004000000000000000000000001000000000000004000000000f30000002ce2f47102090000f30000001400000061756469742f312f30303030303030303030303100c60000000100000000000000000000000000000000010300000000000000853e21c20d34383300000000000000007461736b2e7375626d6974003132372e302e302e31003132372e302e302e3100003100010800000000000000f02b5c150e34383300000000000000007363686564756c652e66697265003132372e302e302e31003132372e302e302e3100006e696768746c7900010d000000000000008c1523790e34383300000000000000007461736b2e7375626d6974006369003132372e302e302e3100003400000000400100000001000000090000003132372e302e302e310001000000
53	1	-5178659968795426687	31041	2026-12-30 02:18:51.842132+00	\\x8d47890d02300000920200000100000000000000350000000000000035000000000000002d985ce74d8c43b981c0693332b421b8030000000100000035000000000000000000000000000000000000000000000000000000000000000000000000000000402cad910e343833000000000a00010000000000b40000000cfbf40b01010000b400000005000000000000000300000000000000350000000000000081c0693332b421b802000000000000000400000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000000000007f000000a7276c8e020900007f0000000b00000073686172652f712f6c6162005b0000001723e314021600005b0000000000000000000000000000000000000000000000000000000000000000000000000000010000404006000000000000000000000000000080ee360000000000050000000000000001000000000000000200004000000000b9000000d31d7ad002090000b90000001400000061756469742f342f303030303030303030303032008c000000010c000000000000006643d3680e343833040e00000000000000402cad910e343833000000000000000071756575652e73657400647473733a746f6b656e2d66696c65003132372e302e302e310064656661756c745f74696d656f75745f6d7320333630303030302c206d61785f7072696f7269747920352c20666169725f6279206f776e6572006c616200000000400100008001000000090000003132372e302e302e310001000000
56	1	7721638625779219461	32419	2026-12-30 02:18:52.106886+00	\\xe72c5ab0023000006205000001000000000000003600000000000000380000000000000081c0693332b421b8057c814d6bc5286b050000000300000036000000000000000000000000000000000000000000000000000000000000000000000000000000b9310aa30e343833000000000a00010037000000000000000000000000000000000000000000000000000000000000000000000000000000b9310aa30e343833000000000a00010038000000000000000000000000000000000000000000000000000000000000000000000000000000b9310aa30e343833000000000a00010000000000b4000000bf47e10801010000b4000000050000000000000003000000000000003800000000000000057c814d6bc5286b02000000000000000400000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000000000008600000049c23774020900008600000009000000746f6b656e2f6c616200640000009ad8f5190215100064000000030000006c6162000301000000030000006c61620001000000060000006e6f626f6479004bfe9c7bcce68052a147382fd986614e05fc221d272300cb407165881f279352b9310aa30e34383300000000000000000000004000000040000000004f000000160c18f8020900004f00000006000000746f6b656e73003000000022f6189a5d5bd00d70f9eabdff97c31122b76379685882232b1102e8681d7bd9b9310aa30e34383335000000000000000100004000000000840100006d57101c02090000840100000500000063656c6c73006601000040599262021700006601000067aef50a2b7ed6ee00000000a9ccdc927fdc2b69c0d92b4247d9f4359c39c8470000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000009000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a313833303000e84c23cfadc346dc80d5080ef0bae9a80116000000687474703a2f2f3132372e332e312e323a313833303000062b9702516da3a96285bf6a8e3f2c28010000000400000077657374000300000000000000010000000100000000fd45b8bfda3a2a92000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff000000400400004000000000270100003ba1901502090000270100001400000061756469742f342f30303030303030303030303200fa000000010c000000000000006643d3680e343833040e00000000000000402cad910e343833000000000000000071756575652e73657400647473733a746f6b656e2d66696c65003132372e302e302e310064656661756c745f74696d656f75745f6d7320333630303030302c206d61785f7072696f7269747920352c20666169725f6279206f776e6572006c616200040f00000000000000b9310aa30e3438330000000000000000746f6b656e2e63726561746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65207375626d69747465723b2072756e206173206e6f626f64793b20717565756573206c6162006c616200000000400100008001000000090000003132372e302e302e3100010000000100000001000000
84	1	3039858514741482243	47218	2026-12-30 02:18:53.04623+00	\\x1e512e7d01300000c4030000010000000000000052000000000000005400000000000000b574d65a47b34c5003d39c9a36bf2f2a05000000030000005200000000000000182700000000000006000000000000000100000000000000322dbec4a20100008bf007d90e34383301000000010506005300000000000000182700000000000006000000000000000100000000000000322dbec4a20100008bf007d90e3438330100000001060801540000000000000018270000000000000000000000000000000000000000000000000000000000008bf007d90e343833000000000308080100000000b40000003b447ed701010000b40000001c270000000000000700000000000000540000000000000003d39c9a36bf2f2a02000000000000000b000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000500000000000000010000000000000000000000000000000000000000000000000000000000000000000000000000000700000000000000000000000000000000000000000000000000000078000000c2c8319d01040000780000001827000000000000010000000406000000000000000100000000000000322dbec4a20100008f3165ce0e3438338bf007d90e3438338bf007d90e343833060000006167656e743100010100000000000000000000001200000075736167653d31313538384b69422c316d73000200000063000000e2b02fc802020200630000001827000000000000000000000000000008010101000000000001005473cfc90e3438338bf007d90e3438338bf007d90e3438330000000000000000000000000000000000008000010000000000000000000000000000000000000087000000f770cfee02090000870000000c00000067726f75702f666c6f77403500620000005483af8702140000620000000153000000000000000300000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000e000040399e5b6c15d3cf4a9b9b24f52f4237990101000000000000000000004000000000a2000000fd9f9ed202090000a20000002d00000075736167652f34323731372f346163666433313536633562396533392f39393337343232666635323439623962005c000000dda60000000000000f000000647473733a746f6b656e2d66696c6500030000006c61620003000000000000000300000000000000d401000000000000000000000000000005000000000000000000000000000000000000000000000000000040
88	1	8377958397428446302	48273	2026-12-30 02:18:53.070724+00	\\xa5844dee013000001f04000001000000000000005500000000000000580000000000000003d39c9a36bf2f2a5e34b92dc67c447405000000040000005500000000000000192700000000000007000000000000000100000000000000322dbec4a20100004b04b3dc0e34383301000000010506005600000000000000192700000000000007000000000000000100000000000000322dbec4a20100004b04b3dc0e343833010000000106030e5700000000000000192700000000000007000000000000000100000000000000322dbec4a20100004b04b3dc0e3438330100000001030a0e580000000000000019270000000000000000000000000000000000000000000000000000000000004b04b3dc0e34383300000000030a0a0e00000000b40000006ffb3b5601010000b40000001c27000000000000070000000000000058000000000000005e34b92dc67c447402000000000000000b00000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000050000000000000001000000000000000000000000000000010000000000000000000000000000000000000000000000070000000000000000000000000000000000000000000000000000009b0000004811eebb010400009b0000001927000000000000010000000407000000000000000100000000000000322dbec4a2010000b1ec81d60e3438334b04b3dc0e3438334b04b3dc0e343833060000006167656e743100010000000000000000000000003500000075736167653d31313538384b69422c316d733b2074686520636f6e646974696f6e206c656176657320746865207461736b206f757400020000006300000047ccabfe0202020063000000192700000000000000000000000000000a0e0100000000000001005473cfc90e3438334b04b3dc0e3438334b04b3dc0e3438330000000000000000000000000000000000008000040000000000000000000000000000000000000087000000ae77893002090000870000000c00000067726f75702f666c6f774035006200000087b4900302140000620000000157000000000000000300000000000000000000000000000000000000000000000100000000000000000000000000000000000000000000000e000040399e5b6c15d3cf4a9b9b24f52f4237990101000000000000000000004000000000a20000008809c22c02090000a20000002d00000075736167652f34323731372f346163666433313536633562396533392f39393337343232666635323439623962005c000000dda60000000000000f000000647473733a746f6b656e2d66696c6500030000006c616200040000000000000004000000000000003c02000000000000000000000000000006000000000000000000000000000000000000000000000000000040
59	1	2626658607372378429	35870	2026-12-30 02:18:52.514667+00	\\x12bd60d9023000007b0d0000010000000000000039000000000000003b00000000000000057c814d6bc5286b3d21a73616c4732406000000030000003900000000000000000000000000000000000000000000000000000000000000000000000000000044e091bb0e343833000000000a0001003a00000000000000000000000000000000000000000000000000000000000000000000000000000044e091bb0e343833000000000a0001003b00000000000000000000000000000000000000000000000000000000000000000000000000000044e091bb0e343833000000000a00010000000000b4000000e304c96901010000b4000000050000000000000003000000000000003b000000000000003d21a73616c4732402000000000000000400000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000000000009300000020c0917b020700009300000027000000647473732d64393938366364666562386339376534336235653264373864336165316139342f340025000000647473732d643939383663646665623863393765343362356532643738643361653161393400a5167f80c515956a3b0000000000000044e091bb0e34383301000000000000000000000000000000010000000000000040000000008f0000003b02e871020900008f0000000a000000736c6f74732f666c6f77006c000000cd3fc9c0021200006c00000044e091bb0e34383344e091bb0e343833000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000038000000000000000000000000000000000200004044e091bb0e343833000000004000000000bc060000e542908b02090000bc0600000d0000007363686564756c652f666c6f770096060000dde574f5021100009606000004000000666c6f77000a0000003020302032392032202a00ffffffffffffffffffffffff00000000000000000000000000000000000000000000000000a656cfcfee38000000000000000033060000ab19271502100000d900000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000100000003000000000000000000000000000000040000006c69737400030000006c616200ffffffff010000002f0006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d6300130000007365712032203e24445453535f524553554c5400000040000f000000647473733a746f6b656e2d66696c650015d2db7f02100000e900000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000100000003000000010000000000000000000000040000006561636800030000006c616200ffffffff010000002f0006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d63000f0000006563686f2024445453535f4954454d000000000000000040001041000806000000302d39393939000f000000647473733a746f6b656e2d66696c6500c9ab8bab02100000d800000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d00700000100000000000000000000000001000000030000000000000000000000000000000600000073656e736f7200030000006c616200ffffffff010000002f0006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d630004000000747275650000004020001000000f000000647473733a746f6b656e2d66696c6500e803000000000000ece6935302100000db00000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000100000003000000000000000000000000000000080000006f7074696f6e616c00030000006c616200ffffffff010000002f0006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d63000500000066616c73650000004020000800000f000000647473733a746f6b656e2d66696c650001000000000000008181e21802100000da00000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000100000003000000000000000000000000000000050000006e6576657200030000006c616200ffffffff010000002f0006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d63000500000066616c73650000004020000200000f000000647473733a746f6b656e2d66696c65000500000066616c73650064a0f92102100000f300000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d007000001000000000000000000000000010000000300000003000000000000000000000008000000726567696f6e616c00030000006c616200ffffffff010000002f0006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d630011000000746573742024726567696f6e203d20757300010000000000004002000000000000400300000000000040000040000f000000647473733a746f6b656e2d66696c6500d02e258502100000f100000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000100000003000000020000000000000000000000070000007075626c69736800030000006c616200ffffffff010000002f0006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d6300160000006563686f207075626c69736865642024726567696f6e00040000000000004005000000000000400010400006060f000000647473733a746f6b656e2d66696c650002000040070000000000004000000000430200002e13986c02090000430200000d000000776f726b666c6f772f666c6f77001d0200003322de68021a00001d020000ffffffffd10100006e616d653a20666c6f770a7363686564756c653a207b63726f6e3a20223020302032392032202a222c20747a3a205554432c20626567696e3a2022323130302d30312d30315430303a30303a30305a227d0a7365743a207b726567696f6e3a2065757d0a71756575653a206c61620a6377643a202f0a7461736b733a0a20206c6973743a207b72756e3a207365712032203e24445453535f524553554c547d0a2020656163683a207b72756e3a206563686f2024445453535f4954454d2c20666f725f656163683a206c6973747d0a202073656e736f723a207b756e74696c3a202274727565222c2065766572793a2031737d0a20206f7074696f6e616c3a207b72756e3a202266616c7365222c20616c6c6f775f6661696c7572653a20747275657d0a20206e657665723a207b72756e3a202266616c7365222c2069663a202266616c7365227d0a2020726567696f6e616c3a207b72756e3a20746573742024726567696f6e203d2075732c2061667465723a205b656163682c2073656e736f722c206f7074696f6e616c5d7d0a20207075626c6973683a207b72756e3a206563686f207075626c69736865642024726567696f6e2c206a6f696e3a205b6e657665722c20726567696f6e616c5d7d0a00ffffffff0700000064656661756c7400ffffffff0100000006000000726567696f6e000200000065750000de2892800ebe850000000040000000400000000070010000556f19af02090000700100001400000061756469742f342f3030303030303030303030320043010000010c000000000000006643d3680e343833040e00000000000000402cad910e343833000000000000000071756575652e73657400647473733a746f6b656e2d66696c65003132372e302e302e310064656661756c745f74696d656f75745f6d7320333630303030302c206d61785f7072696f7269747920352c20666169725f6279206f776e6572006c616200040f00000000000000b9310aa30e3438330000000000000000746f6b656e2e63726561746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65207375626d69747465723b2072756e206173206e6f626f64793b20717565756573206c6162006c61620004100000000000000044e091bb0e34383300000000000000007363686564756c652e63726561746500647473733a746f6b656e2d66696c65003132372e302e302e310000666c6f7700000000400100008001000000090000003132372e302e302e3100010000000100000001000000
94	1	5699036220488307959	50684	2026-12-30 02:18:53.116398+00	\\x54d3cffa013000006b090000010000000000000059000000000000005e000000000000005e34b92dc67c4474f7544a6c3f0b174f0900000006000000590000000000000006000000000000000000000000000000000000000000000000000000000000005c83e9de0e34383300000000010103005a0000000000000006000000000000000000000000000000000000000000000000000000000000005c83e9de0e34383300000000010306005b0000000000000007000000000000000000000000000000000000000000000000000000000000005c83e9de0e34383300000000010004005c0000000000000008000000000000000000000000000000000000000000000000000000000000005c83e9de0e34383300000000010004005d00000000000000070000000000000008000000000000000100000000000000322dbec4a20100005c83e9de0e34383301000000010405005e00000000000000080000000000000009000000000000000100000000000000322dbec4a20100005c83e9de0e343833010000000104050000000000b4000000ce8bb8ff01010000b40000001c2700000000000009000000000000005e00000000000000f7544a6c3f0b174f02000000000000000d00000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000050000000000000001000000000000000000000000000000010000000000000000000000000000000000000000000000090000000000000000000000000000000000000000000000000000009b000000bfe1e5ad020200009b0000000600000000000000000000000000000006000000000000000000005473cfc90e3438335c83e9de0e34383300000000000000000000000000000000000000000000000000008100020000000000000002000000000000000200000000000000000000000000000000000000000000000000000000000000000000000000000000010000000000000000000000000000000000005d02000005dde373010300005d0200000700000000000000d4fa1803021000004902000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000040000000900000003000000010000000000000000000000040000006561636800030000006c616200ffffffff010000002f000a000000647473733a6172726179000100000036000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0010000000445453535f41525241595f434f554e540001000000320010000000445453535f41525241595f494e444558000100000030000e000000445453535f41525241595f4d4158000100000031000e000000445453535f41525241595f4d494e000100000030000f000000445453535f41525241595f5441534b0001000000360009000000445453535f4954454d0001000000310009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d63000f0000006563686f2024445453535f4954454d000500000000000000001043000801000000300006000000000000000f000000647473733a746f6b656e2d66696c65000000000065000000456f432b01040000650000000700000000000000010000000108000000000000000100000000000000322dbec4a20100005c83e9de0e34383300000000000000000000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f0000002fcfcc13010200004f0000000700000000000000000000000000000005000000000000000001005c83e9de0e3438330000000000000000000000000000000000000000000000000000000000000000000000005d020000b7ee55aa010300005d020000080000000000000075c36d44021000004902000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000040000000900000003000000010000000000000000000000040000006561636800030000006c616200ffffffff010000002f000a000000647473733a6172726179000100000036000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0010000000445453535f41525241595f434f554e540001000000320010000000445453535f41525241595f494e444558000100000031000e000000445453535f41525241595f4d4158000100000031000e000000445453535f41525241595f4d494e000100000030000f000000445453535f41525241595f5441534b0001000000360009000000445453535f4954454d0001000000320009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d63000f0000006563686f2024445453535f4954454d000500000000000000001043000801000000310006000000000000000f000000647473733a746f6b656e2d66696c65000000000065000000b99b309401040000650000000800000000000000010000000109000000000000000100000000000000322dbec4a20100005c83e9de0e34383300000000000000000000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f000000b9490a9c010200004f0000000800000000000000000000000000000005000000000000000001005c83e9de0e3438330000000000000000000000000000000000000000000000000000000000000000000000002600000038b0b53b02090000260000000900000070656e64696e672f3600040000003100320000000040
95	1	-4900596866521046318	51184	2026-12-30 02:18:53.211378+00	\\x306c598301300000f401000001000000000000005f000000000000005f00000000000000f7544a6c3f0b174fd2e29e471d95fdbb03000000010000005f00000000000000080000000000000009000000000000000100000000000000322dbec4a20100002d30fde40e343833010000000105060000000000b400000031806dd401010000b40000001c2700000000000009000000000000005f00000000000000d2e29e471d95fdbb02000000000000000d00000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000050000000000000001000000000000000000000000000000010000000000000000000000000000000000000000000000090000000000000000000000000000000000000000000000000000006500000060da165d01040000650000000800000000000000010000000209000000000000000100000000000000322dbec4a20100005c83e9de0e3438332d30fde40e3438330000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f0000000a4916a5010200004f0000000800000000000000000000000000000006000000000000000001005c83e9de0e3438332d30fde40e343833000000000000000000000000000000000000000000000000
96	1	-799426284244368553	51684	2026-12-30 02:18:53.23931+00	\\x5ea6ebf301300000f4010000010000000000000060000000000000006000000000000000d2e29e471d95fdbb570381af07dee7f403000000010000006000000000000000070000000000000008000000000000000100000000000000322dbec4a2010000b8172fe50e343833010000000105060000000000b40000009d4bca0801010000b40000001c2700000000000009000000000000006000000000000000570381af07dee7f402000000000000000d0000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000005000000000000000100000000000000000000000000000001000000000000000000000000000000000000000000000009000000000000000000000000000000000000000000000000000000650000000405491901040000650000000700000000000000010000000208000000000000000100000000000000322dbec4a20100005c83e9de0e343833b8172fe50e3438330000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f00000082ede0c0010200004f0000000700000000000000000000000000000006000000000000000001005c83e9de0e343833b8172fe50e343833000000000000000000000000000000000000000000000000
72	1	5571761054833967687	43455	2026-12-30 02:18:52.756447+00	\\xb4f386c402300000a11d000001000000000000003c0000000000000048000000000000003d21a73616c473244702bcae28df524d1b0000000d0000003c0000000000000000000000000000000000000000000000000000000000000000000000000000005473cfc90e343833000000000a0001003d0000000000000005000000000000000000000000000000000000000000000000000000000000005473cfc90e34383300000000010004003e0000000000000006000000000000000000000000000000000000000000000000000000000000005473cfc90e34383300000000010001003f0000000000000017270000000000000000000000000000000000000000000000000000000000005473cfc90e3438330000000001000400400000000000000018270000000000000000000000000000000000000000000000000000000000005473cfc90e3438330000000001000400410000000000000019270000000000000000000000000000000000000000000000000000000000005473cfc90e343833000000000100040042000000000000001a270000000000000000000000000000000000000000000000000000000000005473cfc90e343833000000000100010043000000000000001b270000000000000000000000000000000000000000000000000000000000005473cfc90e3438330000000001000100440000000000000000000000000000000000000000000000000000000000000000000000000000005473cfc90e343833000000000a000100450000000000000000000000000000000000000000000000000000000000000000000000000000005473cfc90e343833000000000a0001004600000000000000050000000000000004000000000000000100000000000000322dbec4a20100005473cfc90e34383301000000010405004700000000000000172700000000000005000000000000000100000000000000322dbec4a20100005473cfc90e3438330100000001040500480000000000000000000000000000000000000000000000000000000000000000000000000000005473cfc90e343833000000000a00010000000000b4000000d812553501010000b40000001c27000000000000050000000000000048000000000000004702bcae28df524d02000000000000000b00000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000030000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000050000000000000000000000000000000000000000000000000000009f010000638eae34010300009f010000050000000000000025d6cd04021000008b01000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000000000000000000000000000040000006c69737400030000006c616200ffffffff010000002f000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d6300130000007365712032203e24445453535f524553554c5400000040000f000000647473733a746f6b656e2d66696c650000000000650000008ef0a46f01040000650000000500000000000000010000000104000000000000000100000000000000322dbec4a20100005473cfc90e34383300000000000000000000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f000000bd47a3c7010200004f0000000500000000000000000000000000000005000000000000000001005473cfc90e343833000000000000000000000000000000000000000000000000000000000000000000000000af01000024c6698d01030000af01000006000000000000009878c5ac021000009b01000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000010000000000000000000000040000006561636800030000006c616200ffffffff010000002f000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d63000f0000006563686f2024445453535f4954454d000500000000000000001041000806000000302d39393939000f000000647473733a746f6b656e2d66696c65000000000063000000b997670d02020000630000000600000000000000000000000000000001000000000000000000005473cfc90e34383300000000000000000000000000000000000000000000000000000000000000000000800080000000000000000000000000000000000000009e010000927e4f8a010300009e010000172700000000000035d7345f021000008a01000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d00700000100000000000000000300000003000000030000000000000000000000000000000600000073656e736f7200030000006c616200ffffffff010000002f000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d630004000000747275650000004020001000000f000000647473733a746f6b656e2d66696c6500e8030000000000000000000065000000e9038a4101040000650000001727000000000000010000000105000000000000000100000000000000322dbec4a20100005473cfc90e34383300000000000000000000000000000000060000006167656e74310000000000000000000000000000ffffffff000000006300000052bdeee502020000630000001727000000000000000000000000000005000000000000000001005473cfc90e3438330000000000000000000000000000000000000000000000000000000000000000000080000200000000000000000000000000000000000000a1010000c13b9fce01030000a10100001827000000000000bd25d37b021000008d01000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000000000000000000000000000080000006f7074696f6e616c00030000006c616200ffffffff010000002f000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d63000500000066616c73650000004020000800000f000000647473733a746f6b656e2d66696c650001000000000000000000000063000000d3d53ba702020000630000001827000000000000000000000000000004000000000000000000005473cfc90e3438330000000000000000000000000000000000000000000000000000000000000000000080000100000000000000000000000000000000000000a00100006b3d4c5501030000a00100001927000000000000eadd66bc021000008c01000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000000000000000000000000000050000006e6576657200030000006c616200ffffffff010000002f000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d63000500000066616c73650000004020000200000f000000647473733a746f6b656e2d66696c65000500000066616c73650000000000630000001167789f02020000630000001927000000000000000000000000000004000000000000000000005473cfc90e3438330000000000000000000000000000000000000000000000000000000000000000000080000400000000000000000000000000000000000000b9010000ec8c5f1d01030000b90100001a27000000000000240cbb4d02100000a501000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d007000001000000000000000003000000030000000300000003000000000000000000000008000000726567696f6e616c00030000006c616200ffffffff010000002f000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d630011000000746573742024726567696f6e203d20757300060000000000000017270000000000001827000000000000000040000f000000647473733a746f6b656e2d66696c6500000000004f0000007e2ea960010200004f0000001a27000000000000000000000000000001000000000000000000005473cfc90e343833000000000000000000000000000000000000000000000000000000000000000000000000b7010000e10cdd8e01030000b70100001b270000000000008761e5f702100000a301000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000020000000000000000000000070000007075626c69736800030000006c616200ffffffff010000002f000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d6300160000006563686f207075626c69736865642024726567696f6e0019270000000000001a270000000000000010400006060f000000647473733a746f6b656e2d66696c6500000000006300000047c2011e02020000630000001b27000000000000000000000000000001000000000000000000005473cfc90e3438330000000000000000000000000000000000000000000000000000000000000000000080002000000000000000000000000000000000000000930000007ca1b4d6020700009300000027000000647473732d32386338316632316166353836613431343231303561653038396436663537362f310025000000647473732d323863383166323161663538366134313432313035616530383964366635373600d33564f715235a8b45000000000000005473cfc90e34383301000000000000000000000000000000010000000000000040000000007f000000d8d62157020900007f0000000c00000067726f75702f666c6f774035005a000000f2261c3c021400005a000000013c0000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000006000040399e5b6c15d3cf4a9b9b24f52f423799010000004000000000970000000cc6a17f02090000970000000a000000736c6f74732f666c6f770074000000526d4ce8021200007400000044e091bb0e34383344e091bb0e3438330000808fcdc90e34383305000000000000000000000000000000010000000000000000000000000000000000000000000000380000000000000000000000000000000105000000000000000200004044e091bb0e3438330000000040000000004b010000afe53d1b020900004b0100000a00000072756e2f666c6f77403500280100009d755dcd021900002801000006000000666c6f7740350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35322e3735302b30303a303000ffffffff0500000000000000808fcdc90e34383303020000000001000000de2892800ebe85000000000000000000000000000000000000000000000000005473cfc90e3438335473cfc90e34383300000000000000005473cfc90e3438330000000000000000070000000300000000000000000000000200000002000000000000000000000000000000000000000000000000000000000000000100000006000000726567696f6e000200000065750000000000004400000000000000000000400000004000000000670100007a9080aa020a00006701000039000000617263686976652f7339626463656162363966613639306533623333383334306563396364386638303030303030303030303030303030303500150100009333001d021900001501000006000000666c6f7740350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35322e3735302b30303a303000ffffffff0500000000000000808fcdc90e34383303020000000001000000de2892800ebe85000000000000000000000000000000000000000000000000005473cfc90e3438335473cfc90e34383300000000000000005473cfc90e3438330000000000000000070000000300000000000000000000000200000002000000000000000000000000000000000000000000000000000000000000000000000000000000440000000000000000000040000000400000000057010000b11a1994020a00005701000029000000617263686976652f74623333383334306563396364386638303030303030303030303030303030303500150100009333001d021900001501000006000000666c6f7740350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35322e3735302b30303a303000ffffffff0500000000000000808fcdc90e34383303020000000001000000de2892800ebe85000000000000000000000000000000000000000000000000005473cfc90e3438335473cfc90e34383300000000000000005473cfc90e3438330000000000000000070000000300000000000000000000000200000002000000000000000000000000000000000000000000000000000000000000000000000000000000440000000000000000000040000000400000000047010000ce2ce6d6020a00004701000019000000617263686976652f693030303030303030303030303030303500150100009333001d021900001501000006000000666c6f7740350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35322e3735302b30303a303000ffffffff0500000000000000808fcdc90e34383303020000000001000000de2892800ebe85000000000000000000000000000000000000000000000000005473cfc90e3438335473cfc90e34383300000000000000005473cfc90e343833000000000000000007000000030000000000000000000000020000000200000000000000000000000000000000000000000000000000000000000000000000000000000044000000000000000000004000000040000000006a010000272ab6fa020a00006a01000029000000617263686976652f6e663937313439386264623863386638333030303030303030303030303030303500280100009d755dcd021900002801000006000000666c6f7740350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35322e3735302b30303a303000ffffffff0500000000000000808fcdc90e34383303020000000001000000de2892800ebe85000000000000000000000000000000000000000000000000005473cfc90e3438335473cfc90e34383300000000000000005473cfc90e3438330000000000000000070000000300000000000000000000000200000002000000000000000000000000000000000000000000000000000000000000000100000006000000726567696f6e000200000065750000000000004400000000000000000000400000004000000000260000000b7c582202090000260000000400000072756e73000900000002000000000000000100000040000000003a01000097298bf0020900003a0100001400000061756469742f312f303030303030303030303031000d0100000100000000000000000000000000000000010300000000000000853e21c20d34383300000000000000007461736b2e7375626d6974003132372e302e302e31003132372e302e302e3100003100010800000000000000f02b5c150e34383300000000000000007363686564756c652e66697265003132372e302e302e31003132372e302e302e3100006e696768746c7900010d000000000000008c1523790e34383300000000000000007461736b2e7375626d6974006369003132372e302e302e31000034000111000000000000005473cfc90e34383300000000000000007363686564756c652e6669726500647473733a746f6b656e2d66696c65003132372e302e302e310000666c6f7700000000400100008001000000090000003132372e302e302e310001000000010000000100000001000000010000000100000001000000010000000100000001000000000000000000000000000000
134	2	2552701705890032721	69551	2026-12-30 02:18:59.964283+00	\\x2327c3d1013000006e0100000200000000000000860000000000000086000000000000000158adf83d14452551ec1b3dad046d23020000000100000086000000000000000000000000000000000000000000000000000000000000000000000000000000bd93437710343833000000000600000000000000b4000000a600abee01010000b4000000364e0000000000000a00000000000000860000000000000051ec1b3dad046d23020000000000000017000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000a00000000000000020000000000000000000000000000000200000000000000000000000000000000000000000000000a0000000000000000000000000000000000000000000000000000003600000091819f5e0208000036000000090000007363686564756c657200000000000000000080ee360000000000000000000000000000000040
105	1	1197670742725084175	53568	2026-12-30 02:18:53.256811+00	\\x0b8d6ee7023000005c070000010000000000000061000000000000006900000000000000570381af07dee7f40fc401ea31fb9e100b000000090000006100000000000000080000000000000009000000000000000100000000000000322dbec4a2010000decb70e60e343833010000000106070162000000000000000800000000000000000000000000000000000000000000000000000000000000decb70e60e34383300000000030707016300000000000000070000000000000008000000000000000100000000000000322dbec4a201000036cbe4e60e34383301000000010607016400000000000000070000000000000000000000000000000000000000000000000000000000000036cbe4e60e34383300000000030707016500000000000000060000000000000000000000000000000000000000000000000000000000000036cbe4e60e34383300000000010607006600000000000000000000000000000000000000000000000000000000000000000000000000000036cbe4e60e343833000000000a00000067000000000000001a2700000000000000000000000000000000000000000000000000000000000036cbe4e60e34383300000000010104006800000000000000060000000000000000000000000000000000000000000000000000000000000036cbe4e60e343833000000000307070069000000000000001a270000000000000a000000000000000100000000000000322dbec4a201000036cbe4e60e343833010000000104050000000000b4000000cbea85dd01010000b40000001c270000000000000a0000000000000069000000000000000fc401ea31fb9e1002000000000000000d000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000800000000000000010000000000000000000000000000000100000000000000000000000000000000000000000000000a000000000000000000000000000000000000000000000000000000780000005b25508901040000780000000800000000000000010000000409000000000000000100000000000000322dbec4a20100005c83e9de0e3438332d30fde40e343833decb70e60e343833060000006167656e743100010000000000000000000000001200000075736167653d31313538384b69422c316d7300020000004f000000bbf149c9010202004f0000000800000000000000000000000000000007010100000000000001005c83e9de0e3438332d30fde40e343833decb70e60e34383300000000000000000000000000000000020000008b00000095f387d9020202008b0000000600000000000000000000000000000007000100000000000000005473cfc90e3438335c83e9de0e34383336cbe4e60e343833000000000000000000000000000000000000010002000000000000000200000000000000020000000000000002000000000000000000000000000000000000000000000000000000000000000000000078000000a793974201040000780000000700000000000000010000000408000000000000000100000000000000322dbec4a20100005c83e9de0e343833b8172fe50e34383336cbe4e60e343833060000006167656e743100010000000000000000000000001200000075736167653d31313538384b69422c316d7300020000004f000000b9197067010202004f0000000700000000000000000000000000000007010100000000000001005c83e9de0e343833b8172fe50e34383336cbe4e60e343833000000000000000000000000000000000000000065000000af01677f01040000650000001a2700000000000001000000010a000000000000000100000000000000322dbec4a201000036cbe4e60e34383300000000000000000000000000000000060000006167656e74310000000000000000000000000000ffffffff000000004f000000f642de77010200004f0000001a27000000000000000000000000000005000000000000000001005473cfc90e34383300000000000000000000000000000000000000000000000000000000000000000000000087000000b3736e0702090000870000000c00000067726f75702f666c6f77403500620000004f1404dd02140000620000000165000000000000000400000000000000000000000000000000000000000000000100000000000000000000000000000000000000000000000e000040399e5b6c15d3cf4a9b9b24f52f423799010100000000000000000000400100000022000000e08e188b02090100220000000900000070656e64696e672f3600000000000000004000000000a2000000f0b5121e02090000a20000002d00000075736167652f34323731372f346163666433313536633562396533392f39393337343232666635323439623962005c000000dda60000000000000f000000647473733a746f6b656e2d66696c6500030000006c61620006000000000000000600000000000000400300000000000000000000000000000800000000000000000000000000000000000000000000000000004000000080
113	1	-810946330685413575	56376	2026-12-30 02:18:53.373829+00	\\x64a9b28d02300000f80a000001000000000000006a0000000000000071000000000000000fc401ea31fb9e1039e796db9bf0bef40b000000080000006a000000000000001a270000000000000a000000000000000100000000000000322dbec4a2010000db47c9ee0e34383301000000010506006b000000000000001a270000000000000a000000000000000100000000000000322dbec4a2010000db47c9ee0e34383301000000010608016c000000000000001b27000000000000000000000000000000000000000000000000000000000000db47c9ee0e3438330000000001010a0a6d000000000000001b27000000000000000000000000000000000000000000000000000000000000db47c9ee0e34383300000000030a0a0a6e000000000000001a27000000000000000000000000000000000000000000000000000000000000db47c9ee0e34383300000000030808016f000000000000000000000000000000000000000000000000000000000000000000000000000000db47c9ee0e343833000000000a00010070000000000000000000000000000000000000000000000000000000000000000000000000000000db47c9ee0e343833000000000a00000071000000000000000000000000000000000000000000000000000000000000000000000000000000db47c9ee0e343833000000000a00010000000000b4000000a36c87fc01010000b40000001c270000000000000a00000000000000710000000000000039e796db9bf0bef402000000000000000d000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000800000000000000020000000000000000000000000000000200000000000000000000000000000000000000000000000a0000000000000000000000000000000000000000000000000000007800000018b6904001040000780000001a2700000000000001000000040a000000000000000100000000000000322dbec4a201000036cbe4e60e343833db47c9ee0e343833db47c9ee0e343833060000006167656e743100010100000000000000000000001200000075736167653d31313538384b69422c316d7300020000004f00000089bd9605010202004f0000001a27000000000000000000000000000008010101000000000001005473cfc90e343833db47c9ee0e343833db47c9ee0e34383300000000000000000000000000000000020000006b000000950ddfae020202006b0000001b2700000000000000000000000000000a0a0100000000000000005473cfc90e3438330000000000000000db47c9ee0e34383300000000000000000000000000000000020080001a27000000000000200000000000000000000000000000000000000086000000645238ed02090000860000000c00000067726f75702f666c6f774035006100000093934b940214000061000000016c000000000000000400000000000000010000000000000000000000000000000200000000000000000000000000000000000000000000000a000040399e5b6c15d3cf4a9b9b24f52f423799010000000000000000000040010000002300000028f1f1c602090100230000000a00000072756e2f666c6f774035000000000000000040000000006701000080446fb3020a00006701000039000000617263686976652f733962646365616236396661363930653362333338333430656339636438663830303030303030303030303030303030350015010000996e2232021900001501000006000000666c6f7740350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35322e3735302b30303a303000ffffffff0500000000000000808fcdc90e34383303040000000001000000de2892800ebe85000000000000000000010000000000000000000000000000005473cfc90e3438335473cfc90e343833db47c9ee0e3438335473cfc90e343833db47c9ee0e3438330700000000000000000000000000000000000000000000000000000004000000010000000000000002000000000000000000000000000000000000004400000000000000000000400000004000000000570100004bcef68d020a00005701000029000000617263686976652f7462333338333430656339636438663830303030303030303030303030303030350015010000996e2232021900001501000006000000666c6f7740350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35322e3735302b30303a303000ffffffff0500000000000000808fcdc90e34383303040000000001000000de2892800ebe85000000000000000000010000000000000000000000000000005473cfc90e3438335473cfc90e343833db47c9ee0e3438335473cfc90e343833db47c9ee0e34383307000000000000000000000000000000000000000000000000000000040000000100000000000000020000000000000000000000000000000000000044000000000000000000004000000040000000004701000034f809cf020a00004701000019000000617263686976652f69303030303030303030303030303030350015010000996e2232021900001501000006000000666c6f7740350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35322e3735302b30303a303000ffffffff0500000000000000808fcdc90e34383303040000000001000000de2892800ebe85000000000000000000010000000000000000000000000000005473cfc90e3438335473cfc90e343833db47c9ee0e3438335473cfc90e343833db47c9ee0e34383307000000000000000000000000000000000000000000000000000000040000000100000000000000020000000000000000000000000000000000000044000000000000000000004000000040000000006a010000451acaa0020a00006a01000029000000617263686976652f6e6639373134393862646238633866383330303030303030303030303030303035002801000097d57118021900002801000006000000666c6f7740350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35322e3735302b30303a303000ffffffff0500000000000000808fcdc90e34383303040000000001000000de2892800ebe85000000000000000000010000000000000000000000000000005473cfc90e3438335473cfc90e343833db47c9ee0e3438335473cfc90e343833db47c9ee0e343833070000000000000000000000000000000000000000000000000000000400000001000000000000000200000000000000000000000100000006000000726567696f6e000200000065750000000000004400000000000000000000400000004000000000a20000008826a12202090000a20000002d00000075736167652f34323731372f346163666433313536633562396533392f39393337343232666635323439623962005c000000dda60000000000000f000000647473733a746f6b656e2d66696c6500030000006c61620007000000000000000700000000000000c40300000000000000000000000000000900000000000000000000000000000000000000000000000000004000000080
114	1	-2991774314747767766	57594	2026-12-30 02:18:53.859027+00	\\x42be9d9202300000c204000001000000000000007200000000000000720000000000000039e796db9bf0bef42a5452a11c157bd6050000000100000072000000000000001c27000000000000000000000000000000000000000000000000000000000000b4c0dc0b0f343833000000000100020000000000b4000000d2f80c2601010000b40000001d270000000000000a0000000000000072000000000000002a5452a11c157bd602000000000000000e000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000800000000000000020000000000000000000000000000000200000000000000000000000000000000000000000000000a000000000000000000000000000000000000000000000000000000ea000000c5b79d6001030000ea0000001c27000000000000f7fb0e8d02100000d600000001000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000000000001000000000000000000000000000000060000006d61726b656400030000006c61620025000000647473732d386230623961643030636161373465656465303061663466303534383537383800010000002f000500000066616c73650000024000c06a65f2df8903000f000000647473733a746f6b656e2d66696c6500000000005b0000004d6ecae8020200005b0000001c2700000000000000000000000000000200000000000000000000b4c0dc0b0f343833000000000000000000000000000000000000000000000000000000000000000008000000fec10bb4bba0ad940000000093000000680c0ffa020700009300000027000000647473732d31626335373135643637373230626564616434366566353631333765353936612f310025000000647473732d316263353731356436373732306265646164343665663536313337653539366100730ff3a98bea5b237200000000000000b4c0dc0b0f343833010000001c27000000000000000000000100000000000000400000000080010000043b263b02090000800100001400000061756469742f312f30303030303030303030303100530100000100000000000000000000000000000000010300000000000000853e21c20d34383300000000000000007461736b2e7375626d6974003132372e302e302e31003132372e302e302e3100003100010800000000000000f02b5c150e34383300000000000000007363686564756c652e66697265003132372e302e302e31003132372e302e302e3100006e696768746c7900010d000000000000008c1523790e34383300000000000000007461736b2e7375626d6974006369003132372e302e302e31000034000111000000000000005473cfc90e34383300000000000000007363686564756c652e6669726500647473733a746f6b656e2d66696c65003132372e302e302e310000666c6f7700011200000000000000b4c0dc0b0f34383300000000000000007461736b2e7375626d697400647473733a746f6b656e2d66696c65003132372e302e302e310000313030313200000000400100000001000000090000003132372e302e302e310001000000
119	1	6163352365972647301	59041	2026-12-30 02:18:54.386635+00	\\x64db28a002300000a70500000100000000000000730000000000000077000000000000002a5452a11c157bd685ed5c6f52a08855070000000500000073000000000000001c270000000000000000000000000000000000000000000000000000000000003f5d192b0f343833000000000102070074000000000000001c270000000000000000000000000000000000000000000000000000000000003f5d192b0f343833000000000307070075000000000000001d270000000000000000000000000000000000000000000000000000000000003f5d192b0f343833000000000100020076000000000000001d270000000000000000000000000000000000000000000000000000000000003f5d192b0f343833000000000102070077000000000000001d270000000000000000000000000000000000000000000000000000000000003f5d192b0f343833000000000307070000000000b4000000d3099a3c01010000b40000001e270000000000000a00000000000000770000000000000085ed5c6f52a0885502000000000000000f000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000a00000000000000020000000000000000000000000000000200000000000000000000000000000000000000000000000a0000000000000000000000000000000000000000000000020000005b0000005f03fc44020202005b0000001c2700000000000000000000000000000700010000000000000000b4c0dc0b0f34383300000000000000003f5d192b0f34383300000000000000000000000000000000010000001d27000000000000000000000601000001556fc701030000060100001d2700000000000041ad916f02100000f200000001000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000010000000000000001000000000000000000000000000000060000006d61726b656400030000006c61620025000000647473732d386230623961643030636161373465656465303061663466303534383537383800010000002f000b000000647473733a6d61726b6564000700000062792068616e64000500000066616c73650000024000c06a65f2df8903000f000000647473733a746f6b656e2d66696c6500020000004f00000052d135e7010202004f0000001d270000000000001c2700000000000007000100000000000000003f5d192b0f34383300000000000000003f5d192b0f343833000000000000000000000000000000000000000062000000cad38cfb0105000062000000390000006c616200647473733a746f6b656e2d66696c651f647473732d3862306239616430306361613734656564653030616634663035343835373838001d27000000000000fec10bb4bba0ad943f5d192b0f3438330000000093000000c6909c89020700009300000027000000647473732d36356338366661363335393732353135636137323564386335376634333236652f310025000000647473732d36356338366661363335393732353135636137323564386335376634333236650073584ba2ceb3585b77000000000000003f5d192b0f343833010000001d27000000000000000000000100000000000000400000000098000000ec56189102090000980000001400000061756469742f332f303030303030303030303031006b000000010000000000000000000000000000000003130000000000000065d49c2a0f34383300000000000000007461736b2e6d61726b00647473733a746f6b656e2d66696c65003132372e302e302e31006173207461736b2031303031333a2062792068616e6400313030313200000000400100000001000000090000003132372e302e302e31000100000001000000010000000100000001000000
135	2	6681193491073756097	69921	2026-12-30 02:19:01.014061+00	\\xf0248aeb023000007201000002000000000000008700000000000000870000000000000051ec1b3dad046d23c16b1ae7145eb85c0200000001000000870000000000000000000000000000000000000000000000000000000000000000000000000000008e31adb510343833000000000700010000000000b40000003a09032c01010000b4000000364e0000000000000a000000000000008700000000000000c16b1ae7145eb85c020000000000000017000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000a00000000000000020000000000000000000000000000000200000000000000000000000000000000000000000000000a00000000000000000000000000000000000000000000000000000036000000e54de95a0208000036000000090000007363686564756c657200c02709000000000080ee36000000000000000000000000000000004000000080
120	1	-5028308388745153902	60392	2026-12-30 02:18:54.692504+00	\\xc15ce012023000004705000001000000000000007800000000000000780000000000000085ed5c6f52a088559272ba5b29dc37ba050000000100000078000000000000001e27000000000000000000000000000000000000000000000000000000000000bc68363d0f343833000000000100010000000000b400000099af59ed01010000b40000001f270000000000000a0000000000000078000000000000009272ba5b29dc37ba020000000000000010000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000a00000000000000020000000000000000000000000000000200000000000000000000000000000000000000000000000a00000000000000000000000000000000000000000000000000000019010000fa12fa8001030000190100001e2700000000000066fae381021000000501000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d00700000100000000000000000000000001000000010000000000000000000000000000000600000077616974657200030000006c61620025000000647473732d643262636333333464373336363663333135333161316238663637343462343000010000002f000f000000445453535f534c4f545f4c4f43414c000a000000323032302d30322d3239000400000074727565000002402000400000c06a65f2df8903000f000000647473733a746f6b656e2d66696c650004000000666c6f7700000000006b000000cdc39d6e020200006b0000001e2700000000000000000000000000000100000000000000000000bc68363d0f3438330000000000000000000000000000000000000000000000000000000000000000080080009569225d3053eccf4000000000000000bc68363d0f3438330000000093000000f4c289e5020700009300000027000000647473732d30643132373335373261343364383666316631663266313164626366613030332f310025000000647473732d30643132373335373261343364383666316631663266313164626366613030330021f315ba48e7f96d7800000000000000bc68363d0f343833010000001e270000000000000000000001000000000000004000000000c60100004e3fbed202090000c60100001400000061756469742f312f30303030303030303030303100990100000100000000000000000000000000000000010300000000000000853e21c20d34383300000000000000007461736b2e7375626d6974003132372e302e302e31003132372e302e302e3100003100010800000000000000f02b5c150e34383300000000000000007363686564756c652e66697265003132372e302e302e31003132372e302e302e3100006e696768746c7900010d000000000000008c1523790e34383300000000000000007461736b2e7375626d6974006369003132372e302e302e31000034000111000000000000005473cfc90e34383300000000000000007363686564756c652e6669726500647473733a746f6b656e2d66696c65003132372e302e302e310000666c6f7700011200000000000000b4c0dc0b0f34383300000000000000007461736b2e7375626d697400647473733a746f6b656e2d66696c65003132372e302e302e310000313030313200011400000000000000bc68363d0f34383300000000000000007461736b2e7375626d697400647473733a746f6b656e2d66696c65003132372e302e302e310000313030313400000000400100000001000000090000003132372e302e302e310001000000
121	1	442263497495770571	61301	2026-12-30 02:18:54.958709+00	\\x6313cd00023000008d0300000100000000000000790000000000000079000000000000009272ba5b29dc37bacb755bc94e3c23060300000001000000790000000000000000000000000000000000000000000000000000000000000000000000000000009924334d0f343833000000000a00010000000000b4000000d92e99a701010000b40000001f270000000000000a000000000000007900000000000000cb755bc94e3c2306020000000000000010000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000a00000000000000020000000000000000000000000000000200000000000000000000000000000000000000000000000a0000000000000000000000000000000000000000000000000000007f000000ff23cbab020900007f0000000b00000073686172652f712f6c6162005b000000f942f354021600005b0000000000000000000000000000000000000000000000000000000000000000000000000100010000404006000000000000000000000000000080ee360000000000050000000000000001000000000000000200004000000000b40100004d54bc8402090000b40100001400000061756469742f342f3030303030303030303030320087010000010c000000000000006643d3680e343833040e00000000000000402cad910e343833000000000000000071756575652e73657400647473733a746f6b656e2d66696c65003132372e302e302e310064656661756c745f74696d656f75745f6d7320333630303030302c206d61785f7072696f7269747920352c20666169725f6279206f776e6572006c616200040f00000000000000b9310aa30e3438330000000000000000746f6b656e2e63726561746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65207375626d69747465723b2072756e206173206e6f626f64793b20717565756573206c6162006c61620004100000000000000044e091bb0e34383300000000000000007363686564756c652e63726561746500647473733a746f6b656e2d66696c65003132372e302e302e310000666c6f77000415000000000000009924334d0f343833000000000000000071756575652e706175736500647473733a746f6b656e2d66696c65003132372e302e302e3100006c616200000000400100008001000000090000003132372e302e302e310001000000
132	1	4193887736427435098	68815	2026-12-30 02:18:55.198377+00	\\x578f0dc7023000005a1d000001000000000000007a000000000000008400000000000000cb755bc94e3c23065ad49f15adae333a190000000b0000007a000000000000000000000000000000000000000000000000000000000000000000000000000000aa91aa5b0f343833000000000a0001007b000000000000001f27000000000000000000000000000000000000000000000000000000000000aa91aa5b0f34383300000000010004007c000000000000002027000000000000000000000000000000000000000000000000000000000000aa91aa5b0f34383300000000010001007d00000000000000314e000000000000000000000000000000000000000000000000000000000000aa91aa5b0f34383300000000010004007e00000000000000324e000000000000000000000000000000000000000000000000000000000000aa91aa5b0f34383300000000010004007f00000000000000334e000000000000000000000000000000000000000000000000000000000000aa91aa5b0f34383300000000010004008000000000000000344e000000000000000000000000000000000000000000000000000000000000aa91aa5b0f34383300000000010001008100000000000000354e000000000000000000000000000000000000000000000000000000000000aa91aa5b0f343833000000000100010082000000000000000000000000000000000000000000000000000000000000000000000000000000aa91aa5b0f343833000000000a00010083000000000000000000000000000000000000000000000000000000000000000000000000000000aa91aa5b0f343833000000000a00010084000000000000000000000000000000000000000000000000000000000000000000000000000000aa91aa5b0f343833000000000a00010000000000b4000000b796f89e01010000b4000000364e0000000000000a0000000000000084000000000000005ad49f15adae333a020000000000000017000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000a00000000000000020000000000000000000000000000000200000000000000000000000000000000000000000000000a000000000000000000000000000000000000000000000000000000a30100000e9f09e701030000a30100001f2700000000000004830802021000008f01000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000000000000000000000000000040000006c69737400030000006c616200ffffffff010000002f000500000067726f7570000a000000666c6f7740313030313500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35352e3139375a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35352e3139375a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35352e3139372b30303a30300006000000726567696f6e0002000000757300070000002f62696e2f736800020000002d6300130000007365712032203e24445453535f524553554c5400000040000f000000647473733a746f6b656e2d66696c6500000000004f000000a49ae370010200004f0000001f2700000000000000000000000000000400000000000000000000aa91aa5b0f343833000000000000000000000000000000000000000000000000000000000000000000000000b3010000232ace6101030000b30100002027000000000000031a0bb4021000009f01000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000010000000000000000000000040000006561636800030000006c616200ffffffff010000002f000500000067726f7570000a000000666c6f7740313030313500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35352e3139375a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35352e3139375a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35352e3139372b30303a30300006000000726567696f6e0002000000757300070000002f62696e2f736800020000002d63000f0000006563686f2024445453535f4954454d001f27000000000000001041000806000000302d39393939000f000000647473733a746f6b656e2d66696c65000000000063000000169b908e0202000063000000202700000000000000000000000000000100000000000000000000aa91aa5b0f3438330000000000000000000000000000000000000000000000000000000000000000000080008000000000000000000000000000000000000000a2010000ff798b3201030000a2010000314e0000000000006de7b295021000008e01000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d00700000100000000000000000300000003000000030000000000000000000000000000000600000073656e736f7200030000006c616200ffffffff010000002f000500000067726f7570000a000000666c6f7740313030313500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35352e3139375a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35352e3139375a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35352e3139372b30303a30300006000000726567696f6e0002000000757300070000002f62696e2f736800020000002d630004000000747275650000004020001000000f000000647473733a746f6b656e2d66696c6500e80300000000000000000000630000006420b65b0202000063000000314e00000000000000000000000000000400000000000000000000aa91aa5b0f3438330000000000000000000000000000000000000000000000000000000000000000000080000200000000000000000000000000000000000000a50100002d48cb1701030000a5010000324e00000000000056468fcc021000009101000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000000000000000000000000000080000006f7074696f6e616c00030000006c616200ffffffff010000002f000500000067726f7570000a000000666c6f7740313030313500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35352e3139375a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35352e3139375a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35352e3139372b30303a30300006000000726567696f6e0002000000757300070000002f62696e2f736800020000002d63000500000066616c73650000004020000800000f000000647473733a746f6b656e2d66696c650001000000000000000000000063000000ee74935c0202000063000000324e00000000000000000000000000000400000000000000000000aa91aa5b0f3438330000000000000000000000000000000000000000000000000000000000000000000080000100000000000000000000000000000000000000a401000025551fe501030000a4010000334e000000000000667440f1021000009001000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000000000000000000000000000050000006e6576657200030000006c616200ffffffff010000002f000500000067726f7570000a000000666c6f7740313030313500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35352e3139375a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35352e3139375a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35352e3139372b30303a30300006000000726567696f6e0002000000757300070000002f62696e2f736800020000002d63000500000066616c73650000004020000200000f000000647473733a746f6b656e2d66696c65000500000066616c73650000000000630000002cc6d0640202000063000000334e00000000000000000000000000000400000000000000000000aa91aa5b0f3438330000000000000000000000000000000000000000000000000000000000000000000080000400000000000000000000000000000000000000bd0100002339cb3b01030000bd010000344e0000000000000838578a02100000a901000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d007000001000000000000000003000000030000000300000003000000000000000000000008000000726567696f6e616c00030000006c616200ffffffff010000002f000500000067726f7570000a000000666c6f7740313030313500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35352e3139375a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35352e3139375a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35352e3139372b30303a30300006000000726567696f6e0002000000757300070000002f62696e2f736800020000002d630011000000746573742024726567696f6e203d207573002027000000000000314e000000000000324e000000000000000040000f000000647473733a746f6b656e2d66696c6500000000004f0000005d1adf71010200004f000000344e00000000000000000000000000000100000000000000000000aa91aa5b0f343833000000000000000000000000000000000000000000000000000000000000000000000000bb0100002497a82401030000bb010000354e0000000000007662a19202100000a701000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000020000000000000000000000070000007075626c69736800030000006c616200ffffffff010000002f000500000067726f7570000a000000666c6f7740313030313500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35352e3139375a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35352e3139375a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35352e3139372b30303a30300006000000726567696f6e0002000000757300070000002f62696e2f736800020000002d6300160000006563686f207075626c69736865642024726567696f6e00334e000000000000344e0000000000000010400006060f000000647473733a746f6b656e2d66696c65000000000063000000262c85d40202000063000000354e00000000000000000000000000000100000000000000000000aa91aa5b0f3438330000000000000000000000000000000000000000000000000000000000000000000080002000000000000000000000000000000000000000930000007412b2e1020700009300000027000000647473732d34356438333239616536373630316337336634303138626331326430306339632f310025000000647473732d343564383332396165363736303163373366343031386263313264303063396300ed46e0367260e5448300000000000000aa91aa5b0f343833010000000000000000000000000000000100000000000000400000000083000000875ff38c02090000830000001000000067726f75702f666c6f77403130303135005a000000efe5bbb4021400005a000000017a0000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000006000040399e5b6c15d3cf4a9b9b24f52f4237990100000040000000009700000097317d7102090000970000000a000000736c6f74732f666c6f770074000000a2a1e9b3021200007400000044e091bb0e34383344e091bb0e343833000040d1a75b0f3438331f27000000000000000000000000000002000000000000000000000000000000000000000000000038000000000000000000000000000000011f270000000000000200004044e091bb0e34383300000000400000000053010000c735907f02090000530100000e00000072756e2f666c6f77403130303135002c010000b610017e021900002c0100000a000000666c6f774031303031350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35352e3139372b30303a303000ffffffff1f2700000000000040d1a75b0f34383303020000000001000000de2892800ebe8500000000000000000000000000000000000000000000000000aa91aa5b0f343833aa91aa5b0f3438330000000000000000aa91aa5b0f3438330000000000000000070000000300000000000000000000000400000000000000000000000000000000000000000000000000000000000000000000000100000006000000726567696f6e0002000000757300020000000082000000000000000000004000000040000000006b010000d6bf248b020a00006b01000039000000617263686976652f733962646365616236396661363930653362333338333430663562613764313430303030303030303030303030323731660019010000b7594d0502190000190100000a000000666c6f774031303031350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35352e3139372b30303a303000ffffffff1f2700000000000040d1a75b0f34383303020000000001000000de2892800ebe8500000000000000000000000000000000000000000000000000aa91aa5b0f343833aa91aa5b0f3438330000000000000000aa91aa5b0f343833000000000000000007000000030000000000000000000000040000000000000000000000000000000000000000000000000000000000000000000000000000000000000082000000000000000000004000000040000000005b0100009bf34d69020a00005b01000029000000617263686976652f7462333338333430663562613764313430303030303030303030303030323731660019010000b7594d0502190000190100000a000000666c6f774031303031350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35352e3139372b30303a303000ffffffff1f2700000000000040d1a75b0f34383303020000000001000000de2892800ebe8500000000000000000000000000000000000000000000000000aa91aa5b0f343833aa91aa5b0f3438330000000000000000aa91aa5b0f343833000000000000000007000000030000000000000000000000040000000000000000000000000000000000000000000000000000000000000000000000000000000000000082000000000000000000004000000040000000004b0100002c9f2265020a00004b01000019000000617263686976652f69303030303030303030303030323731660019010000b7594d0502190000190100000a000000666c6f774031303031350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35352e3139372b30303a303000ffffffff1f2700000000000040d1a75b0f34383303020000000001000000de2892800ebe8500000000000000000000000000000000000000000000000000aa91aa5b0f343833aa91aa5b0f3438330000000000000000aa91aa5b0f343833000000000000000007000000030000000000000000000000040000000000000000000000000000000000000000000000000000000000000000000000000000000000000082000000000000000000004000000040000000006e01000080f7382a020a00006e01000029000000617263686976652f6e6432623864313531653965323866626230303030303030303030303032373166002c010000b610017e021900002c0100000a000000666c6f774031303031350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35352e3139372b30303a303000ffffffff1f2700000000000040d1a75b0f34383303020000000001000000de2892800ebe8500000000000000000000000000000000000000000000000000aa91aa5b0f343833aa91aa5b0f3438330000000000000000aa91aa5b0f3438330000000000000000070000000300000000000000000000000400000000000000000000000000000000000000000000000000000000000000000000000100000006000000726567696f6e000200000075730002000000008200000000000000000000400000004000000000260000006e448a1202090000260000000400000072756e73000900000003000000000000000100000040000000000d020000bae0e794020900000d0200001400000061756469742f312f30303030303030303030303100e00100000100000000000000000000000000000000010300000000000000853e21c20d34383300000000000000007461736b2e7375626d6974003132372e302e302e31003132372e302e302e3100003100010800000000000000f02b5c150e34383300000000000000007363686564756c652e66697265003132372e302e302e31003132372e302e302e3100006e696768746c7900010d000000000000008c1523790e34383300000000000000007461736b2e7375626d6974006369003132372e302e302e31000034000111000000000000005473cfc90e34383300000000000000007363686564756c652e6669726500647473733a746f6b656e2d66696c65003132372e302e302e310000666c6f7700011200000000000000b4c0dc0b0f34383300000000000000007461736b2e7375626d697400647473733a746f6b656e2d66696c65003132372e302e302e310000313030313200011400000000000000bc68363d0f34383300000000000000007461736b2e7375626d697400647473733a746f6b656e2d66696c65003132372e302e302e310000313030313400011600000000000000aa91aa5b0f34383300000000000000007363686564756c652e6669726500647473733a746f6b656e2d66696c65003132372e302e302e310000666c6f7700000000400100008001000000090000003132372e302e302e31000100000001000000010000000100000001000000010000000100000001000000010000000100000000000000
133	1	2685575009194039297	69185	2026-12-30 02:18:55.42263+00	\\xfb316b3d02300000720100000100000000000000850000000000000085000000000000005ad49f15adae333a0158adf83d14452502000000010000008500000000000000000000000000000000000000000000000000000000000000000000000000000098044e670f343833000000000700010000000000b40000001290159601010000b4000000364e0000000000000a0000000000000085000000000000000158adf83d144525020000000000000017000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000a00000000000000020000000000000000000000000000000200000000000000000000000000000000000000000000000a00000000000000000000000000000000000000000000000000000036000000e54de95a0208000036000000090000007363686564756c657200c02709000000000080ee36000000000000000000000000000000004000000080
\.


--
-- Data for Name: checkpoint; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.checkpoint (seq, batch_floor, event_floor, event_total, sweeping, kept, meta) FROM stdin;
135	-1	2	10892	f	f	\\x3a09032c01010000b4000000364e0000000000000a000000000000008700000000000000c16b1ae7145eb85c020000000000000017000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000a00000000000000020000000000000000000000000000000200000000000000000000000000000000000000000000000a0000000000000000000000000000000000000000000000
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
3	232	\\x585f0bf502300000e8000000010000000000000001000000000000000300000000000000000000000000000090dfc1472299e974000000000300000001000000000000000000000000000000000000000000000000000000000000000000000000000000eca9a6830d343833000000000600000002000000000000000000000000000000000000000000000000000000000000000000000000000000eca9a6830d343833000000000a00010003000000000000000000000000000000000000000000000000000000000000000000000000000000eca9a6830d343833000000000a00010000000080
4	348	\\x0fb3eef6013000007400000001000000000000000400000000000000040000000000000090dfc1472299e974b9daace3134125c800000000010000000400000000000000000000000000000000000000000000000100000000000000322dbec4a20100007c349a990d3438330000000004000100
6	524	\\x9511178b02300000b0000000010000000000000005000000000000000600000000000000b9daace3134125c80f495d7fd68e4a44000000000200000005000000000000000000000000000000000000000000000000000000000000000000000000000000dcdd6c9b0d343833000000000a00010006000000000000000000000000000000000000000000000000000000000000000000000000000000dcdd6c9b0d343833000000000a00010000000080
8	700	\\x6a96332e02300000b00000000100000000000000070000000000000008000000000000000f495d7fd68e4a44a2f7acba97a25013000000000200000007000000000000000000000000000000000000000000000000000000000000000000000000000000e5786db10d343833000000000a00010008000000000000000000000000000000000000000000000000000000000000000000000000000000e5786db10d343833000000000a00010000000080
9	820	\\xd0bc7c4b0230000078000000010000000000000009000000000000000900000000000000a2f7acba97a250132a702f6a0b3a86a20000000001000000090000000000000000000000000000000000000000000000000000000000000000000000000000003df7deb30d343833000000000a00010000000080
11	1022	\\xe51b7f1802300000ca00000001000000000000000a000000000000000b000000000000002a702f6a0b3a86a225b4546ef46e3ab800000000020000000a000000000000000100000000000000000000000000000000000000000000000000000000000000853e21c20d34383300000000010004000b00000000000000010000000000000001000000000000000100000000000000322dbec4a2010000853e21c20d34383301000000010405000100000001000000090000003132372e302e302e31000100000000000000
12	1138	\\x13a97912013000007400000001000000000000000c000000000000000c0000000000000025b4546ef46e3ab8a2937b207fe0885600000000010000000c00000000000000010000000000000001000000000000000100000000000000322dbec4a2010000a80cd8c40d3438330100000001050600
14	1310	\\xc157eaad01300000ac00000001000000000000000d000000000000000e00000000000000a2937b207fe08856849a76e34c62a88f00000000020000000d00000000000000010000000000000001000000000000000100000000000000322dbec4a2010000c5adc7c80d34383301000000010607010e000000000000000100000000000000000000000000000000000000000000000000000000000000c5adc7c80d3438330000000003070701
15	1452	\\xf76fd73d023000008e00000001000000000000000f000000000000000f00000000000000849a76e34c62a88f8b01b2883a00f19500000000010000000f0000000000000000000000000000000000000000000000000000000000000000000000000000007750a4db0d343833000000000a0001000100008001000000090000003132372e302e302e310001000000
16	1594	\\x7dc099b1023000008e0000000100000000000000100000000000000010000000000000008b01b2883a00f1957331bde52dc9f1910000000001000000100000000000000000000000000000000000000000000000000000000000000000000000000000000cc8f3ee0d343833000000000a0001000100008001000000090000003132372e302e302e310001000000
17	1736	\\x7635a1b3023000008e0000000100000000000000110000000000000011000000000000007331bde52dc9f1913a6f5ac8901f1eb00000000001000000110000000000000000000000000000000000000000000000000000000000000000000000000000003f4b7cf80d343833000000000a0001000100008001000000090000003132372e302e302e310001000000
21	2058	\\xcad2786d02300000420100000100000000000000120000000000000015000000000000003a6f5ac8901f1eb0dc064c709537f4df000000000400000012000000000000000000000000000000000000000000000000000000000000000000000000000000925276090e343833000000000a00010013000000000000000000000000000000000000000000000000000000000000000000000000000000925276090e343833000000000a00010014000000000000000000000000000000000000000000000000000000000000000000000000000000925276090e343833000000000a00010015000000000000000000000000000000000000000000000000000000000000000000000000000000925276090e343833000000000a0001000100008001000000090000003132372e302e302e310001000000010000000100000001000000
28	2560	\\xd90528b002300000f6010000010000000000000016000000000000001c00000000000000dc064c709537f4dfe1ed60c80e5661b1000000000700000016000000000000000000000000000000000000000000000000000000000000000000000000000000f02b5c150e343833000000000a00010017000000000000000200000000000000000000000000000000000000000000000000000000000000f02b5c150e343833000000000100040018000000000000000300000000000000000000000000000000000000000000000000000000000000f02b5c150e343833000000000100010019000000000000000000000000000000000000000000000000000000000000000000000000000000f02b5c150e343833000000000a0001001a000000000000000000000000000000000000000000000000000000000000000000000000000000f02b5c150e343833000000000a0001001b00000000000000020000000000000002000000000000000100000000000000322dbec4a2010000f02b5c150e34383301000000010405001c000000000000000000000000000000000000000000000000000000000000000000000000000000f02b5c150e343833000000000a0001000100008001000000090000003132372e302e302e310001000000010000000100000001000000010000000000000000000000
29	2676	\\x936a4a5d013000007400000001000000000000001d000000000000001d00000000000000e1ed60c80e5661b1e47fbea62e1e93b800000000010000001d00000000000000020000000000000002000000000000000100000000000000322dbec4a2010000e19bf6180e3438330100000001050600
33	2960	\\x75d4bea8013000001c01000001000000000000001e000000000000002100000000000000e47fbea62e1e93b8282de6361e9b494500000000040000001e00000000000000020000000000000002000000000000000100000000000000322dbec4a2010000e2db0e1c0e34383301000000010607011f000000000000000300000000000000000000000000000000000000000000000000000000000000e2db0e1c0e343833000000000101040020000000000000000200000000000000000000000000000000000000000000000000000000000000e2db0e1c0e34383300000000030707012100000000000000030000000000000003000000000000000100000000000000322dbec4a2010000e2db0e1c0e3438330100000001040500
34	3076	\\x99f70d1b0130000074000000010000000000000022000000000000002200000000000000282de6361e9b494544a8cd3cab6c201900000000010000002200000000000000030000000000000003000000000000000100000000000000322dbec4a2010000a29b7e210e3438330100000001050600
39	3420	\\x7c218dd9023000005801000001000000000000002300000000000000270000000000000044a8cd3cab6c201944124b534d619c5700000000050000002300000000000000030000000000000003000000000000000100000000000000322dbec4a2010000e79d33280e343833010000000106070124000000000000000300000000000000000000000000000000000000000000000000000000000000e79d33280e343833000000000307070125000000000000000000000000000000000000000000000000000000000000000000000000000000e79d33280e343833000000000a00010026000000000000000000000000000000000000000000000000000000000000000000000000000000e79d33280e343833000000000a00000027000000000000000000000000000000000000000000000000000000000000000000000000000000e79d33280e343833000000000a00010000000080
42	3682	\\x4aaf13e40230000006010000010000000000000028000000000000002a0000000000000044124b534d619c57796055d8f0ee25ef0000000003000000280000000000000000000000000000000000000000000000000000000000000000000000000000006b4b643e0e343833000000000a000100290000000000000000000000000000000000000000000000000000000000000000000000000000006b4b643e0e343833000000000a0001002a0000000000000000000000000000000000000000000000000000000000000000000000000000006b4b643e0e343833000000000a0001000100008001000000090000003132372e302e302e3100010000000100000001000000
45	3944	\\xf29f6683023000000601000001000000000000002b000000000000002d00000000000000796055d8f0ee25efa6591851d843e72700000000030000002b000000000000000000000000000000000000000000000000000000000000000000000000000000140b504d0e343833000000000a0001002c000000000000000000000000000000000000000000000000000000000000000000000000000000140b504d0e343833000000000a0001002d000000000000000000000000000000000000000000000000000000000000000000000000000000140b504d0e343833000000000a0001000100008001000000090000003132372e302e302e3100010000000100000001000000
48	4206	\\xd65c640c023000000601000001000000000000002e000000000000003000000000000000a6591851d843e727a25561d079dcd0c600000000030000002e0000000000000000000000000000000000000000000000000000000000000000000000000000004e71ae5b0e343833000000000a0001002f0000000000000000000000000000000000000000000000000000000000000000000000000000004e71ae5b0e343833000000000a000100300000000000000000000000000000000000000000000000000000000000000000000000000000004e71ae5b0e343833000000000a0001000100008001000000090000003132372e302e302e3100010000000100000001000000
51	4468	\\x9e45cb8a0230000006010000010000000000000031000000000000003300000000000000a25561d079dcd0c651405f952b684e120000000003000000310000000000000000000000000000000000000000000000000000000000000000000000000000006643d3680e343833000000000a000100320000000000000000000000000000000000000000000000000000000000000000000000000000006643d3680e343833000000000a000100330000000000000000000000000000000000000000000000000000000000000000000000000000006643d3680e343833000000000a0001000100008001000000090000003132372e302e302e3100010000000100000001000000
52	4610	\\x79320e10023000008e00000001000000000000003400000000000000340000000000000051405f952b684e122d985ce74d8c43b90000000001000000340000000000000004000000000000000000000000000000000000000000000000000000000000008c1523790e34383300000000010004000100000001000000090000003132372e302e302e310001000000
53	4752	\\x5d519636023000008e0000000100000000000000350000000000000035000000000000002d985ce74d8c43b981c0693332b421b8000000000100000035000000000000000000000000000000000000000000000000000000000000000000000000000000402cad910e343833000000000a0001000100008001000000090000003132372e302e302e310001000000
56	5014	\\xb4ab4c50023000000601000001000000000000003600000000000000380000000000000081c0693332b421b8057c814d6bc5286b000000000300000036000000000000000000000000000000000000000000000000000000000000000000000000000000b9310aa30e343833000000000a00010037000000000000000000000000000000000000000000000000000000000000000000000000000000b9310aa30e343833000000000a00010038000000000000000000000000000000000000000000000000000000000000000000000000000000b9310aa30e343833000000000a0001000100008001000000090000003132372e302e302e3100010000000100000001000000
59	5276	\\xbeded7c20230000006010000010000000000000039000000000000003b00000000000000057c814d6bc5286b3d21a73616c4732400000000030000003900000000000000000000000000000000000000000000000000000000000000000000000000000044e091bb0e343833000000000a0001003a00000000000000000000000000000000000000000000000000000000000000000000000000000044e091bb0e343833000000000a0001003b00000000000000000000000000000000000000000000000000000000000000000000000000000044e091bb0e343833000000000a0001000100008001000000090000003132372e302e302e3100010000000100000001000000
72	6138	\\x07c2f9fb023000005e03000001000000000000003c0000000000000048000000000000003d21a73616c473244702bcae28df524d000000000d0000003c0000000000000000000000000000000000000000000000000000000000000000000000000000005473cfc90e343833000000000a0001003d0000000000000005000000000000000000000000000000000000000000000000000000000000005473cfc90e34383300000000010004003e0000000000000006000000000000000000000000000000000000000000000000000000000000005473cfc90e34383300000000010001003f0000000000000017270000000000000000000000000000000000000000000000000000000000005473cfc90e3438330000000001000400400000000000000018270000000000000000000000000000000000000000000000000000000000005473cfc90e3438330000000001000400410000000000000019270000000000000000000000000000000000000000000000000000000000005473cfc90e343833000000000100040042000000000000001a270000000000000000000000000000000000000000000000000000000000005473cfc90e343833000000000100010043000000000000001b270000000000000000000000000000000000000000000000000000000000005473cfc90e3438330000000001000100440000000000000000000000000000000000000000000000000000000000000000000000000000005473cfc90e343833000000000a000100450000000000000000000000000000000000000000000000000000000000000000000000000000005473cfc90e343833000000000a0001004600000000000000050000000000000004000000000000000100000000000000322dbec4a20100005473cfc90e34383301000000010405004700000000000000172700000000000005000000000000000100000000000000322dbec4a20100005473cfc90e3438330100000001040500480000000000000000000000000000000000000000000000000000000000000000000000000000005473cfc90e343833000000000a0001000100008001000000090000003132372e302e302e310001000000010000000100000001000000010000000100000001000000010000000100000001000000000000000000000000000000
77	6478	\\xb89a339b0130000054010000010000000000000049000000000000004d000000000000004702bcae28df524d4a340acf166f471b00000000050000004900000000000000172700000000000005000000000000000100000000000000322dbec4a20100008f3165ce0e34383301000000010506004a00000000000000172700000000000005000000000000000100000000000000322dbec4a20100008f3165ce0e34383301000000010607014b00000000000000050000000000000004000000000000000100000000000000322dbec4a20100008f3165ce0e34383301000000010506004c0000000000000017270000000000000000000000000000000000000000000000000000000000008f3165ce0e34383300000000030707014d00000000000000182700000000000006000000000000000100000000000000322dbec4a20100008f3165ce0e3438330100000001040500
81	6766	\\xba9491c6023000002001000001000000000000004e0000000000000051000000000000004a340acf166f471bb574d65a47b34c5000000000040000004e00000000000000050000000000000004000000000000000100000000000000322dbec4a2010000b1ec81d60e34383301000000010607014f000000000000000600000000000000000000000000000000000000000000000000000000000000b1ec81d60e343833000000000b01010e50000000000000000500000000000000000000000000000000000000000000000000000000000000b1ec81d60e34383300000000030707015100000000000000192700000000000007000000000000000100000000000000322dbec4a2010000b1ec81d60e343833010000000104050000000080
84	6994	\\x142ecdc401300000e4000000010000000000000052000000000000005400000000000000b574d65a47b34c5003d39c9a36bf2f2a00000000030000005200000000000000182700000000000006000000000000000100000000000000322dbec4a20100008bf007d90e34383301000000010506005300000000000000182700000000000006000000000000000100000000000000322dbec4a20100008bf007d90e3438330100000001060801540000000000000018270000000000000000000000000000000000000000000000000000000000008bf007d90e3438330000000003080801
88	7278	\\x4d61c415013000001c01000001000000000000005500000000000000580000000000000003d39c9a36bf2f2a5e34b92dc67c447400000000040000005500000000000000192700000000000007000000000000000100000000000000322dbec4a20100004b04b3dc0e34383301000000010506005600000000000000192700000000000007000000000000000100000000000000322dbec4a20100004b04b3dc0e343833010000000106030e5700000000000000192700000000000007000000000000000100000000000000322dbec4a20100004b04b3dc0e3438330100000001030a0e580000000000000019270000000000000000000000000000000000000000000000000000000000004b04b3dc0e34383300000000030a0a0e
94	7674	\\xb97e3df1013000008c010000010000000000000059000000000000005e000000000000005e34b92dc67c4474f7544a6c3f0b174f0000000006000000590000000000000006000000000000000000000000000000000000000000000000000000000000005c83e9de0e34383300000000010103005a0000000000000006000000000000000000000000000000000000000000000000000000000000005c83e9de0e34383300000000010306005b0000000000000007000000000000000000000000000000000000000000000000000000000000005c83e9de0e34383300000000010004005c0000000000000008000000000000000000000000000000000000000000000000000000000000005c83e9de0e34383300000000010004005d00000000000000070000000000000008000000000000000100000000000000322dbec4a20100005c83e9de0e34383301000000010405005e00000000000000080000000000000009000000000000000100000000000000322dbec4a20100005c83e9de0e3438330100000001040500
95	7790	\\xf20dcd62013000007400000001000000000000005f000000000000005f00000000000000f7544a6c3f0b174fd2e29e471d95fdbb00000000010000005f00000000000000080000000000000009000000000000000100000000000000322dbec4a20100002d30fde40e3438330100000001050600
96	7906	\\xd18e03530130000074000000010000000000000060000000000000006000000000000000d2e29e471d95fdbb570381af07dee7f400000000010000006000000000000000070000000000000008000000000000000100000000000000322dbec4a2010000b8172fe50e3438330100000001050600
105	8474	\\x4915bd7b0230000038020000010000000000000061000000000000006900000000000000570381af07dee7f40fc401ea31fb9e1000000000090000006100000000000000080000000000000009000000000000000100000000000000322dbec4a2010000decb70e60e343833010000000106070162000000000000000800000000000000000000000000000000000000000000000000000000000000decb70e60e34383300000000030707016300000000000000070000000000000008000000000000000100000000000000322dbec4a201000036cbe4e60e34383301000000010607016400000000000000070000000000000000000000000000000000000000000000000000000000000036cbe4e60e34383300000000030707016500000000000000060000000000000000000000000000000000000000000000000000000000000036cbe4e60e34383300000000010607006600000000000000000000000000000000000000000000000000000000000000000000000000000036cbe4e60e343833000000000a00000067000000000000001a2700000000000000000000000000000000000000000000000000000000000036cbe4e60e34383300000000010104006800000000000000060000000000000000000000000000000000000000000000000000000000000036cbe4e60e343833000000000307070069000000000000001a270000000000000a000000000000000100000000000000322dbec4a201000036cbe4e60e343833010000000104050000000080
113	8986	\\xb01c0708023000000002000001000000000000006a0000000000000071000000000000000fc401ea31fb9e1039e796db9bf0bef400000000080000006a000000000000001a270000000000000a000000000000000100000000000000322dbec4a2010000db47c9ee0e34383301000000010506006b000000000000001a270000000000000a000000000000000100000000000000322dbec4a2010000db47c9ee0e34383301000000010608016c000000000000001b27000000000000000000000000000000000000000000000000000000000000db47c9ee0e3438330000000001010a0a6d000000000000001b27000000000000000000000000000000000000000000000000000000000000db47c9ee0e34383300000000030a0a0a6e000000000000001a27000000000000000000000000000000000000000000000000000000000000db47c9ee0e34383300000000030808016f000000000000000000000000000000000000000000000000000000000000000000000000000000db47c9ee0e343833000000000a00010070000000000000000000000000000000000000000000000000000000000000000000000000000000db47c9ee0e343833000000000a00000071000000000000000000000000000000000000000000000000000000000000000000000000000000db47c9ee0e343833000000000a00010000000080
114	9128	\\x15a224d7023000008e00000001000000000000007200000000000000720000000000000039e796db9bf0bef42a5452a11c157bd6000000000100000072000000000000001c27000000000000000000000000000000000000000000000000000000000000b4c0dc0b0f34383300000000010002000100000001000000090000003132372e302e302e310001000000
119	9510	\\x97646f0b023000007e0100000100000000000000730000000000000077000000000000002a5452a11c157bd685ed5c6f52a08855000000000500000073000000000000001c270000000000000000000000000000000000000000000000000000000000003f5d192b0f343833000000000102070074000000000000001c270000000000000000000000000000000000000000000000000000000000003f5d192b0f343833000000000307070075000000000000001d270000000000000000000000000000000000000000000000000000000000003f5d192b0f343833000000000100020076000000000000001d270000000000000000000000000000000000000000000000000000000000003f5d192b0f343833000000000102070077000000000000001d270000000000000000000000000000000000000000000000000000000000003f5d192b0f34383300000000030707000100000001000000090000003132372e302e302e31000100000001000000010000000100000001000000
120	9652	\\x29ffd7d3023000008e00000001000000000000007800000000000000780000000000000085ed5c6f52a088559272ba5b29dc37ba000000000100000078000000000000001e27000000000000000000000000000000000000000000000000000000000000bc68363d0f34383300000000010001000100000001000000090000003132372e302e302e310001000000
121	9794	\\xe91e13a0023000008e0000000100000000000000790000000000000079000000000000009272ba5b29dc37bacb755bc94e3c23060000000001000000790000000000000000000000000000000000000000000000000000000000000000000000000000009924334d0f343833000000000a0001000100008001000000090000003132372e302e302e310001000000
132	10536	\\xa5347a3902300000e602000001000000000000007a000000000000008400000000000000cb755bc94e3c23065ad49f15adae333a000000000b0000007a000000000000000000000000000000000000000000000000000000000000000000000000000000aa91aa5b0f343833000000000a0001007b000000000000001f27000000000000000000000000000000000000000000000000000000000000aa91aa5b0f34383300000000010004007c000000000000002027000000000000000000000000000000000000000000000000000000000000aa91aa5b0f34383300000000010001007d00000000000000314e000000000000000000000000000000000000000000000000000000000000aa91aa5b0f34383300000000010004007e00000000000000324e000000000000000000000000000000000000000000000000000000000000aa91aa5b0f34383300000000010004007f00000000000000334e000000000000000000000000000000000000000000000000000000000000aa91aa5b0f34383300000000010004008000000000000000344e000000000000000000000000000000000000000000000000000000000000aa91aa5b0f34383300000000010001008100000000000000354e000000000000000000000000000000000000000000000000000000000000aa91aa5b0f343833000000000100010082000000000000000000000000000000000000000000000000000000000000000000000000000000aa91aa5b0f343833000000000a00010083000000000000000000000000000000000000000000000000000000000000000000000000000000aa91aa5b0f343833000000000a00010084000000000000000000000000000000000000000000000000000000000000000000000000000000aa91aa5b0f343833000000000a0001000100008001000000090000003132372e302e302e31000100000001000000010000000100000001000000010000000100000001000000010000000100000000000000
133	10656	\\xb3ea0e0e02300000780000000100000000000000850000000000000085000000000000005ad49f15adae333a0158adf83d14452500000000010000008500000000000000000000000000000000000000000000000000000000000000000000000000000098044e670f343833000000000700010000000080
134	10772	\\xb236443c01300000740000000200000000000000860000000000000086000000000000000158adf83d14452551ec1b3dad046d23000000000100000086000000000000000000000000000000000000000000000000000000000000000000000000000000bd934377103438330000000006000000
135	10892	\\x0bb9aa1f023000007800000002000000000000008700000000000000870000000000000051ec1b3dad046d23c16b1ae7145eb85c0000000001000000870000000000000000000000000000000000000000000000000000000000000000000000000000008e31adb510343833000000000700010000000080
\.


--
-- Data for Name: head; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.head (epoch, writable, importing, identity, lineage, event_bytes, seen_seq, fork_seq, fork_fence, fork_epoch, lost) FROM stdin;
2	f	f	\\xe84c23cfadc346dc80d5080ef0bae9a8	7724915806704304183/00000001/16391	268435456	0	0	0	0	0
\.


--
-- Data for Name: history; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.history (id, fence, input, finished_ns, size, state, retried, queue, name, labels, record, spec, attempt) FROM stdin;
1	1	\N	3690757128437870021	447	7	f	default	done	\N	\\xf0a8ea5c010202004f000000010000000000000000000000000000000701010000000000000100853e21c20d343833a80cd8c40d343833c5adc7c80d34383300000000000000000000000000000000	\\xe386946301030000e60000000100000000000000b84e2b1c02100000d200000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d007000001000000000000000000000000000000000300000000000000000000000000000004000000646f6e65000700000064656661756c740004000000646f6e6500010000002f0002000000736800020000002d6300260000006563686f206f75747075743b206563686f20726573756c74203e24445453535f524553554c540000020000c06a65f2df890300	\\x742d74a201040000780000000100000000000000010000000401000000000000000100000000000000322dbec4a2010000853e21c20d343833a80cd8c40d343833c5adc7c80d343833060000006167656e743100010000000000000000000000001200000075736167653d31313436304b69422c316d7300
2	2	\N	3690757129835043810	643	7	f	default	extract	{5828084551243153465,-2983815906279813650,-3245246828898134849}	\\x2baba77e010202004f000000020000000000000000000000000000000701010000000000000100f02b5c150e343833e19bf6180e343833e2db0e1c0e34383300000000000000000000000000000000	\\x184ebd0f01030000b50100000200000000000000922491bc02100000a101000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d00700000100000000000000000300000002000000030000000000000000000000000000000700000065787472616374000700000064656661756c7400ffffffff010000002f000500000067726f757000090000006e696768746c79403200080000007363686564756c6500070000006e696768746c790004000000736c6f740018000000323038362d31322d31355430323a31383a34392e3732325a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a34392e3732325a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000070000002f62696e2f736800020000002d6300150000006563686f203432203e24445453535f524553554c54000e020000100000002f746d702f746d705f7a6d736e676b5f00eac117935371080076e9d9ef4eff090030dd15351be11300	\\x406e328801040000780000000200000000000000010000000402000000000000000100000000000000322dbec4a2010000f02b5c150e343833e19bf6180e343833e2db0e1c0e343833060000006167656e743100010000000000000000000000001200000075736167653d31313436304b69422c326d7300
3	3	\N	3690757130038779367	648	7	f	default	load	{5828084551243153465,-2983815906279813650,-3245246828898134849,-5619760855921627293}	\\xc8003445010202004f000000030000000000000000000000000000000701010000000000000100f02b5c150e343833a29b7e210e343833e79d33280e34383300000000000000000000000000000000	\\x5936032d01030000be0100000300000000000000e8b2b00a02100000aa01000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000200000003000000010000000000000000000000040000006c6f6164000700000064656661756c7400ffffffff010000002f000500000067726f757000090000006e696768746c79403200080000007363686564756c6500070000006e696768746c790004000000736c6f740018000000323038362d31322d31355430323a31383a34392e3732325a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a34392e3732325a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000070000002f62696e2f736800020000002d6300190000006361742024445453535f524553554c54532f657874726163740002000000000000000e020000100000002f746d702f746d705f7a6d736e676b5f00eac117935371080076e9d9ef4eff090030dd15351be11300	\\x921b5bfd01040000780000000300000000000000010000000403000000000000000100000000000000322dbec4a2010000e2db0e1c0e343833a29b7e210e343833e79d33280e343833060000006167656e743100010000000000000000000000001200000075736167653d31313436304b69422c336d7300
10007	5	\N	3690757132827046287	633	7	f	lab	sensor	{-3138031592075335699,6258561693197366477,4944115744941543048}	\\xe2ea391902020200630000001727000000000000000000000000000007010100000000000001005473cfc90e3438338f3165ce0e3438338f3165ce0e343833000000000000000000000000000000000000800002000000000000000000000000000000	\\x927e4f8a010300009e010000172700000000000035d7345f021000008a01000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d00700000100000000000000000300000003000000030000000000000000000000000000000600000073656e736f7200030000006c616200ffffffff010000002f000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d630004000000747275650000004020001000000f000000647473733a746f6b656e2d66696c6500e803000000000000	\\xcbc58f4001040000780000001727000000000000010000000405000000000000000100000000000000322dbec4a20100005473cfc90e3438338f3165ce0e3438338f3165ce0e343833060000006167656e743100010000000000000000000000001200000075736167653d31313436304b69422c316d7300
5	4	\N	3690757132963146929	622	7	f	lab	list	{-3138031592075335699,6258561693197366477,4944115744941543048}	\\xa422faf2010202004f0000000500000000000000000000000000000007010100000000000001005473cfc90e3438338f3165ce0e343833b1ec81d60e34383300000000000000000000000000000000	\\x638eae34010300009f010000050000000000000025d6cd04021000008b01000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000000000000000000000000000040000006c69737400030000006c616200ffffffff010000002f000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d6300130000007365712032203e24445453535f524553554c5400000040000f000000647473733a746f6b656e2d66696c6500	\\xd21b271201040000780000000500000000000000010000000404000000000000000100000000000000322dbec4a20100005473cfc90e3438338f3165ce0e343833b1ec81d60e343833060000006167656e743100010000000000000000000000001200000075736167653d31313436304b69422c336d7300
10008	6	\N	3690757133005484171	636	8	f	lab	optional	{-3138031592075335699,6258561693197366477,4944115744941543048}	\\xe2b02fc802020200630000001827000000000000000000000000000008010101000000000001005473cfc90e3438338bf007d90e3438338bf007d90e343833000000000000000000000000000000000000800001000000000000000000000000000000	\\xc13b9fce01030000a10100001827000000000000bd25d37b021000008d01000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000000000000000000000000000080000006f7074696f6e616c00030000006c616200ffffffff010000002f000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d63000500000066616c73650000004020000800000f000000647473733a746f6b656e2d66696c65000100000000000000	\\xc2c8319d01040000780000001827000000000000010000000406000000000000000100000000000000322dbec4a20100008f3165ce0e3438338bf007d90e3438338bf007d90e343833060000006167656e743100010100000000000000000000001200000075736167653d31313538384b69422c316d7300
10009	7	\N	3690757133067027531	670	10	f	lab	never	{-3138031592075335699,6258561693197366477,4944115744941543048}	\\x47ccabfe0202020063000000192700000000000000000000000000000a0e0100000000000001005473cfc90e3438334b04b3dc0e3438334b04b3dc0e343833000000000000000000000000000000000000800004000000000000000000000000000000	\\x6b3d4c5501030000a00100001927000000000000eadd66bc021000008c01000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000000000000000000000000000050000006e6576657200030000006c616200ffffffff010000002f000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d63000500000066616c73650000004020000200000f000000647473733a746f6b656e2d66696c65000500000066616c736500	\\x4811eebb010400009b0000001927000000000000010000000407000000000000000100000000000000322dbec4a2010000b1ec81d60e3438334b04b3dc0e3438334b04b3dc0e343833060000006167656e743100010000000000000000000000003500000075736167653d31313538384b69422c316d733b2074686520636f6e646974696f6e206c656176657320746865207461736b206f757400
8	9	\N	3690757133230459870	806	7	f	lab	each	{-6171357430251365637,-3138031592075335699,6258561693197366477,4944115744941543048,1666310652504334281}	\\xbbf149c9010202004f0000000800000000000000000000000000000007010100000000000001005c83e9de0e3438332d30fde40e343833decb70e60e34383300000000000000000000000000000000	\\xb7ee55aa010300005d020000080000000000000075c36d44021000004902000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000040000000900000003000000010000000000000000000000040000006561636800030000006c616200ffffffff010000002f000a000000647473733a6172726179000100000036000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0010000000445453535f41525241595f434f554e540001000000320010000000445453535f41525241595f494e444558000100000031000e000000445453535f41525241595f4d4158000100000031000e000000445453535f41525241595f4d494e000100000030000f000000445453535f41525241595f5441534b0001000000360009000000445453535f4954454d0001000000320009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d63000f0000006563686f2024445453535f4954454d000500000000000000001043000801000000310006000000000000000f000000647473733a746f6b656e2d66696c6500	\\x5b25508901040000780000000800000000000000010000000409000000000000000100000000000000322dbec4a20100005c83e9de0e3438332d30fde40e343833decb70e60e343833060000006167656e743100010000000000000000000000001200000075736167653d31313538384b69422c316d7300
7	8	\N	3690757133238061878	806	7	f	lab	each	{-6171357430251365637,-3138031592075335699,6258561693197366477,4944115744941543048,1666310652504334281}	\\xb9197067010202004f0000000700000000000000000000000000000007010100000000000001005c83e9de0e343833b8172fe50e34383336cbe4e60e34383300000000000000000000000000000000	\\x05dde373010300005d0200000700000000000000d4fa1803021000004902000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000040000000900000003000000010000000000000000000000040000006561636800030000006c616200ffffffff010000002f000a000000647473733a6172726179000100000036000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0010000000445453535f41525241595f434f554e540001000000320010000000445453535f41525241595f494e444558000100000030000e000000445453535f41525241595f4d4158000100000031000e000000445453535f41525241595f4d494e000100000030000f000000445453535f41525241595f5441534b0001000000360009000000445453535f4954454d0001000000310009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d63000f0000006563686f2024445453535f4954454d000500000000000000001043000801000000300006000000000000000f000000647473733a746f6b656e2d66696c6500	\\xa793974201040000780000000700000000000000010000000408000000000000000100000000000000322dbec4a20100005c83e9de0e343833b8172fe50e34383336cbe4e60e343833060000006167656e743100010000000000000000000000001200000075736167653d31313538384b69422c316d7300
6	\N	\N	3690757133238061878	570	7	f	lab	each	{-3138031592075335699,6258561693197366477,4944115744941543048,1666310652504334281}	\\x95f387d9020202008b0000000600000000000000000000000000000007000100000000000000005473cfc90e3438335c83e9de0e34383336cbe4e60e34383300000000000000000000000000000000000001000200000000000000020000000000000002000000000000000200000000000000000000000000000000000000000000000000000000000000	\\x24c6698d01030000af01000006000000000000009878c5ac021000009b01000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000010000000000000000000000040000006561636800030000006c616200ffffffff010000002f000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d63000f0000006563686f2024445453535f4954454d000500000000000000001041000806000000302d39393939000f000000647473733a746f6b656e2d66696c6500	\N
10010	10	\N	3690757133370476507	640	8	f	lab	regional	{-3138031592075335699,6258561693197366477,4944115744941543048,2977836907923580220,-8972576760683691285,-6908199467691704367}	\\x89bd9605010202004f0000001a27000000000000000000000000000008010101000000000001005473cfc90e343833db47c9ee0e343833db47c9ee0e34383300000000000000000000000000000000	\\xec8c5f1d01030000b90100001a27000000000000240cbb4d02100000a501000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d007000001000000000000000003000000030000000300000003000000000000000000000008000000726567696f6e616c00030000006c616200ffffffff010000002f000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d630011000000746573742024726567696f6e203d20757300060000000000000017270000000000001827000000000000000040000f000000647473733a746f6b656e2d66696c6500	\\x18b6904001040000780000001a2700000000000001000000040a000000000000000100000000000000322dbec4a201000036cbe4e60e343833db47c9ee0e343833db47c9ee0e343833060000006167656e743100010100000000000000000000001200000075736167653d31313538384b69422c316d7300
10011	\N	\N	3690757133370476507	546	10	f	lab	publish	{-3138031592075335699,6258561693197366477,4944115744941543048,4698739788491855869,6127939153820333212}	\\x950ddfae020202006b0000001b2700000000000000000000000000000a0a0100000000000000005473cfc90e3438330000000000000000db47c9ee0e34383300000000000000000000000000000000020080001a2700000000000020000000000000000000000000000000	\\xe10cdd8e01030000b70100001b270000000000008761e5f702100000a301000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000020000000000000000000000070000007075626c69736800030000006c616200ffffffff010000002f000500000067726f75700006000000666c6f77403500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35322e3735305a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35322e3735305a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35322e3735302b30303a30300006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d6300160000006563686f207075626c69736865642024726567696f6e0019270000000000001a270000000000000010400006060f000000647473733a746f6b656e2d66696c6500	\N
10012	\N	\N	3690757134382357823	325	7	t	lab	marked	\N	\\x5f03fc44020202005b0000001c2700000000000000000000000000000700010000000000000000b4c0dc0b0f34383300000000000000003f5d192b0f34383300000000000000000000000000000000010000001d27000000000000	\\xc5b79d6001030000ea0000001c27000000000000f7fb0e8d02100000d600000001000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000000000001000000000000000000000000000000060000006d61726b656400030000006c61620025000000647473732d386230623961643030636161373465656465303061663466303534383537383800010000002f000500000066616c73650000024000c06a65f2df8903000f000000647473733a746f6b656e2d66696c6500	\N
10013	\N	\N	3690757134382357823	341	7	f	lab	marked	{5449109533652455229}	\\x52d135e7010202004f0000001d270000000000001c2700000000000007000100000000000000003f5d192b0f34383300000000000000003f5d192b0f34383300000000000000000000000000000000	\\x01556fc701030000060100001d2700000000000041ad916f02100000f200000001000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000010000000000000001000000000000000000000000000000060000006d61726b656400030000006c61620025000000647473732d386230623961643030636161373465656465303061663466303534383537383800010000002f000b000000647473733a6d61726b6564000700000062792068616e64000500000066616c73650000024000c06a65f2df8903000f000000647473733a746f6b656e2d66696c6500	\N
\.


--
-- Data for Name: label; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.label (hash, id) FROM stdin;
5828084551243153465	2
-2983815906279813650	2
-3245246828898134849	2
5828084551243153465	3
-2983815906279813650	3
-3245246828898134849	3
-5619760855921627293	3
-3138031592075335699	10007
6258561693197366477	10007
4944115744941543048	10007
-3138031592075335699	5
6258561693197366477	5
4944115744941543048	5
-3138031592075335699	10008
6258561693197366477	10008
4944115744941543048	10008
-3138031592075335699	10009
6258561693197366477	10009
4944115744941543048	10009
-6171357430251365637	8
-3138031592075335699	8
6258561693197366477	8
4944115744941543048	8
1666310652504334281	8
-6171357430251365637	7
-3138031592075335699	7
6258561693197366477	7
4944115744941543048	7
1666310652504334281	7
-3138031592075335699	6
6258561693197366477	6
4944115744941543048	6
1666310652504334281	6
-3138031592075335699	10010
6258561693197366477	10010
4944115744941543048	10010
2977836907923580220	10010
-8972576760683691285	10010
-6908199467691704367	10010
-3138031592075335699	10011
6258561693197366477	10011
4944115744941543048	10011
4698739788491855869	10011
6127939153820333212	10011
5449109533652455229	10013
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
9	\\x72656c656173652f34	\\x0aed506e02090000220000000900000072656c656173652f34000000000008000040
9	\\x6d656d62657273	\\xd40ef235020900003e000000070000006d656d62657273001e00000080ee360000000000687474703a2f2f3132372e332e312e313a313833303000000040
9	\\x6c656173655f6d73	\\x6d0e19820209000029000000080000006c656173655f6d730008000000c02709000000000000000040
6	\\x6167656e7431	\\x431c55c301060000fb000000060000006167656e7431000100000000000000322dbec4a20100000101000002000a000200ffffffff06000000647473733a320006000000647473733a330006000000647473733a34000a000000647473733a66696c6573000e000000647473733a6f6e3a6167656e7431000a000000647473733a6f6e3a766d0010000000647473733a70726566657463683a3332000c000000647473733a736563726574730013000000647473733a74616b65733a636f6d6d616e6473000e000000647473733a757365723a726f6f7400d007000000000000030000006370750000906be205000000060000006d656d6f727900
7	\\x647473732d32613063383430326239353331373265363563623034386339333231636232642f31	\\x044ce4ad020700009300000027000000647473732d32613063383430326239353331373265363563623034386339333231636232642f310025000000647473732d326130633834303262393533313732653635636230343863393332316362326400bd855bc81cbb194a0a00000000000000853e21c20d34383301000000010000000000000000000000010000000000000040
5	\\x64656661756c7400646f6e65	\\x59f328ea01050000350000000c00000064656661756c7400646f6e650001000000000000003e0cea905e54842ec5adc7c80d343833
9	\\x73686172652f712f6d61696c	\\x7dca996102090000580000000c00000073686172652f712f6d61696c0033000000d8a7091d0216000033000000000000000002000000640000000100000060ea000000000000020000000300000001000000004002000040
9	\\x73686172652f6b2f6462	\\x442b611202090000560000000a00000073686172652f6b2f64620033000000da4b98e0021600003300000000000000000100000000000000000000000000000000000000000000000000000000010000004002000040
7	\\x647473732d32306265643933613532663164343230346665643564663834653562636130362f31	\\x8c13229b020700009300000027000000647473732d32306265643933613532663164343230346665643564663834653562636130362f310025000000647473732d3230626564393361353266316434323034666564356466383465356263613036002f78d2010c01c1af1500000000000000925276090e34383301000000000000000000000000000000010000000000000040
9	\\x7a6f6e652f4575726f70652f4265726c696e	\\xc4a133f70209000025090000120000007a6f6e652f4575726f70652f4265726c696e00fa080000545a6966320000000000000000000000000000000000000900000009000000000000008f0000000900000012800000009b0c17609bd5daf09cd9ae909da4b5909eb990909f849790c8097190cce74b10cda91790cea24310cf923410d0822510d1721610d1b69600d258be80d2a14f10d3631b90d44b2390d539d120d567e790d5a87300d629b410d72c1a10d8099610d902c190d9e97810134d44101433fa901523eb901613dc901703cd9017f3be9018e3af9019d3a0901ac391901bbcbd101cacae101d9c9f101e8c90101f7c8110206c7210215c6310224c5410233c4510242c3610251c2710260c18102705439027f5349028e5259029d516902ac507902bb4f8902ca4e9902d94da902e84cb902f74bc903064ad90315dd9103272b410333dbb1034529610351d9d103632781036fd7f10381b949038dd611039fb76903abd43103bdb58903ca65f903dbb3a903e8641903f9b1c9040662390418439104246059043641b104425e7904543fd104605c9904723df1047eee6104903c11049cec8104ae3a3104baeaa104cccbf904d8e8c104eaca1904f6e6e10508c839051578a90526c659053376c90544c479055174e90562c299056f730905815461058d7129059f528105ab6f4905bd50a105ca011105db4ec105e7ff3105f94ce10605fd510617dea90623fb710635dcc90641f9910653dae906608b590671d909067e8979068fd729069c879906add54906ba85b906cc671106d883d906ea653106f681f907086351071513c107266171073311e107445f91075110010762f159076f0e210780ef79078d0c41079eed9907ab0a6107bcebb907c99c2907dae9d907e79a4907f8e7f90020102030403040304030403040305010403040306010403040304070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070800000c88000000001c20010400000e10000900001c20010400000e10000900002a30010d00002a30010d00001c20010400000e1000094c4d540043455354004345540043454d5400000000010100010101000000000000000101545a6966320000000000000000000000000000000000000900000009000000000000008f0000000900000012ffffffff6fa261f8ffffffff9b0c1760ffffffff9bd5daf0ffffffff9cd9ae90ffffffff9da4b590ffffffff9eb99090ffffffff9f849790ffffffffc8097190ffffffffcce74b10ffffffffcda91790ffffffffcea24310ffffffffcf923410ffffffffd0822510ffffffffd1721610ffffffffd1b69600ffffffffd258be80ffffffffd2a14f10ffffffffd3631b90ffffffffd44b2390ffffffffd539d120ffffffffd567e790ffffffffd5a87300ffffffffd629b410ffffffffd72c1a10ffffffffd8099610ffffffffd902c190ffffffffd9e9781000000000134d4410000000001433fa90000000001523eb90000000001613dc90000000001703cd900000000017f3be900000000018e3af900000000019d3a090000000001ac39190000000001bbcbd10000000001cacae10000000001d9c9f10000000001e8c9010000000001f7c811000000000206c721000000000215c631000000000224c541000000000233c451000000000242c361000000000251c271000000000260c181000000000270543900000000027f534900000000028e525900000000029d51690000000002ac50790000000002bb4f890000000002ca4e990000000002d94da90000000002e84cb90000000002f74bc90000000003064ad9000000000315dd910000000003272b41000000000333dbb10000000003452961000000000351d9d1000000000363278100000000036fd7f1000000000381b94900000000038dd61100000000039fb7690000000003abd4310000000003bdb5890000000003ca65f90000000003dbb3a90000000003e864190000000003f9b1c900000000040662390000000004184391000000000424605900000000043641b10000000004425e790000000004543fd10000000004605c990000000004723df100000000047eee610000000004903c1100000000049cec810000000004ae3a310000000004baeaa10000000004cccbf90000000004d8e8c10000000004eaca190000000004f6e6e1000000000508c83900000000051578a9000000000526c65900000000053376c9000000000544c47900000000055174e9000000000562c29900000000056f7309000000000581546100000000058d712900000000059f52810000000005ab6f490000000005bd50a10000000005ca01110000000005db4ec10000000005e7ff310000000005f94ce1000000000605fd51000000000617dea9000000000623fb71000000000635dcc9000000000641f991000000000653dae90000000006608b59000000000671d90900000000067e897900000000068fd72900000000069c87990000000006add5490000000006ba85b90000000006cc67110000000006d883d90000000006ea65310000000006f681f9000000000708635100000000071513c1000000000726617100000000073311e10000000007445f910000000007511001000000000762f15900000000076f0e21000000000780ef7900000000078d0c4100000000079eed990000000007ab0a610000000007bcebb90000000007c99c290000000007dae9d90000000007e79a490000000007f8e7f90020102030403040304030403040305010403040306010403040304070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070807080708070800000c88000000001c20010400000e10000900001c20010400000e10000900002a30010d00002a30010d00001c20010400000e1000094c4d540043455354004345540043454d54000000000101000101010000000000000001010a4345542d31434553542c4d332e352e302c4d31302e352e302f330a00000040
9	\\x7363686564756c652f6e696768746c79	\\x3fadac920209000074020000100000007363686564756c652f6e696768746c79004b0200002138d8c4021100004b020000070000006e696768746c790006000000406461696c7900ffffffff0d0000004575726f70652f4265726c696e00ffffffff00000000000000000000000000000000000000000000000000a656cfcfee380000000000000000db0100003930dbd302100000e900000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d00700000100000000000000000000000000000000030000000000000000000000000000000700000065787472616374000700000064656661756c7400ffffffff010000002f00070000002f62696e2f736800020000002d6300150000006563686f203432203e24445453535f524553554c54000e020000100000002f746d702f746d705f7a6d736e676b5f00eac117935371080076e9d9ef4eff090030dd15351be11300a048522902100000f200000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000000000003000000010000000000000000000000040000006c6f6164000700000064656661756c7400ffffffff010000002f00070000002f62696e2f736800020000002d6300190000006361742024445453535f524553554c54532f657874726163740000000000000000400e020000100000002f746d702f746d705f7a6d736e676b5f00eac117935371080076e9d9ef4eff090030dd15351be11300020000400200000000000040
9	\\x776f726b666c6f772f6e696768746c79	\\x3b69c5eb02090000c500000010000000776f726b666c6f772f6e696768746c79009c00000062a76cb8021a00009c000000ffffffff6b0000006377643a202f0a7461736b733a207b657874726163743a20276563686f203432203e24445453535f524553554c54272c206c6f61643a207b72756e3a20276361742024445453535f524553554c54532f65787472616374272c2061667465723a20657874726163747d7d0a00ffffffffffffffffffffffff0000000004496bdee5f5caec0000004000000040
7	\\x647473732d66396266333463396537636333663231303237626465643336313936333330352f31	\\x28cade10020700009300000027000000647473732d66396266333463396537636333663231303237626465643336313936333330352f310025000000647473732d663962663334633965376363336632313032376264656433363139363333303500fb28ac45f97fb5c31a00000000000000f02b5c150e34383301000000000000000000000000000000010000000000000040
9	\\x736c6f74732f6e696768746c79	\\x5e0656a4020900009a0000000d000000736c6f74732f6e696768746c79007400000038ec4b110212000074000000925276090e343833925276090e343833000080f251150e343833020000000000000000000000000000000100000000000000000000000000000000000000000000001200000000000000000000000000000001020000000000000002000040925276090e3438330000000040
9	\\x67726f75702f6e696768746c794032	\\xfabc38da02090000710000000f00000067726f75702f6e696768746c7940320049000000036a326b02140000490000000123000000000000000200000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000004000000040
10	\\x617263686976652f73373239393766343337646335656336396233333833343065313535316632383030303030303030303030303030303032	\\x6cafe37c020a00006401000039000000617263686976652f7337323939376634333764633565633639623333383334306531353531663238303030303030303030303030303030303200120100000a5b8f0c0219000012010000090000006e696768746c79403200070000006e696768746c7900070000006e696768746c7900ffffffff0700000064656661756c74001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000ffffffff020000000000000080f251150e3438330303000000000100000004496bdee5f5caec000000000000000000000000000000000000000000000000f02b5c150e343833f02b5c150e343833e79d33280e343833f02b5c150e343833e79d33280e34383302000000000000000000000000000000000000000000000000000000020000000000000000000000000000000000000000000000000000000000000019000000000000000000004000000040
10	\\x617263686976652f746233333833343065313535316632383030303030303030303030303030303032	\\x24bbd357020a00005401000029000000617263686976652f74623333383334306531353531663238303030303030303030303030303030303200120100000a5b8f0c0219000012010000090000006e696768746c79403200070000006e696768746c7900070000006e696768746c7900ffffffff0700000064656661756c74001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000ffffffff020000000000000080f251150e3438330303000000000100000004496bdee5f5caec000000000000000000000000000000000000000000000000f02b5c150e343833f02b5c150e343833e79d33280e343833f02b5c150e343833e79d33280e34383302000000000000000000000000000000000000000000000000000000020000000000000000000000000000000000000000000000000000000000000019000000000000000000004000000040
10	\\x617263686976652f6930303030303030303030303030303032	\\xed70e113020a00004401000019000000617263686976652f693030303030303030303030303030303200120100000a5b8f0c0219000012010000090000006e696768746c79403200070000006e696768746c7900070000006e696768746c7900ffffffff0700000064656661756c74001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000ffffffff020000000000000080f251150e3438330303000000000100000004496bdee5f5caec000000000000000000000000000000000000000000000000f02b5c150e343833f02b5c150e343833e79d33280e343833f02b5c150e343833e79d33280e34383302000000000000000000000000000000000000000000000000000000020000000000000000000000000000000000000000000000000000000000000019000000000000000000004000000040
10	\\x617263686976652f6e3463333833366339653935616335343930303030303030303030303030303032	\\xfe25edc9020a00005401000029000000617263686976652f6e346333383336633965393561633534393030303030303030303030303030303200120100000a5b8f0c0219000012010000090000006e696768746c79403200070000006e696768746c7900070000006e696768746c7900ffffffff0700000064656661756c74001d000000323038362d31322d31355430333a31383a34392e3732322b30313a303000ffffffff020000000000000080f251150e3438330303000000000100000004496bdee5f5caec000000000000000000000000000000000000000000000000f02b5c150e343833f02b5c150e343833e79d33280e343833f02b5c150e343833e79d33280e34383302000000000000000000000000000000000000000000000000000000020000000000000000000000000000000000000000000000000000000000000019000000000000000000004000000040
9	\\x75736167652f34323731372f302f34333465393838626563336633616162	\\x6234555402090000880000001e00000075736167652f34323731372f302f343334653938386265633366336161620051000000dda600000000000000000000000700000064656661756c740003000000000000000300000000000000ab01000000000000000000000000000006000000000000000000000000000000000000000000000000000040
9	\\x746f6b656e2f6369	\\x7378af1802090000a200000008000000746f6b656e2f63690081000000b54532740215080081000000020000006369000301000000040000006d61696c00000000001835bfb1857166cb0f48350d2e97301b9d2c783d4b7892e83953304cb93b4e5a140b504d0e3438330000000000000000785b9a2a22beea154687fce80140b1c64060c95d16a6ed3497d0aed3d2d5f75b544d5f4d0e3438330000004000000040
9	\\x746f6b656e2f676f6e65	\\x95830c6c02090000750000000a000000746f6b656e2f676f6e650052000000eea747d3021502005200000004000000676f6e650002000000000000000000000000000000000000000000000000000000000000000000000000000000004e71ae5b0e34383300000000000000000000004000000040
9	\\x61756469742f342f303030303030303030303031	\\xe859fcbd02090000690300001400000061756469742f342f303030303030303030303031003c0300000100000000000000000000000000000000040100000000000000dcdd6c9b0d343833000000000000000063656c6c2e616464006c6f63616c0000003120687474703a2f2f3132372e332e312e323a313833303000040200000000000000e5786db10d343833000000000000000071756575652e706c616365006c6f63616c000000776573742063656c6c2031000404000000000000007750a4db0d343833000000000000000071756575652e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920322c2072617465203130302f36303030306d733a312c206d61785f77616974696e6720322c207765696768742033006d61696c000405000000000000000cc8f3ee0d343833000000000000000071756575652e7061757365003132372e302e302e31003132372e302e302e3100006d61696c000406000000000000003f4b7cf80d34383300000000000000006c696d69742e736574003132372e302e302e31003132372e302e302e3100636f6e63757272656e637920312c20736861726564207472756500646200040700000000000000925276090e34383300000000000000007363686564756c652e637265617465003132372e302e302e31003132372e302e302e3100006e696768746c79000409000000000000006b4b643e0e3438330000000000000000746f6b656e2e637265617465003132372e302e302e31003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900040a00000000000000140b504d0e3438330000000000000000746f6b656e2e726f7461746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65207375626d69747465723b20717565756573206d61696c00636900040b000000000000004e71ae5b0e3438330000000000000000746f6b656e2e63726561746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65206f70657261746f7200676f6e6500040c000000000000006643d3680e3438330000000000000000746f6b656e2e7265766f6b6500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65206f70657261746f7200676f6e650000000040
7	\\x647473732d30383335636234633938616238336361393939306135396531323536373938612f310a35353330323236363231666534333062	\\x8241165002070000b500000038000000647473732d30383335636234633938616238336361393939306135396531323536373938612f310a353533303232363632316665343330620036000000647473732d30383335636234633938616238336361393939306135396531323536373938610a3535333032323636323166653433306200dbd52b27720583fe34000000000000008c1523790e34383301000000040000000000000000000000010000000000000040
9	\\x746f6b656e2f6c6162	\\x49c23774020900008600000009000000746f6b656e2f6c616200640000009ad8f5190215100064000000030000006c6162000301000000030000006c61620001000000060000006e6f626f6479004bfe9c7bcce68052a147382fd986614e05fc221d272300cb407165881f279352b9310aa30e34383300000000000000000000004000000040
9	\\x746f6b656e73	\\x160c18f8020900004f00000006000000746f6b656e73003000000022f6189a5d5bd00d70f9eabdff97c31122b76379685882232b1102e8681d7bd9b9310aa30e343833350000000000000001000040
9	\\x63656c6c73	\\x6d57101c02090000840100000500000063656c6c73006601000040599262021700006601000067aef50a2b7ed6ee00000000a9ccdc927fdc2b69c0d92b4247d9f4359c39c8470000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000009000000000000000000000000000000000000000000000000000000000000000000000000000000020000000016000000687474703a2f2f3132372e332e312e313a313833303000e84c23cfadc346dc80d5080ef0bae9a80116000000687474703a2f2f3132372e332e312e323a313833303000062b9702516da3a96285bf6a8e3f2c28010000000400000077657374000300000000000000010000000100000000fd45b8bfda3a2a92000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000ffffffff0000004004000040
7	\\x647473732d64393938366364666562386339376534336235653264373864336165316139342f34	\\x20c0917b020700009300000027000000647473732d64393938366364666562386339376534336235653264373864336165316139342f340025000000647473732d643939383663646665623863393765343362356532643738643361653161393400a5167f80c515956a3b0000000000000044e091bb0e34383301000000000000000000000000000000010000000000000040
10	\\x617263686976652f6e6639373134393862646238633866383330303030303030303030303030303035	\\x451acaa0020a00006a01000029000000617263686976652f6e6639373134393862646238633866383330303030303030303030303030303035002801000097d57118021900002801000006000000666c6f7740350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35322e3735302b30303a303000ffffffff0500000000000000808fcdc90e34383303040000000001000000de2892800ebe85000000000000000000010000000000000000000000000000005473cfc90e3438335473cfc90e343833db47c9ee0e3438335473cfc90e343833db47c9ee0e343833070000000000000000000000000000000000000000000000000000000400000001000000000000000200000000000000000000000100000006000000726567696f6e0002000000657500000000000044000000000000000000004000000040
9	\\x75736167652f34323731372f346163666433313536633562396533392f39393337343232666635323439623962	\\x8826a12202090000a20000002d00000075736167652f34323731372f346163666433313536633562396533392f39393337343232666635323439623962005c000000dda60000000000000f000000647473733a746f6b656e2d66696c6500030000006c61620007000000000000000700000000000000c403000000000000000000000000000009000000000000000000000000000000000000000000000000000040
7	\\x647473732d31626335373135643637373230626564616434366566353631333765353936612f31	\\x680c0ffa020700009300000027000000647473732d31626335373135643637373230626564616434366566353631333765353936612f310025000000647473732d316263353731356436373732306265646164343665663536313337653539366100730ff3a98bea5b237200000000000000b4c0dc0b0f343833010000001c2700000000000000000000010000000000000040
5	\\x6c616200647473733a746f6b656e2d66696c651f647473732d3862306239616430306361613734656564653030616634663035343835373838	\\xcad38cfb0105000062000000390000006c616200647473733a746f6b656e2d66696c651f647473732d3862306239616430306361613734656564653030616634663035343835373838001d27000000000000fec10bb4bba0ad943f5d192b0f343833
7	\\x647473732d36356338366661363335393732353135636137323564386335376634333236652f31	\\xc6909c89020700009300000027000000647473732d36356338366661363335393732353135636137323564386335376634333236652f310025000000647473732d36356338366661363335393732353135636137323564386335376634333236650073584ba2ceb3585b77000000000000003f5d192b0f343833010000001d2700000000000000000000010000000000000040
9	\\x61756469742f332f303030303030303030303031	\\xec56189102090000980000001400000061756469742f332f303030303030303030303031006b000000010000000000000000000000000000000003130000000000000065d49c2a0f34383300000000000000007461736b2e6d61726b00647473733a746f6b656e2d66696c65003132372e302e302e31006173207461736b2031303031333a2062792068616e640031303031320000000040
7	\\x647473732d30643132373335373261343364383666316631663266313164626366613030332f31	\\xf4c289e5020700009300000027000000647473732d30643132373335373261343364383666316631663266313164626366613030332f310025000000647473732d30643132373335373261343364383666316631663266313164626366613030330021f315ba48e7f96d7800000000000000bc68363d0f343833010000001e2700000000000000000000010000000000000040
9	\\x73686172652f712f6c6162	\\xff23cbab020900007f0000000b00000073686172652f712f6c6162005b000000f942f354021600005b0000000000000000000000000000000000000000000000000000000000000000000000000100010000404006000000000000000000000000000080ee3600000000000500000000000000010000000000000002000040
9	\\x61756469742f342f303030303030303030303032	\\x4d54bc8402090000b40100001400000061756469742f342f3030303030303030303030320087010000010c000000000000006643d3680e343833040e00000000000000402cad910e343833000000000000000071756575652e73657400647473733a746f6b656e2d66696c65003132372e302e302e310064656661756c745f74696d656f75745f6d7320333630303030302c206d61785f7072696f7269747920352c20666169725f6279206f776e6572006c616200040f00000000000000b9310aa30e3438330000000000000000746f6b656e2e63726561746500647473733a746f6b656e2d66696c65003132372e302e302e3100726f6c65207375626d69747465723b2072756e206173206e6f626f64793b20717565756573206c6162006c61620004100000000000000044e091bb0e34383300000000000000007363686564756c652e63726561746500647473733a746f6b656e2d66696c65003132372e302e302e310000666c6f77000415000000000000009924334d0f343833000000000000000071756575652e706175736500647473733a746f6b656e2d66696c65003132372e302e302e3100006c61620000000040
7	\\x647473732d34356438333239616536373630316337336634303138626331326430306339632f31	\\x7412b2e1020700009300000027000000647473732d34356438333239616536373630316337336634303138626331326430306339632f310025000000647473732d343564383332396165363736303163373366343031386263313264303063396300ed46e0367260e5448300000000000000aa91aa5b0f34383301000000000000000000000000000000010000000000000040
9	\\x67726f75702f666c6f77403130303135	\\x875ff38c02090000830000001000000067726f75702f666c6f77403130303135005a000000efe5bbb4021400005a000000017a0000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000006000040399e5b6c15d3cf4a9b9b24f52f4237990100000040
9	\\x7363686564756c652f666c6f77	\\xe542908b02090000bc0600000d0000007363686564756c652f666c6f770096060000dde574f5021100009606000004000000666c6f77000a0000003020302032392032202a00ffffffffffffffffffffffff00000000000000000000000000000000000000000000000000a656cfcfee38000000000000000033060000ab19271502100000d900000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000100000003000000000000000000000000000000040000006c69737400030000006c616200ffffffff010000002f0006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d6300130000007365712032203e24445453535f524553554c5400000040000f000000647473733a746f6b656e2d66696c650015d2db7f02100000e900000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000100000003000000010000000000000000000000040000006561636800030000006c616200ffffffff010000002f0006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d63000f0000006563686f2024445453535f4954454d000000000000000040001041000806000000302d39393939000f000000647473733a746f6b656e2d66696c6500c9ab8bab02100000d800000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d00700000100000000000000000000000001000000030000000000000000000000000000000600000073656e736f7200030000006c616200ffffffff010000002f0006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d630004000000747275650000004020001000000f000000647473733a746f6b656e2d66696c6500e803000000000000ece6935302100000db00000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000100000003000000000000000000000000000000080000006f7074696f6e616c00030000006c616200ffffffff010000002f0006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d63000500000066616c73650000004020000800000f000000647473733a746f6b656e2d66696c650001000000000000008181e21802100000da00000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000100000003000000000000000000000000000000050000006e6576657200030000006c616200ffffffff010000002f0006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d63000500000066616c73650000004020000200000f000000647473733a746f6b656e2d66696c65000500000066616c73650064a0f92102100000f300000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d007000001000000000000000000000000010000000300000003000000000000000000000008000000726567696f6e616c00030000006c616200ffffffff010000002f0006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d630011000000746573742024726567696f6e203d20757300010000000000004002000000000000400300000000000040000040000f000000647473733a746f6b656e2d66696c6500d02e258502100000f100000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000100000003000000020000000000000000000000070000007075626c69736800030000006c616200ffffffff010000002f0006000000726567696f6e0002000000657500070000002f62696e2f736800020000002d6300160000006563686f207075626c69736865642024726567696f6e00040000000000004005000000000000400010400006060f000000647473733a746f6b656e2d66696c6500020000400700000000000040
9	\\x776f726b666c6f772f666c6f77	\\x2e13986c02090000430200000d000000776f726b666c6f772f666c6f77001d0200003322de68021a00001d020000ffffffffd10100006e616d653a20666c6f770a7363686564756c653a207b63726f6e3a20223020302032392032202a222c20747a3a205554432c20626567696e3a2022323130302d30312d30315430303a30303a30305a227d0a7365743a207b726567696f6e3a2065757d0a71756575653a206c61620a6377643a202f0a7461736b733a0a20206c6973743a207b72756e3a207365712032203e24445453535f524553554c547d0a2020656163683a207b72756e3a206563686f2024445453535f4954454d2c20666f725f656163683a206c6973747d0a202073656e736f723a207b756e74696c3a202274727565222c2065766572793a2031737d0a20206f7074696f6e616c3a207b72756e3a202266616c7365222c20616c6c6f775f6661696c7572653a20747275657d0a20206e657665723a207b72756e3a202266616c7365222c2069663a202266616c7365227d0a2020726567696f6e616c3a207b72756e3a20746573742024726567696f6e203d2075732c2061667465723a205b656163682c2073656e736f722c206f7074696f6e616c5d7d0a20207075626c6973683a207b72756e3a206563686f207075626c69736865642024726567696f6e2c206a6f696e3a205b6e657665722c20726567696f6e616c5d7d0a00ffffffff0700000064656661756c7400ffffffff0100000006000000726567696f6e000200000065750000de2892800ebe85000000004000000040
7	\\x647473732d32386338316632316166353836613431343231303561653038396436663537362f31	\\x7ca1b4d6020700009300000027000000647473732d32386338316632316166353836613431343231303561653038396436663537362f310025000000647473732d323863383166323161663538366134313432313035616530383964366635373600d33564f715235a8b45000000000000005473cfc90e34383301000000000000000000000000000000010000000000000040
9	\\x67726f75702f666c6f774035	\\x645238ed02090000860000000c00000067726f75702f666c6f774035006100000093934b940214000061000000016c000000000000000400000000000000010000000000000000000000000000000200000000000000000000000000000000000000000000000a000040399e5b6c15d3cf4a9b9b24f52f423799010000000000000000000040
10	\\x617263686976652f73396264636561623639666136393065336233333833343065633963643866383030303030303030303030303030303035	\\x80446fb3020a00006701000039000000617263686976652f733962646365616236396661363930653362333338333430656339636438663830303030303030303030303030303030350015010000996e2232021900001501000006000000666c6f7740350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35322e3735302b30303a303000ffffffff0500000000000000808fcdc90e34383303040000000001000000de2892800ebe85000000000000000000010000000000000000000000000000005473cfc90e3438335473cfc90e343833db47c9ee0e3438335473cfc90e343833db47c9ee0e34383307000000000000000000000000000000000000000000000000000000040000000100000000000000020000000000000000000000000000000000000044000000000000000000004000000040
10	\\x617263686976652f746233333833343065633963643866383030303030303030303030303030303035	\\x4bcef68d020a00005701000029000000617263686976652f7462333338333430656339636438663830303030303030303030303030303030350015010000996e2232021900001501000006000000666c6f7740350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35322e3735302b30303a303000ffffffff0500000000000000808fcdc90e34383303040000000001000000de2892800ebe85000000000000000000010000000000000000000000000000005473cfc90e3438335473cfc90e343833db47c9ee0e3438335473cfc90e343833db47c9ee0e34383307000000000000000000000000000000000000000000000000000000040000000100000000000000020000000000000000000000000000000000000044000000000000000000004000000040
10	\\x617263686976652f6930303030303030303030303030303035	\\x34f809cf020a00004701000019000000617263686976652f69303030303030303030303030303030350015010000996e2232021900001501000006000000666c6f7740350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35322e3735302b30303a303000ffffffff0500000000000000808fcdc90e34383303040000000001000000de2892800ebe85000000000000000000010000000000000000000000000000005473cfc90e3438335473cfc90e343833db47c9ee0e3438335473cfc90e343833db47c9ee0e34383307000000000000000000000000000000000000000000000000000000040000000100000000000000020000000000000000000000000000000000000044000000000000000000004000000040
9	\\x736c6f74732f666c6f77	\\x97317d7102090000970000000a000000736c6f74732f666c6f770074000000a2a1e9b3021200007400000044e091bb0e34383344e091bb0e343833000040d1a75b0f3438331f27000000000000000000000000000002000000000000000000000000000000000000000000000038000000000000000000000000000000011f270000000000000200004044e091bb0e3438330000000040
9	\\x72756e2f666c6f77403130303135	\\xc735907f02090000530100000e00000072756e2f666c6f77403130303135002c010000b610017e021900002c0100000a000000666c6f774031303031350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35352e3139372b30303a303000ffffffff1f2700000000000040d1a75b0f34383303020000000001000000de2892800ebe8500000000000000000000000000000000000000000000000000aa91aa5b0f343833aa91aa5b0f3438330000000000000000aa91aa5b0f3438330000000000000000070000000300000000000000000000000400000000000000000000000000000000000000000000000000000000000000000000000100000006000000726567696f6e0002000000757300020000000082000000000000000000004000000040
10	\\x617263686976652f73396264636561623639666136393065336233333833343066356261376431343030303030303030303030303032373166	\\xd6bf248b020a00006b01000039000000617263686976652f733962646365616236396661363930653362333338333430663562613764313430303030303030303030303030323731660019010000b7594d0502190000190100000a000000666c6f774031303031350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35352e3139372b30303a303000ffffffff1f2700000000000040d1a75b0f34383303020000000001000000de2892800ebe8500000000000000000000000000000000000000000000000000aa91aa5b0f343833aa91aa5b0f3438330000000000000000aa91aa5b0f343833000000000000000007000000030000000000000000000000040000000000000000000000000000000000000000000000000000000000000000000000000000000000000082000000000000000000004000000040
10	\\x617263686976652f746233333833343066356261376431343030303030303030303030303032373166	\\x9bf34d69020a00005b01000029000000617263686976652f7462333338333430663562613764313430303030303030303030303030323731660019010000b7594d0502190000190100000a000000666c6f774031303031350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35352e3139372b30303a303000ffffffff1f2700000000000040d1a75b0f34383303020000000001000000de2892800ebe8500000000000000000000000000000000000000000000000000aa91aa5b0f343833aa91aa5b0f3438330000000000000000aa91aa5b0f343833000000000000000007000000030000000000000000000000040000000000000000000000000000000000000000000000000000000000000000000000000000000000000082000000000000000000004000000040
10	\\x617263686976652f6930303030303030303030303032373166	\\x2c9f2265020a00004b01000019000000617263686976652f69303030303030303030303030323731660019010000b7594d0502190000190100000a000000666c6f774031303031350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35352e3139372b30303a303000ffffffff1f2700000000000040d1a75b0f34383303020000000001000000de2892800ebe8500000000000000000000000000000000000000000000000000aa91aa5b0f343833aa91aa5b0f3438330000000000000000aa91aa5b0f343833000000000000000007000000030000000000000000000000040000000000000000000000000000000000000000000000000000000000000000000000000000000000000082000000000000000000004000000040
10	\\x617263686976652f6e6432623864313531653965323866626230303030303030303030303032373166	\\x80f7382a020a00006e01000029000000617263686976652f6e6432623864313531653965323866626230303030303030303030303032373166002c010000b610017e021900002c0100000a000000666c6f774031303031350004000000666c6f770004000000666c6f77000f000000647473733a746f6b656e2d66696c6500030000006c6162001d000000323038362d31322d31355430323a31383a35352e3139372b30303a303000ffffffff1f2700000000000040d1a75b0f34383303020000000001000000de2892800ebe8500000000000000000000000000000000000000000000000000aa91aa5b0f343833aa91aa5b0f3438330000000000000000aa91aa5b0f3438330000000000000000070000000300000000000000000000000400000000000000000000000000000000000000000000000000000000000000000000000100000006000000726567696f6e0002000000757300020000000082000000000000000000004000000040
9	\\x72756e73	\\x6e448a1202090000260000000400000072756e73000900000003000000000000000100000040
9	\\x61756469742f312f303030303030303030303031	\\xbae0e794020900000d0200001400000061756469742f312f30303030303030303030303100e00100000100000000000000000000000000000000010300000000000000853e21c20d34383300000000000000007461736b2e7375626d6974003132372e302e302e31003132372e302e302e3100003100010800000000000000f02b5c150e34383300000000000000007363686564756c652e66697265003132372e302e302e31003132372e302e302e3100006e696768746c7900010d000000000000008c1523790e34383300000000000000007461736b2e7375626d6974006369003132372e302e302e31000034000111000000000000005473cfc90e34383300000000000000007363686564756c652e6669726500647473733a746f6b656e2d66696c65003132372e302e302e310000666c6f7700011200000000000000b4c0dc0b0f34383300000000000000007461736b2e7375626d697400647473733a746f6b656e2d66696c65003132372e302e302e310000313030313200011400000000000000bc68363d0f34383300000000000000007461736b2e7375626d697400647473733a746f6b656e2d66696c65003132372e302e302e310000313030313400011600000000000000aa91aa5b0f34383300000000000000007363686564756c652e6669726500647473733a746f6b656e2d66696c65003132372e302e302e310000666c6f770000000040
8	\\x7363686564756c6572	\\xe54de95a0208000036000000090000007363686564756c657200c02709000000000080ee360000000000000000000000000000000040
\.


--
-- Data for Name: outbox; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.outbox (id, ref, xid, submitter, queue, task, payload, submitted_at, processed_at, task_id, error) FROM stdin;
1	e32579ce-04cd-4d1b-9208-fa98204323da	843	dtss	sql	{"argv": ["true"], "name": "sql", "queue": "sql"}	\N	2026-12-30 02:19:01.500515+00	\N	\N	\N
\.


--
-- Data for Name: output; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.output (fence, start, stream, data) FROM stdin;
1	0	1	\\x6f75747075740a
1	0	7	\\x01070000726573756c740a
2	0	7	\\x0103000034320a
3	0	1	\\x34320a
4	0	7	\\x01040000310a320a
9	0	1	\\x320a
8	0	1	\\x310a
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
lab	8	2	1276
lab	10	2	1216
lab	7	7	4103
\.


--
-- Data for Name: task; Type: TABLE DATA; Schema: dtss; Owner: -
--

COPY dtss.task (id, fence, input, queue, name, labels, record, spec, attempt) FROM stdin;
4	\N	\N	mail	mail	\N	\\x60debefc010200004f0000000400000000000000000000000000000004000000000000000000008c1523790e3438330000000000000000000000000000000000000000000000000000000000000000	\\x5011efda01030000dd0000000400000000000000fd3231c602100000c900000000000000000000000000000000000000000000000000000000000000000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000000000000000000002000000000000000000000000000000040000006d61696c00040000006d61696c0005000000666972737400010000002f00040000006563686f00060000006d61696c65640000024020010000007b19da98771800000200000063690001000000050000000000000002000000646200	\N
10014	\N	\N	lab	waiter	\N	\\xcdc39d6e020200006b0000001e2700000000000000000000000000000100000000000000000000bc68363d0f3438330000000000000000000000000000000000000000000000000000000000000000080080009569225d3053eccf4000000000000000bc68363d0f343833	\\xfa12fa8001030000190100001e2700000000000066fae381021000000501000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d00700000100000000000000000000000001000000010000000000000000000000000000000600000077616974657200030000006c61620025000000647473732d643262636333333464373336363663333135333161316238663637343462343000010000002f000f000000445453535f534c4f545f4c4f43414c000a000000323032302d30322d3239000400000074727565000002402000400000c06a65f2df8903000f000000647473733a746f6b656e2d66696c650004000000666c6f7700	\N
10015	\N	\N	lab	list	{423878498123990731,6258561693197366477,-7017023896666159860}	\\xa49ae370010200004f0000001f2700000000000000000000000000000400000000000000000000aa91aa5b0f3438330000000000000000000000000000000000000000000000000000000000000000	\\x0e9f09e701030000a30100001f2700000000000004830802021000008f01000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000000000000000000000000000040000006c69737400030000006c616200ffffffff010000002f000500000067726f7570000a000000666c6f7740313030313500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35352e3139375a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35352e3139375a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35352e3139372b30303a30300006000000726567696f6e0002000000757300070000002f62696e2f736800020000002d6300130000007365712032203e24445453535f524553554c5400000040000f000000647473733a746f6b656e2d66696c6500	\N
10016	\N	\N	lab	each	{423878498123990731,6258561693197366477,-7017023896666159860,-2774805181983117988}	\\x169b908e0202000063000000202700000000000000000000000000000100000000000000000000aa91aa5b0f34383300000000000000000000000000000000000000000000000000000000000000000000800080000000000000000000000000000000	\\x232ace6101030000b30100002027000000000000031a0bb4021000009f01000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000010000000000000000000000040000006561636800030000006c616200ffffffff010000002f000500000067726f7570000a000000666c6f7740313030313500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35352e3139375a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35352e3139375a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35352e3139372b30303a30300006000000726567696f6e0002000000757300070000002f62696e2f736800020000002d63000f0000006563686f2024445453535f4954454d001f27000000000000001041000806000000302d39393939000f000000647473733a746f6b656e2d66696c6500	\N
20017	\N	\N	lab	sensor	{423878498123990731,6258561693197366477,-7017023896666159860}	\\x6420b65b0202000063000000314e00000000000000000000000000000400000000000000000000aa91aa5b0f34383300000000000000000000000000000000000000000000000000000000000000000000800002000000000000000000000000000000	\\xff798b3201030000a2010000314e0000000000006de7b295021000008e01000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d00700000100000000000000000300000003000000030000000000000000000000000000000600000073656e736f7200030000006c616200ffffffff010000002f000500000067726f7570000a000000666c6f7740313030313500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35352e3139375a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35352e3139375a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35352e3139372b30303a30300006000000726567696f6e0002000000757300070000002f62696e2f736800020000002d630004000000747275650000004020001000000f000000647473733a746f6b656e2d66696c6500e803000000000000	\N
20018	\N	\N	lab	optional	{423878498123990731,6258561693197366477,-7017023896666159860}	\\xee74935c0202000063000000324e00000000000000000000000000000400000000000000000000aa91aa5b0f34383300000000000000000000000000000000000000000000000000000000000000000000800001000000000000000000000000000000	\\x2d48cb1701030000a5010000324e00000000000056468fcc021000009101000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000000000000000000000000000080000006f7074696f6e616c00030000006c616200ffffffff010000002f000500000067726f7570000a000000666c6f7740313030313500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35352e3139375a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35352e3139375a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35352e3139372b30303a30300006000000726567696f6e0002000000757300070000002f62696e2f736800020000002d63000500000066616c73650000004020000800000f000000647473733a746f6b656e2d66696c65000100000000000000	\N
20019	\N	\N	lab	never	{423878498123990731,6258561693197366477,-7017023896666159860}	\\x2cc6d0640202000063000000334e00000000000000000000000000000400000000000000000000aa91aa5b0f34383300000000000000000000000000000000000000000000000000000000000000000000800004000000000000000000000000000000	\\x25551fe501030000a4010000334e000000000000667440f1021000009001000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000000000000000000000000000050000006e6576657200030000006c616200ffffffff010000002f000500000067726f7570000a000000666c6f7740313030313500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35352e3139375a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35352e3139375a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35352e3139372b30303a30300006000000726567696f6e0002000000757300070000002f62696e2f736800020000002d63000500000066616c73650000004020000200000f000000647473733a746f6b656e2d66696c65000500000066616c736500	\N
20020	\N	\N	lab	regional	{423878498123990731,6258561693197366477,-7017023896666159860,-4950777941467764123,9026493284970224312,-1083924814447051426}	\\x5d1adf71010200004f000000344e00000000000000000000000000000100000000000000000000aa91aa5b0f3438330000000000000000000000000000000000000000000000000000000000000000	\\x2339cb3b01030000bd010000344e0000000000000838578a02100000a901000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d007000001000000000000000003000000030000000300000003000000000000000000000008000000726567696f6e616c00030000006c616200ffffffff010000002f000500000067726f7570000a000000666c6f7740313030313500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35352e3139375a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35352e3139375a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35352e3139372b30303a30300006000000726567696f6e0002000000757300070000002f62696e2f736800020000002d630011000000746573742024726567696f6e203d207573002027000000000000314e000000000000324e000000000000000040000f000000647473733a746f6b656e2d66696c6500	\N
20021	\N	\N	lab	publish	{423878498123990731,6258561693197366477,-7017023896666159860,5788204647278998451,8954637951928788419}	\\x262c85d40202000063000000354e00000000000000000000000000000100000000000000000000aa91aa5b0f34383300000000000000000000000000000000000000000000000000000000000000000000800020000000000000000000000000000000	\\x2497a82401030000bb010000354e0000000000007662a19202100000a701000000000000000000000000000000000000000000000000000080ee3600000000000100000003000000e803000000000000e093040000000000d0070000010000000000000000030000000300000003000000020000000000000000000000070000007075626c69736800030000006c616200ffffffff010000002f000500000067726f7570000a000000666c6f7740313030313500080000007363686564756c650004000000666c6f770004000000736c6f740018000000323038362d31322d31355430323a31383a35352e3139375a0009000000445453535f534c4f540018000000323038362d31322d31355430323a31383a35352e3139375a000f000000445453535f534c4f545f4c4f43414c001d000000323038362d31322d31355430323a31383a35352e3139372b30303a30300006000000726567696f6e0002000000757300070000002f62696e2f736800020000002d6300160000006563686f207075626c69736865642024726567696f6e00334e000000000000344e0000000000000010400006060f000000647473733a746f6b656e2d66696c6500	\N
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
-- Name: FUNCTION outbox_awaits(refs jsonb); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.outbox_awaits(refs jsonb) FROM PUBLIC;


--
-- Name: FUNCTION outbox_check_object(prefix text, object jsonb, types jsonb); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.outbox_check_object(prefix text, object jsonb, types jsonb) FROM PUBLIC;


--
-- Name: FUNCTION outbox_check_refs(caller name, queues text[], refs jsonb); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.outbox_check_refs(caller name, queues text[], refs jsonb) FROM PUBLIC;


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
-- Name: FUNCTION outbox_link(INOUT task jsonb, INOUT payload bytea); Type: ACL; Schema: dtss; Owner: -
--

REVOKE ALL ON FUNCTION dtss.outbox_link(INOUT task jsonb, INOUT payload bytea) FROM PUBLIC;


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


