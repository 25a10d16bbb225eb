-- Retention (docs/guides/retention.md): what of old sessions is archived and removed, and what is held.

-- Null while everything is there; then archived, output_removed, removing_events, events_removed. Changed only after the end.
ALTER TABLE execution_sessions ADD COLUMN retention_stage text;

-- Where the evidence of a session lies. A fact: never changed, and without it nothing of the session can be removed.
CREATE TABLE session_archives (
    session_id bigint PRIMARY KEY,
    tenant_id text NOT NULL,
    archived_at timestamptz NOT NULL,
    location text NOT NULL,
    sha256 text NOT NULL,
    bytes bigint NOT NULL,
    last_event_seq bigint NOT NULL,
    head_hash bytea NOT NULL,
    -- Signed: stands for the removed events when the chain is checked.
    tombstone text NOT NULL
);

-- Legal holds: of these sessions, and of the sessions of these tickets, nothing is removed.
CREATE TABLE retention_holds (
    tenant_id text NOT NULL,
    kind text COLLATE "C" NOT NULL CHECK (kind IN ('run', 'ticket')),
    subject text COLLATE "C" NOT NULL,
    reason text NOT NULL,
    held_by text NOT NULL,
    held_at timestamptz NOT NULL,
    PRIMARY KEY (tenant_id, kind, subject)
);

-- The last sweep of each tenant. The row of tenant '' says which host sweeps, and until when the others leave it to that one.
CREATE TABLE retention_sweeps (
    tenant_id text PRIMARY KEY,
    host text NOT NULL,
    until timestamptz,
    began_at timestamptz,
    ended_at timestamptz,
    archived bigint NOT NULL DEFAULT 0,
    output_removed bigint NOT NULL DEFAULT 0,
    events_removed bigint NOT NULL DEFAULT 0,
    problem text
);

GRANT SELECT, INSERT ON session_archives TO cavra_writer;
GRANT SELECT, INSERT, DELETE ON retention_holds TO cavra_writer;
GRANT SELECT, INSERT, UPDATE ON retention_sweeps TO cavra_writer;
GRANT SELECT ON session_archives, retention_holds, retention_sweeps TO cavra_app;

-- The one way in which events are ever removed. It belongs to the owner, who alone may do that, and does so only for an ended session whose archive
-- reaches to its last event and which nobody holds. Answers how many events it changed; 0 when the stage is done, -1 when nothing may be removed.
CREATE FUNCTION remove_archived(session bigint, what text, most integer, who text, at timestamptz) RETURNS integer
LANGUAGE plpgsql SECURITY DEFINER AS $$
DECLARE
    subject record;
    changed integer;
BEGIN
    SELECT s.tenant_id, a.location, a.archived_at INTO subject FROM execution_sessions s JOIN session_archives a USING (session_id)
    WHERE s.session_id = session AND NOT s.live AND a.last_event_seq = s.last_event_seq AND a.head_hash = s.head_hash
        AND NOT EXISTS (SELECT FROM retention_holds h WHERE h.tenant_id = s.tenant_id
            AND (h.kind, h.subject) IN (('run', s.session_id::text), ('ticket', s.ticket_id)))
    FOR UPDATE OF s;
    IF NOT FOUND THEN
        RETURN -1;
    END IF;

    IF what = 'output' THEN
        -- The event stays, for those behind it are numbered and hashed after it; its text goes.
        UPDATE execution_events e SET chunk_type = NULL, output_bytes = NULL, payload = json_build_object(
            'stream_seq', e.payload -> 'stream_seq', 'chunk_type', e.payload -> 'chunk_type', 'data', '', 'removed', true)
        WHERE e.session_id = session AND e.event_id = ANY (ARRAY(
            SELECT o.event_id FROM execution_events o WHERE o.session_id = session AND o.chunk_type IS NOT NULL LIMIT most));
    ELSE
        -- Said first, so that nobody reads a part of them.
        UPDATE execution_sessions SET retention_stage = 'removing_events' WHERE session_id = session AND retention_stage IS DISTINCT FROM 'removing_events';
        DELETE FROM execution_events e WHERE e.session_id = session AND e.event_id = ANY (ARRAY(
            SELECT o.event_id FROM execution_events o WHERE o.session_id = session LIMIT most));
    END IF;

    GET DIAGNOSTICS changed = ROW_COUNT;
    IF changed = 0 THEN
        IF what = 'events' THEN
            -- The evidence has them, but for those that were written since.
            DELETE FROM run_comments c WHERE c.tenant_id = subject.tenant_id AND c.session_id = session AND c.created_at <= subject.archived_at;
        END IF;

        UPDATE execution_sessions SET retention_stage = what || '_removed' WHERE session_id = session;
        INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome, detail)
        VALUES (subject.tenant_id, at, who, 'retention.remove', 'session:' || session, 'ok', what || ' removed; evidence: ' || subject.location);
    END IF;
    RETURN changed;
END $$;

REVOKE ALL ON FUNCTION remove_archived FROM PUBLIC;
GRANT EXECUTE ON FUNCTION remove_archived TO cavra_writer;

DO $$
DECLARE
    table_name text;
BEGIN
    -- Names in the function mean the installation's own tables, whatever the caller has of the same name.
    EXECUTE format('ALTER FUNCTION remove_archived SET search_path = %I, pg_temp', current_schema());
    FOREACH table_name IN ARRAY ARRAY['session_archives', 'retention_holds', 'retention_sweeps']
    LOOP
        EXECUTE format('ALTER TABLE %I ENABLE ROW LEVEL SECURITY', table_name);
        EXECUTE format('CREATE POLICY all_tenants ON %I TO cavra_writer USING (true) WITH CHECK (true)', table_name);
        EXECUTE format('CREATE POLICY one_tenant ON %I FOR SELECT TO cavra_app USING (tenant_id = current_setting(''app.tenant'', true))', table_name);
    END LOOP;
END $$;
