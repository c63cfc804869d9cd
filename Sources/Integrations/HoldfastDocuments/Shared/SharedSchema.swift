/// The tables and functions of one collection in PostgreSQL.
///
/// Each change of a document is one call of a function, so that a worker that is suspended holds no lock. A function
/// locks the document's row first, and then, if it changes what readers find, the row of `total`.
///
/// `part.words` has the stems of a part for PostgreSQL's text search, which finds phrases and the parts that have all
/// words of a question. That search knows nothing of how rare a word is, and ranks only after it has read every match.
/// So `term` counts the parts of each stem, and `posting` lists them with the best first. A search reads only the
/// beginning of these lists, and its cost hardly grows with the collection.
enum SharedSchema {
    static let version: Int64 = 1

    static func creation(of schema: String) -> String {
        "CREATE SCHEMA \(schema); SET LOCAL search_path = \(schema), pg_temp;" + tables + writing + search
    }

    private static let tables: String = """
        CREATE SEQUENCE number;
        CREATE TABLE total (parts bigint NOT NULL, length bigint NOT NULL);
        -- A publication refuses to update a table without a key.
        ALTER TABLE total REPLICA IDENTITY FULL;
        INSERT INTO total VALUES (0, 0);
        CREATE TABLE document (
            -- A name can be too long for an index.
            key bytea PRIMARY KEY,
            name text COLLATE "C" NOT NULL,
            upload bigint NOT NULL UNIQUE,
            digest bytea NOT NULL,
            bytes bigint NOT NULL,
            uploaded bigint NOT NULL,
            problem text,
            indexed bigint,
            edition bigint UNIQUE,
            draft bigint,
            title text,
            remark text,
            parts bigint NOT NULL DEFAULT 0
        );
        CREATE TABLE chunk (upload bigint, position integer, bytes bytea NOT NULL, PRIMARY KEY (upload, position));
        CREATE TABLE part (
            id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
            edition bigint NOT NULL,
            heading text NOT NULL,
            text text NOT NULL,
            page integer,
            line bigint,
            words tsvector NOT NULL,
            length integer NOT NULL
        ) WITH (toast_tuple_target = 8000);
        CREATE INDEX ON part (edition);
        CREATE INDEX ON part USING gin (words) WITH (gin_pending_list_limit = 256);
        CREATE TABLE term (
            id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
            stem text COLLATE "C" NOT NULL UNIQUE,
            parts bigint NOT NULL
        ) WITH (fillfactor = 70);
        CREATE TABLE posting (part bigint, term bigint, impact smallint, PRIMARY KEY (term, impact, part));

        CREATE FUNCTION key(name text) RETURNS bytea LANGUAGE sql STABLE
        AS $$ SELECT sha256(convert_to(name, 'UTF8')) $$;

        -- How much a stem counts in a part, by Okapi BM25 with k1 = 1.2 and b = 0.75.
        CREATE FUNCTION weight(count integer, length integer, usual float8) RETURNS float8 LANGUAGE sql IMMUTABLE
        AS $$ SELECT count / (count + 0.3::float8 + 0.9::float8 * length / usual) $$;

        -- A posting must be found again when its part is deleted, so its impact assumes a fixed usual length.
        CREATE VIEW occurrence AS
        SELECT part.edition, part.id AS part, word.lexeme COLLATE "C" AS stem,
            (1000 * weight(cardinality(word.positions), part.length, 120))::smallint AS impact
        FROM part, unnest(part.words) word;

        """

    /// The planner's statistics lag behind a collection that grows fast, so it is told to use the indexes.
    private static let settings: String =
        "SET search_path FROM CURRENT SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off "
        + "SET jit = off"

    private static let writing: String = """
        -- Makes an upload whose chunks are written the latest one of its document, unless that has the same digest.
        CREATE FUNCTION keep(_name text, _digest bytea, _absence text, _upload bigint, _bytes bigint, _time bigint)
        RETURNS TABLE (number bigint, is_indexed boolean) LANGUAGE plpgsql \(settings) AS $$
        DECLARE old document;
        BEGIN
            LOOP
                INSERT INTO document VALUES (key(_name), _name, _upload, _digest, _bytes, _time) ON CONFLICT DO NOTHING;
                IF FOUND THEN RETURN QUERY SELECT _upload, false; RETURN; END IF;
                SELECT * INTO old FROM document WHERE key = key(_name) FOR UPDATE;
                EXIT WHEN FOUND;
            END LOOP;
            IF old.digest = _digest AND old.problem IS NULL
                AND (old.indexed IS DISTINCT FROM old.upload OR strpos(coalesce(old.remark, ''), _absence) = 0) THEN
                DELETE FROM chunk WHERE upload = _upload;
                RETURN QUERY SELECT old.upload, old.indexed IS NOT DISTINCT FROM old.upload;
                RETURN;
            END IF;
            DELETE FROM chunk WHERE upload = old.upload;
            DELETE FROM part WHERE edition = old.draft;
            UPDATE document
            SET upload = _upload, digest = _digest, bytes = _bytes, uploaded = _time, problem = NULL, draft = NULL
            WHERE key = old.key;
            RETURN QUERY SELECT _upload, false;
        END $$;

        -- Adds parts to the draft of an upload, or begins a new draft. Returns no row if somebody has taken over.
        CREATE FUNCTION write(_upload bigint, _edition bigint, _parts json)
        RETURNS TABLE (draft_edition bigint, ids bigint[]) LANGUAGE plpgsql \(settings) AS $$
        DECLARE known document;
        BEGIN
            SELECT * INTO known FROM document WHERE upload = _upload AND indexed IS DISTINCT FROM upload FOR UPDATE;
            IF NOT FOUND OR _edition IS NOT NULL AND _edition IS DISTINCT FROM known.draft THEN RETURN; END IF;
            IF _edition IS NULL THEN
                DELETE FROM part WHERE edition = known.draft;
                UPDATE document SET draft = nextval('number') WHERE key = known.key RETURNING draft INTO _edition;
            END IF;
            RETURN QUERY WITH added AS (
                INSERT INTO part (edition, heading, text, page, line, words, length)
                SELECT _edition, given.* FROM json_to_recordset(_parts)
                    AS given (heading text, text text, page integer, line bigint, words tsvector, length integer)
                RETURNING id
            ) SELECT _edition, array_agg(id ORDER BY id) FROM added;
        END $$;

        -- Deletes an edition that readers find.
        CREATE FUNCTION withdraw(_edition bigint) RETURNS void LANGUAGE plpgsql \(settings) AS $$
        DECLARE unused bigint[];
        BEGIN
            UPDATE total SET (parts, length) =
                (SELECT total.parts - count(*), total.length - coalesce(sum(part.length), 0) FROM part
                 WHERE edition = _edition);
            WITH removed AS (
                DELETE FROM posting USING occurrence JOIN term USING (stem)
                WHERE occurrence.edition = _edition
                    AND (posting.term, posting.impact, posting.part) = (term.id, occurrence.impact, occurrence.part)
                RETURNING posting.term
            ), counted AS (
                UPDATE term SET parts = parts - less.count
                FROM (SELECT removed.term AS id, count(*) FROM removed GROUP BY 1) less WHERE term.id = less.id
                RETURNING term.id, term.parts
            ) SELECT array_agg(id) INTO unused FROM counted WHERE parts = 0;
            DELETE FROM term WHERE id = ANY (unused);
            DELETE FROM part WHERE edition = _edition;
        END $$;

        -- Puts a draft in the place of the document's edition. Returns no row if somebody has taken over.
        CREATE FUNCTION publish(_upload bigint, _edition bigint, _title text, _remark text, _parts bigint)
        RETURNS SETOF document LANGUAGE plpgsql \(settings) AS $$
        DECLARE known document;
        BEGIN
            SELECT * INTO known FROM document WHERE upload = _upload AND draft = _edition FOR UPDATE;
            IF NOT FOUND THEN RETURN; END IF;
            IF known.edition IS NOT NULL THEN PERFORM withdraw(known.edition); END IF;
            UPDATE total SET (parts, length) =
                (SELECT total.parts + count(*), total.length + coalesce(sum(part.length), 0) FROM part
                 WHERE edition = _edition);
            INSERT INTO term (stem, parts) SELECT stem, count(*) FROM occurrence WHERE edition = _edition GROUP BY stem
            ON CONFLICT (stem) DO UPDATE SET parts = term.parts + excluded.parts;
            INSERT INTO posting
            SELECT part, (SELECT id FROM term WHERE term.stem = occurrence.stem), impact FROM occurrence
            WHERE edition = _edition;
            DELETE FROM chunk WHERE upload = _upload;
            RETURN QUERY UPDATE document
                SET edition = _edition, draft = NULL, indexed = upload, problem = NULL, title = _title,
                    remark = _remark, parts = _parts
                WHERE key = known.key RETURNING *;
        END $$;

        CREATE FUNCTION abandon(_upload bigint, _edition bigint, _problem text)
        RETURNS void LANGUAGE plpgsql \(settings) AS $$
        BEGIN
            UPDATE document SET draft = NULL WHERE upload = _upload AND draft = _edition;
            IF FOUND THEN DELETE FROM part WHERE edition = _edition; END IF;
            UPDATE document SET problem = _problem
            WHERE _problem IS NOT NULL AND upload = _upload AND indexed IS DISTINCT FROM upload;
            IF FOUND THEN DELETE FROM chunk WHERE upload = _upload; END IF;
        END $$;

        CREATE FUNCTION remove(_name text) RETURNS boolean LANGUAGE plpgsql \(settings) AS $$
        DECLARE old document;
        BEGIN
            DELETE FROM document WHERE key = key(_name) RETURNING * INTO old;
            IF NOT FOUND THEN RETURN false; END IF;
            DELETE FROM chunk WHERE upload = old.upload;
            DELETE FROM part WHERE edition = old.draft;
            IF old.edition IS NOT NULL THEN PERFORM withdraw(old.edition); END IF;
            RETURN true;
        END $$;

        """

    /// `search` gets the stems of a question, each with the phrase that it belongs to, or null. Its candidates are the
    /// best 300 by the first 1000 postings of each stem and the first 1000 parts with each phrase, and 200 parts that
    /// match all of the question. Within one document all matches are candidates. BM25 then ranks them exactly.
    private static let search: String = """
        CREATE FUNCTION search(_asked json, _all tsquery, _any tsquery, _document text, _count integer)
        RETURNS SETOF bigint LANGUAGE plpgsql STABLE \(settings) SET plan_cache_mode = force_generic_plan AS $$
        DECLARE
            usual float8 := (SELECT greatest(length::float8 / greatest(parts, 1), 1) FROM total);
            stems text[] := ARRAY(SELECT stem FROM json_to_recordset(_asked) AS given (stem text));
        BEGIN
            RETURN QUERY WITH asked AS MATERIALIZED (
                SELECT term.id, term.stem, given.phrase,
                    greatest(ln((total.parts - term.parts + 0.5)::float8 / (term.parts + 0.5)), 1e-6) AS rarity
                FROM total, json_to_recordset(_asked) AS given (stem text, phrase tsquery)
                JOIN term ON term.stem = given.stem
            ), hit AS (
                SELECT best.part, asked.rarity * best.impact / 1000 AS score FROM asked,
                LATERAL (SELECT part, impact FROM posting WHERE term = asked.id ORDER BY impact DESC LIMIT 1000) best
                WHERE asked.phrase IS NULL
                UNION ALL
                SELECT some_part.id, asked.rarity / 2
                FROM (SELECT phrase, sum(rarity) AS rarity FROM asked WHERE phrase IS NOT NULL GROUP BY phrase) asked,
                LATERAL (SELECT id FROM part WHERE words @@ asked.phrase LIMIT 1000) some_part
            ), candidate AS (
                (SELECT part FROM hit WHERE _document IS NULL GROUP BY part ORDER BY sum(score) DESC, part LIMIT 300)
                UNION
                (SELECT id FROM part WHERE _document IS NULL AND words @@ _all LIMIT 200)
                UNION
                SELECT id FROM part
                WHERE edition = (SELECT edition FROM document WHERE key = key(_document)) AND ts_match_vq(words, _any)
            )
            SELECT part.id FROM candidate JOIN part ON part.id = candidate.part
            JOIN document ON document.edition = part.edition,
            LATERAL (
                SELECT sum(asked.rarity * weight(cardinality(word.positions), part.length, usual)) AS score
                FROM unnest(ts_filter(setweight(part.words, 'A', stems), '{a}')) word
                JOIN asked ON asked.stem = word.lexeme WHERE asked.phrase IS NULL OR part.words @@ asked.phrase
            ) exact
            WHERE exact.score IS NOT NULL ORDER BY exact.score DESC, part.id LIMIT _count;
        END $$;
        """
}
