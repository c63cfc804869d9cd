-- Fences and idempotency keys for your own tables, in PostgreSQL 11 or later; transaction steps need version 12.
-- Loading this file again changes nothing.
--
--   BEGIN;
--   SELECT is_first FROM holdfast.guard(resource => 'account/7', token => 42, key => 'refund 17');
--   UPDATE accounts SET cents = cents + 500 WHERE id = 7;   -- only if is_first
--   COMMIT;

-- IF NOT EXISTS and OR REPLACE fail if two sessions run them at once, for example servers that start together.
DO $install$ BEGIN
PERFORM pg_advisory_xact_lock(hashtext('holdfast.install'));

CREATE SCHEMA IF NOT EXISTS holdfast;

-- The largest token that a committed transaction has shown for each resource.
CREATE TABLE IF NOT EXISTS holdfast.fences (
    resource text COLLATE "C" PRIMARY KEY,
    token bigint NOT NULL
);

-- The keys of committed transactions. `request` is a SHA-256 digest.
CREATE TABLE IF NOT EXISTS holdfast.keys (
    key text COLLATE "C" PRIMARY KEY,
    request bytea,
    result jsonb,
    created timestamptz NOT NULL DEFAULT now()
);

-- Call it first in a transaction. Give it a resource with a token, a key, or both.
--
-- It fails with HF001 if a later holder has committed, and with HF002 if the key was used for another request. An error
-- aborts the transaction, so a caller who ignores it still writes nothing. `is_first` is false if a transaction with
-- this key has committed; `result` is then what that transaction gave to holdfast.remember.
CREATE OR REPLACE FUNCTION holdfast.guard(
    resource text DEFAULT NULL, token bigint DEFAULT NULL, key text DEFAULT NULL, request text DEFAULT NULL,
    lease interval DEFAULT '10 seconds', OUT is_first boolean, OUT result jsonb
) LANGUAGE plpgsql AS $$
#variable_conflict use_variable
DECLARE
    fence bigint;
    digest bytea := sha256(convert_to(request, 'UTF8'));
    first holdfast.keys;
    idle interval := current_setting('idle_in_transaction_session_timeout')::interval;
BEGIN
    IF (resource IS NULL) <> (token IS NULL) OR (resource IS NULL AND key IS NULL) THEN
        RAISE invalid_parameter_value USING MESSAGE = 'holdfast.guard needs a resource with a token, a key, or both';
    END IF;
    IF octet_length(resource) NOT BETWEEN 1 AND 1024 OR octet_length(key) NOT BETWEEN 1 AND 1024 THEN
        RAISE invalid_parameter_value USING MESSAGE = 'holdfast.guard: a resource and a key have 1 to 1024 bytes';
    END IF;
    IF lease IS NULL OR lease NOT BETWEEN '1 millisecond' AND '24 days' THEN
        RAISE invalid_parameter_value USING MESSAGE = 'holdfast.guard: a lease lasts from 1 millisecond to 24 days';
    END IF;

    -- A holder that is paused inside its transaction keeps its row locks, and would block all later holders.
    IF idle = '0' OR lease < idle THEN
        PERFORM set_config(
            'idle_in_transaction_session_timeout', ceil(extract(epoch FROM lease) * 1000)::bigint::text, true);
    END IF;

    IF resource IS NOT NULL THEN
        -- This locks the row until the commit, so the transactions of one resource follow each other.
        INSERT INTO holdfast.fences AS f VALUES (resource, token)
            ON CONFLICT ON CONSTRAINT fences_pkey DO UPDATE SET token = greatest(f.token, excluded.token)
            RETURNING f.token INTO fence;
        IF token < fence THEN
            RAISE USING ERRCODE = 'HF001',
                MESSAGE = format('the token %s for %L is stale: a later holder has used %s', token, resource, fence),
                HINT = 'The lock was lost. Acquire it again, and read the data again.';
        END IF;
    END IF;

    is_first := true;
    -- The loop repeats only if holdfast.forget_keys deletes the key between the two statements.
    WHILE key IS NOT NULL LOOP
        -- This waits for an open transaction that has the same key.
        INSERT INTO holdfast.keys VALUES (key, digest) ON CONFLICT DO NOTHING;
        EXIT WHEN FOUND;
        SELECT * INTO first FROM holdfast.keys k WHERE k.key = key;
        CONTINUE WHEN NOT FOUND;
        IF first.request <> digest THEN
            RAISE USING ERRCODE = 'HF002', MESSAGE = format('the key %L was used for another request', key),
                HINT = 'Give each effect a key of its own.';
        END IF;
        is_first := false;
        result := first.result;
        EXIT;
    END LOOP;
END $$;

-- Stores the result that holdfast.guard returns to repeats of this key.
CREATE OR REPLACE FUNCTION holdfast.remember(key text, result jsonb) RETURNS void LANGUAGE plpgsql AS $$
#variable_conflict use_variable
BEGIN
    UPDATE holdfast.keys k SET result = result WHERE k.key = key;
    IF NOT FOUND THEN
        RAISE invalid_parameter_value
            USING MESSAGE = format('holdfast.remember: call holdfast.guard with the key %L first', key);
    END IF;
END $$;

-- Deletes old keys, and returns their number. A repeat with a deleted key takes effect again.
CREATE OR REPLACE FUNCTION holdfast.forget_keys(older_than interval) RETURNS bigint LANGUAGE sql AS $$
    WITH deleted AS (DELETE FROM holdfast.keys WHERE created < now() - older_than RETURNING 1)
    SELECT count(*) FROM deleted
$$;

-- The rest serves the transaction steps and the outbox of the Python package, and is not meant for other callers.

-- Tells this database from others that a run uses. A dump keeps it.
IF to_regprocedure('holdfast.store()') IS NULL THEN
    EXECUTE format(
        'CREATE FUNCTION holdfast.store() RETURNS text LANGUAGE sql STABLE AS %L',
        format('SELECT %L', left(encode(sha256(convert_to(random() || clock_timestamp()::text, 'UTF8')), 'hex'), 8)));
END IF;

-- Also tells apart the copies of one database, and the tenants that have a schema each.
CREATE OR REPLACE FUNCTION holdfast.identity() RETURNS jsonb LANGUAGE sql STABLE AS $$
    SELECT to_jsonb(concat_ws('/', holdfast.store(), current_database(), current_schema()))
$$;

-- Hides the results of steps, and the outbox's sent rows, from the functions of reads and writes. Only a database that
-- has row-level security already gets this, because pg_dump then needs a role that bypasses it.
IF EXISTS (SELECT FROM pg_class WHERE relrowsecurity)
    AND NOT (SELECT relrowsecurity FROM pg_class WHERE oid = 'holdfast.keys'::regclass)
THEN
    DROP POLICY IF EXISTS outside_steps ON holdfast.keys;
    CREATE POLICY outside_steps ON holdfast.keys USING (
        (result ?& '{returned,origin}' OR result ?& '{run,row}' OR result ? 'returned' AND key ~ '/transaction \d')
            IS NOT TRUE
        OR current_setting('transaction_read_only') = 'off'
            AND NOT EXISTS (SELECT FROM pg_cursor() c WHERE c.name = 'holdfast_step')
    ) WITH CHECK (true);
    ALTER TABLE holdfast.keys ENABLE ROW LEVEL SECURITY;
END IF;
IF EXISTS (SELECT FROM pg_class WHERE relrowsecurity AND relforcerowsecurity)
    AND NOT (SELECT relforcerowsecurity FROM pg_class WHERE oid = 'holdfast.keys'::regclass)
THEN
    ALTER TABLE holdfast.keys FORCE ROW LEVEL SECURITY;
END IF;

-- The digests of names that have had a conflict lately. Their writers take turns.
CREATE UNLOGGED TABLE IF NOT EXISTS holdfast.contended (
    name text COLLATE "C" PRIMARY KEY,
    until timestamptz NOT NULL
);

-- Starts and events that a worker sends once they are committed. `error` says why the store has refused one.
CREATE TABLE IF NOT EXISTS holdfast.outbox (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    operation text NOT NULL,
    request text NOT NULL,
    created timestamptz NOT NULL DEFAULT clock_timestamp(),
    error text
);

-- For each key, which lists the values of the primary key's columns by their names: the row's digest, its place, and
-- who has last locked it; or null if there is no such row. The result is null if the rows cannot be found in this way.
-- The settings make a digest the same in every session, and keep SERIALIZABLE from locking the whole table.
CREATE OR REPLACE FUNCTION holdfast.rows(relation regclass, keys jsonb, locks boolean) RETURNS jsonb LANGUAGE plpgsql
SET enable_seqscan = off SET jit = off SET timezone = 'UTC' SET datestyle = 'ISO' SET intervalstyle = 'postgres'
SET extra_float_digits = 3 SET bytea_output = 'hex' AS $$
DECLARE
    matches text;
    width int;
    found_rows jsonb;
BEGIN
    SELECT string_agg(format('t.%I = CAST(k.key ->> %s AS %s)', attname, n - 1, type), ' AND '), count(*)
    INTO matches, width
    FROM (
        SELECT a.attname, format_type(a.atttypid, a.atttypmod) AS type,
            row_number() OVER (ORDER BY a.attname::text COLLATE "C") AS n
        FROM pg_index i JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = ANY (i.indkey)
        WHERE i.indrelid = relation AND i.indisprimary
    ) columns;
    IF width IS DISTINCT FROM jsonb_array_length(keys -> 0) THEN
        RETURN NULL;
    END IF;
    EXECUTE format(
        $query$SELECT jsonb_agg((
            SELECT jsonb_build_array(
                left(encode(sha256(textsend(ROW(t.*)::text)), 'hex'), 20), t.tableoid || t.ctid::text, t.xmax::text)
            FROM %s t WHERE %s %s
        ) ORDER BY k.n) FROM jsonb_array_elements($1) WITH ORDINALITY k (key, n)$query$,
        relation, matches, CASE WHEN locks AND has_table_privilege(relation, 'UPDATE') THEN 'FOR SHARE' END)
    INTO found_rows USING keys;
    RETURN found_rows;
EXCEPTION WHEN insufficient_privilege OR data_exception THEN
    RETURN NULL;
END $$;

-- The name of a table, or of the table whose partition it is. It does not depend on the search path.
CREATE OR REPLACE FUNCTION holdfast.table_name(relation oid) RETURNS text LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (
        SELECT format('%s.%I', relnamespace::regnamespace, relname) FROM pg_class
        WHERE oid = coalesce(pg_partition_root(relation), relation));
END $$;

-- Answers each of `wanted`, which has a `store` or null, a `table`, `keys` and `locks`, with the table's full name, its
-- holdfast.rows, and a number that grows with each row that this transaction inserts there.
CREATE OR REPLACE FUNCTION holdfast.look(wanted jsonb) RETURNS jsonb LANGUAGE plpgsql AS $$
DECLARE
    one jsonb;
    relation regclass;
    answers jsonb := '[]';
BEGIN
    FOR one IN SELECT jsonb_array_elements(wanted) LOOP
        relation := CASE WHEN coalesce(one ->> 'store' = holdfast.store(), true) THEN to_regclass(one ->> 'table') END;
        answers := answers || jsonb_build_object(
            'table', holdfast.table_name(relation),
            'rows', holdfast.rows(relation, one -> 'keys', one -> 'locks' = 'true'),
            'inserted', (
                SELECT sum(pg_stat_get_xact_tuples_inserted(part))
                FROM (SELECT relation UNION SELECT relid FROM pg_partition_tree(relation)) parts (part)
                WHERE current_setting('track_counts')::boolean));
    END LOOP;
    RETURN answers;
END $$;

-- What this transaction has done, whatever its SQL: the lock modes of each table and view; and holdfast.look.
CREATE OR REPLACE FUNCTION holdfast.inspect(wanted jsonb) RETURNS jsonb LANGUAGE plpgsql AS $$
DECLARE
    tables jsonb;
BEGIN
    SELECT coalesce(jsonb_agg(jsonb_build_array(holdfast.table_name(c.oid), l.mode, c.relkind = 'v')), '[]')
    INTO tables
    FROM pg_lock_status() l JOIN pg_class c ON c.oid = l.relation
    WHERE l.pid = pg_backend_pid() AND l.locktype = 'relation' AND l.mode <> 'SIReadLock'
        AND c.relkind IN ('r', 'p', 'f', 'm', 'v') AND c.relpersistence <> 't'
        AND c.relnamespace NOT IN ('pg_catalog'::regnamespace, 'holdfast'::regnamespace);
    RETURN jsonb_build_object('store', holdfast.store(), 'tables', tables, 'looks', holdfast.look(wanted));
END $$;

-- Takes the key for an attempt of a step. `taken` is the key's result if the step has committed, or has been refused in
-- this attempt or a later one. At SERIALIZABLE a SELECT of the key would make unrelated steps fail, an upsert does not.
CREATE OR REPLACE FUNCTION holdfast.claim(key text, request text, attempt int, result jsonb, OUT taken jsonb)
LANGUAGE plpgsql AS $$
#variable_conflict use_variable
DECLARE
    digest bytea := sha256(convert_to(request, 'UTF8'));
    first holdfast.keys;
BEGIN
    INSERT INTO holdfast.keys AS k VALUES (key, digest, result) ON CONFLICT ON CONSTRAINT keys_pkey
        DO UPDATE SET request = digest, result = result WHERE (k.result ->> 'refused')::int < attempt;
    IF FOUND THEN
        RETURN;
    END IF;
    SELECT * INTO first FROM holdfast.keys k WHERE k.key = key;
    IF first.request <> digest THEN
        RAISE USING ERRCODE = 'HF002', MESSAGE = format('the key %L was used for another request', key);
    END IF;
    taken := coalesce(first.result, '{}');
END $$;

-- A commit evaluates each open cursor WITH HOLD. With one over this function, only the step itself can commit.
CREATE OR REPLACE FUNCTION holdfast.refuse_commit() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    RAISE USING ERRCODE = 'HF004', MESSAGE = 'a transaction step must not commit its transaction itself';
END $$;

-- Begins a transaction step. The look leaves no locks behind, because holdfast.inspect must see only those of the step.
CREATE OR REPLACE FUNCTION holdfast.begin_step(key text, request text, attempt int, wanted jsonb) RETURNS jsonb
LANGUAGE plpgsql AS $$
DECLARE
    answer jsonb;
    own_timeout interval;
BEGIN
    -- A paused worker must not block others for ever, and a step must not wait for ever for its caller's transaction.
    IF current_setting('idle_in_transaction_session_timeout') = '0' THEN
        PERFORM set_config('idle_in_transaction_session_timeout', '10s', true);
    END IF;
    IF current_setting('lock_timeout') = '0' THEN
        own_timeout := set_config('lock_timeout', '30s', true)::interval;
    END IF;
    answer := jsonb_build_object(
        'taken', CASE WHEN key IS NOT NULL THEN holdfast.claim(key, request, attempt, NULL) END,
        'store', holdfast.store(), 'identity', holdfast.identity(), 'transaction', txid_current(),
        'looks', '[]'::jsonb, 'lock_timeout', extract(epoch FROM own_timeout));
    IF answer -> 'taken' = 'null' THEN
        EXECUTE 'DECLARE holdfast_step CURSOR WITH HOLD FOR SELECT holdfast.refuse_commit()';
    END IF;
    IF wanted <> '[]' THEN
        BEGIN
            answer := answer || jsonb_build_object('looks', holdfast.look(wanted));
            RAISE SQLSTATE 'HF003';
        EXCEPTION WHEN SQLSTATE 'HF003' THEN
        END;
    END IF;
    RETURN answer;
END $$;

-- Stores the result of a transaction step, and returns those of the names that are contended.
CREATE OR REPLACE FUNCTION holdfast.end_step(key text, began bigint, result jsonb, names jsonb) RETURNS jsonb
LANGUAGE plpgsql AS $$
#variable_conflict use_variable
BEGIN
    IF txid_current() <> began THEN
        RAISE invalid_transaction_termination USING MESSAGE = 'a transaction step must not end its transaction itself';
    END IF;
    -- The step may have begun before this file was loaded.
    IF EXISTS (SELECT FROM pg_cursor() c WHERE c.name = 'holdfast_step') THEN
        EXECUTE 'CLOSE holdfast_step';
    END IF;
    IF key IS NOT NULL THEN
        INSERT INTO holdfast.keys VALUES (key) ON CONFLICT ON CONSTRAINT keys_pkey DO UPDATE SET result = result;
    END IF;
    IF names = '[]' THEN
        RETURN names;
    END IF;
    RETURN (
        SELECT coalesce(jsonb_agg(c.name), '[]') FROM holdfast.contended c WHERE c.until > now() AND names ? c.name);
END $$;

-- Whether this transaction holds a lock that its function has asked for. The check of a foreign key leaves the same
-- RowShareLock as FOR UPDATE. Where a foreign key explains that lock, the client reads its statements, and this looks
-- for a stored function or a view that locks rows and names the table.
CREATE OR REPLACE FUNCTION holdfast.has_own_locks() RETURNS jsonb LANGUAGE plpgsql SET jit = off AS $$
DECLARE
    held record;
    root oid;
    written oid[] := '{}';
    locked oid[] := '{}';
BEGIN
    FOR held IN
        SELECT locktype, relation, mode FROM pg_lock_status() WHERE pid = pg_backend_pid()
            AND locktype IN ('relation', 'advisory') AND mode NOT IN ('SIReadLock', 'AccessShareLock')
    LOOP
        IF held.locktype = 'advisory' THEN
            RETURN 'true';
        END IF;
        SELECT coalesce(pg_partition_root(oid), oid) INTO root FROM pg_class
        WHERE oid = held.relation AND relkind IN ('r', 'p', 'f') AND relpersistence <> 't'
            AND relnamespace NOT IN ('pg_catalog'::regnamespace, 'holdfast'::regnamespace);
        CONTINUE WHEN NOT FOUND;
        CASE held.mode
            WHEN 'RowExclusiveLock' THEN written := written || root;
            WHEN 'RowShareLock' THEN locked := locked || root;
            ELSE RETURN 'true';
        END CASE;
    END LOOP;
    FOREACH root IN ARRAY locked LOOP
        IF NOT EXISTS (
            SELECT FROM pg_constraint WHERE contype = 'f'
                AND (conrelid = ANY (written) AND confrelid = root OR conrelid = root AND confrelid = ANY (written))
        ) OR EXISTS (
            -- PostgreSQL's own functions have smaller ids.
            SELECT FROM pg_proc p JOIN pg_class c ON c.oid = root
            WHERE p.oid >= 16384 AND p.pronamespace <> 'holdfast'::regnamespace
                AND CASE WHEN p.prosrc = '' THEN pg_get_functiondef(p.oid) ELSE p.prosrc END
                    ~* ALL (ARRAY['***=' || c.relname, '\mFOR\s+(NO\s+KEY\s+|KEY\s+)?(UPDATE|SHARE)\M'])
        ) OR EXISTS (
            SELECT FROM pg_depend d JOIN pg_rewrite r ON r.oid = d.objid
            WHERE d.classid = 'pg_rewrite'::regclass AND d.refclassid = 'pg_class'::regclass AND d.refobjid = root
                AND strpos(r.ev_action::text, 'hasForUpdate true') > 0
        ) THEN
            RETURN 'true';
        END IF;
    END LOOP;
    RETURN 'false';
END $$;

-- Keeps other checked steps from committing between this step's last check and its commit. Steps at SERIALIZABLE share
-- the lock, because they have repeated their reads inside, and so PostgreSQL puts them in order.
CREATE OR REPLACE FUNCTION holdfast.lock_commit() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF current_setting('transaction_isolation') = 'serializable' THEN
        PERFORM pg_advisory_xact_lock_shared(hashtext('holdfast.commit'));
    ELSE
        PERFORM pg_advisory_xact_lock(hashtext('holdfast.commit'));
    END IF;
END $$;

-- Begins the repetition of reads on committed data. PostgreSQL cannot see the deadlock if these reads wait behind a
-- migration that waits for their step's other connection, so they give up soon.
CREATE OR REPLACE FUNCTION holdfast.begin_check() RETURNS jsonb LANGUAGE plpgsql AS $$
BEGIN
    PERFORM set_config('lock_timeout', '1s', true), set_config('idle_in_transaction_session_timeout', '10s', true);
    RETURN holdfast.identity();
END $$;

-- Ends a step that was rolled back: notes the names of its conflict, and keeps earlier attempts that may still be under
-- way from committing. Returns the key's result if one has committed.
CREATE OR REPLACE FUNCTION holdfast.refuse_step(key text, request text, attempt int, names jsonb) RETURNS jsonb
LANGUAGE plpgsql SET lock_timeout = '30s' AS $$
BEGIN
    PERFORM set_config('idle_in_transaction_session_timeout', '10s', true);
    IF names <> '[]' THEN
        INSERT INTO holdfast.contended
            SELECT name, now() + interval '1 minute' FROM jsonb_array_elements_text(names) name ORDER BY 1
            ON CONFLICT ON CONSTRAINT contended_pkey DO UPDATE SET until = excluded.until;
        DELETE FROM holdfast.contended
        WHERE name IN (SELECT name FROM holdfast.contended WHERE until < now() FOR UPDATE SKIP LOCKED);
    END IF;
    IF key IS NULL THEN
        RETURN NULL;
    END IF;
    RETURN holdfast.claim(key, request, attempt, jsonb_build_object('refused', attempt));
END $$;

-- The fields of the request `outbox.report`.
CREATE OR REPLACE FUNCTION holdfast.outbox_state() RETURNS jsonb LANGUAGE sql AS $$
    SELECT jsonb_build_object(
        'outbox', current_database() || '-' || holdfast.store(),
        'waiting', count(*) - count(error), 'failed', count(error),
        'oldest', extract(epoch FROM clock_timestamp() - min(created) FILTER (WHERE error IS NULL)))
    FROM holdfast.outbox
$$;

-- The oldest waiting rows, each with its age. One relay at a time gets them, so that they keep their order.
CREATE OR REPLACE FUNCTION holdfast.take_outbox(most int) RETURNS jsonb LANGUAGE plpgsql AS $$
BEGIN
    IF NOT pg_try_advisory_xact_lock(hashtext('holdfast.outbox')) THEN
        RETURN '[]';
    END IF;
    PERFORM set_config('idle_in_transaction_session_timeout', '30s', true);
    RETURN (
        SELECT coalesce(jsonb_agg(
            jsonb_build_array(id, operation, request, extract(epoch FROM clock_timestamp() - created)) ORDER BY id
        ), '[]')
        FROM (SELECT * FROM holdfast.outbox WHERE error IS NULL ORDER BY id LIMIT most) waiting);
END $$;

-- `outcomes` has, by the ids of rows, null for one that was sent, or the error.
CREATE OR REPLACE FUNCTION holdfast.settle_outbox(outcomes jsonb) RETURNS void LANGUAGE sql AS $$
    DELETE FROM holdfast.outbox USING jsonb_each_text(outcomes) WHERE id = key::bigint AND value IS NULL;
    UPDATE holdfast.outbox SET error = value FROM jsonb_each_text(outcomes) WHERE id = key::bigint;
$$;

END $install$;
