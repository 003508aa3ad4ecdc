-- SQL calls for 0.9.0. They need a running scheduler; program.sql.txt is their output.
CREATE TEMPORARY TABLE refs (n int, ref uuid);
INSERT INTO refs VALUES (1, dtss.submit('{"argv": ["true"], "name": "one", "key": "k", "hold": true}'));
INSERT INTO refs VALUES (2, dtss.submit('{"argv": ["true"], "name": "one", "key": "k", "hold": true}'));
INSERT INTO refs VALUES (3, dtss.submit('{"argv": ["false"], "key": "k"}'));
INSERT INTO refs VALUES (4, dtss.submit(task => '{"name": "call", "tags": ["nobody"]}', payload => 'bytes'));
INSERT INTO refs VALUES (5, dtss.submit(jsonb_build_object(
	'argv', ARRAY['remind'], 'queue', 'later', 'not_before', now() + interval '1 day', 'priority', 3,
	'labels', '{"team": "x"}'::jsonb, 'retry', '{"attempts_max": 2}'::jsonb, 'concurrency', '{"db": 1}'::jsonb)));
BEGIN;
INSERT INTO refs VALUES (6, dtss.submit('{"argv": ["true"], "name": "rolled back"}'));
ROLLBACK;
INSERT INTO refs VALUES (7, dtss.submit(jsonb_build_object(
	'argv', ARRAY['true'], 'queue', 'later', 'hold', true, 'run_if', 'true', 'allow_failure', true)));
INSERT INTO refs VALUES (8, dtss.submit('{"name": "large", "tags": ["nobody"]}', convert_to(repeat('x', 400000), 'UTF8')));
INSERT INTO refs VALUES (9, dtss.submit('{"argv": ["true"], "hold": true, "strict": true, "allow": ["no_worker"]}'));
INSERT INTO refs VALUES (10, dtss.submit('{"argv": ["true"], "hold": true, "no_requeue": true}'));

DO $$ BEGIN
	FOR i IN 1..6000 LOOP
		EXIT WHEN NOT EXISTS (SELECT FROM dtss.submissions JOIN refs USING (ref) WHERE state = 'waiting');
		PERFORM pg_sleep(0.02);
	END LOOP;
END $$;
SELECT n, state, task_id - min(task_id) OVER (), error IS NOT NULL FROM dtss.submissions JOIN refs USING (ref)
	WHERE n <= 3 ORDER BY n;
SELECT n, state FROM dtss.submissions JOIN refs USING (ref) WHERE n > 3 ORDER BY n;

DO $$ BEGIN PERFORM dtss.submit('{"argv": ["true"], "nonsense": 1}');
EXCEPTION WHEN OTHERS THEN INSERT INTO refs VALUES (SQLSTATE::int); END $$;
DO $$ BEGIN PERFORM dtss.submit('{}', convert_to(repeat('x', 3000000), 'UTF8'));
EXCEPTION WHEN OTHERS THEN INSERT INTO refs VALUES (SQLSTATE::int); END $$;
SELECT n FROM refs WHERE ref IS NULL ORDER BY n;

-- The columns of the documented views, in order.
SELECT table_name, column_name, data_type FROM information_schema.columns JOIN information_schema.views
	USING (table_schema, table_name) WHERE table_schema = 'dtss' ORDER BY table_name, ordinal_position;
