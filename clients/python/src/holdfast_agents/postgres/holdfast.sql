-- Fences and idempotency keys for your own tables, in PostgreSQL 11 or later. Loading this file again changes nothing.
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

END $install$;
