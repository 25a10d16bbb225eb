-- Session numbers that the sequence gave and no run has. Blocks of 64 are divided: a quiet host takes one number at a time, and what a host has left when it stops
-- comes back. Hosts of earlier releases take whole blocks from the sequence itself.
CREATE TABLE free_session_ids (
    first_id bigint PRIMARY KEY,
    last_id bigint NOT NULL CHECK (last_id >= first_id)
);

GRANT SELECT, INSERT, DELETE ON free_session_ids TO cavra_writer;
ALTER TABLE free_session_ids ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON free_session_ids TO cavra_writer USING (true) WITH CHECK (true);

-- The lowest free numbers above one, so that those of a host rise. Of numbers before the last two blocks nobody wants a run any more: it would stand below the
-- runs of last week.
CREATE FUNCTION take_session_ids(above bigint, most integer, OUT first_id bigint, OUT last_id bigint) LANGUAGE plpgsql AS $$
DECLARE
    free free_session_ids%ROWTYPE;
    newest bigint;
BEGIN
    -- One host after the other: of two that found nothing, both would begin a block.
    PERFORM pg_advisory_xact_lock('free_session_ids'::regclass::oid::bigint);
    SELECT last_value INTO newest FROM session_ids;
    DELETE FROM free_session_ids f WHERE f.last_id < newest - 64;
    SELECT * INTO free FROM free_session_ids f WHERE f.first_id > above ORDER BY f.first_id LIMIT 1;
    IF FOUND THEN
        DELETE FROM free_session_ids f WHERE f.first_id = free.first_id;
    ELSE
        free.first_id := nextval('session_ids');
        free.last_id := free.first_id + 63;
    END IF;
    first_id := free.first_id;
    last_id := least(free.last_id, free.first_id + most - 1);
    IF last_id < free.last_id THEN
        INSERT INTO free_session_ids VALUES (last_id + 1, free.last_id);
    END IF;
END $$;
