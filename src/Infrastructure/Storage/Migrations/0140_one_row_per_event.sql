-- execution_events has one row per event, as the specification requires (docs/adr/0034). Format 6 stored the events of a commit in one shared row.

-- The events in a row's followers column, as rows of their own.
CREATE FUNCTION expand_followers(e execution_events) RETURNS SETOF execution_events LANGUAGE plpgsql AS $$
DECLARE
    follower execution_events := e;
    line text;
    fields text[];
BEGIN
    follower.followers := NULL;
    FOREACH line IN ARRAY string_to_array(e.followers, E'\n') LOOP
        fields := string_to_array(line, E'\t');
        IF cardinality(fields) <> 6 THEN
            RAISE data_exception USING MESSAGE = format('event %s of run %s has a malformed follower', e.event_id, e.session_id);
        END IF;
        follower.event_id := follower.event_id + 1;
        follower.event_type := fields[1];
        follower.step_number := nullif(fields[2], '')::integer;
        follower.actor := fields[3];
        follower.worker_id := nullif(fields[4], '');
        follower.hash := decode(fields[5], 'base64');
        follower.payload := fields[6]::json;
        RETURN NEXT follower;
    END LOOP;
END $$;

-- Format 6 hosts keep writing shared rows during a rolling upgrade. They read single rows too, so their rows are split on insert.
CREATE FUNCTION split_inserted_row() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO execution_events SELECT * FROM expand_followers(NEW);
    NEW.followers := NULL;
    RETURN NEW;
END $$;

CREATE TRIGGER split_inserted_row BEFORE INSERT ON execution_events FOR EACH ROW WHEN (NEW.followers IS NOT NULL) EXECUTE FUNCTION split_inserted_row();

-- Runs up to this id may still have shared rows; the table is empty when none is left. Splitting them all here would block commits for minutes on a
-- large database, so hosts do it in batches (Schema/SharedRowSplitter.cs).
CREATE TABLE shared_row_backlog (last_session_id bigint PRIMARY KEY);

INSERT INTO shared_row_backlog
SELECT session_id FROM execution_events WHERE (SELECT format_level FROM installation) >= 6 ORDER BY session_id DESC LIMIT 1;

-- Splits the shared rows of the newest runs in the backlog. Only the owner has the rights for it. A run with a damaged row stays unchanged, so that
-- the check of its hash chain still reports the damage.
CREATE FUNCTION split_shared_rows(max_runs integer, OUT is_done boolean, OUT damaged_runs bigint[]) LANGUAGE plpgsql AS $$
DECLARE
    newest bigint;
    run bigint;
    runs integer := 0;
BEGIN
    damaged_runs := '{}';
    -- The row lock makes hosts take turns.
    SELECT last_session_id INTO newest FROM shared_row_backlog FOR UPDATE;
    FOR run IN SELECT session_id FROM execution_sessions WHERE session_id <= newest ORDER BY session_id DESC LIMIT max_runs LOOP
        BEGIN
            WITH shared AS (
                SELECT e AS stored, e.event_id FROM execution_events e WHERE e.session_id = run AND e.followers IS NOT NULL FOR UPDATE
            ), cleared AS (
                UPDATE execution_events SET followers = NULL WHERE session_id = run AND event_id = ANY (ARRAY(SELECT event_id FROM shared))
            )
            INSERT INTO execution_events SELECT f.* FROM shared, expand_followers(shared.stored) f;
        EXCEPTION WHEN data_exception OR integrity_constraint_violation THEN
            damaged_runs := damaged_runs || run;
        END;
        runs := runs + 1;
        newest := run - 1;
    END LOOP;

    is_done := runs < max_runs;
    IF is_done THEN
        DELETE FROM shared_row_backlog;
    ELSE
        UPDATE shared_row_backlog SET last_session_id = newest;
    END IF;
END $$;

REVOKE ALL ON FUNCTION split_shared_rows FROM PUBLIC;
