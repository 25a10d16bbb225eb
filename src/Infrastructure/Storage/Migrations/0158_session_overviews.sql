-- A cache of what the console shows when it opens a large run (docs/reference/large-runs.md). Rows can be deleted at any time.
CREATE TABLE session_overviews (
    session_id bigint PRIMARY KEY,
    -- The row is valid only while this is the run's last event, and only for the server build that wrote it.
    last_event_seq bigint NOT NULL,
    build_id text NOT NULL,
    content bytea NOT NULL
);

GRANT SELECT, INSERT, UPDATE ON session_overviews TO cavra_writer;
ALTER TABLE session_overviews ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON session_overviews TO cavra_writer USING (true) WITH CHECK (true);

-- An overview is derived from the run's events, so retention deletes it with them. A trigger also covers servers of the previous release.
CREATE FUNCTION remove_session_overview() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
    DELETE FROM session_overviews WHERE session_id = NEW.session_id;
    RETURN NULL;
END $$;
REVOKE ALL ON FUNCTION remove_session_overview FROM PUBLIC;
CREATE TRIGGER remove_session_overview AFTER UPDATE OF retention_stage ON execution_sessions
    FOR EACH ROW WHEN (NEW.retention_stage = 'removing_events') EXECUTE FUNCTION remove_session_overview();

DO $$
BEGIN
    EXECUTE format('ALTER FUNCTION remove_session_overview SET search_path = %I, pg_temp', current_schema());
END $$;
