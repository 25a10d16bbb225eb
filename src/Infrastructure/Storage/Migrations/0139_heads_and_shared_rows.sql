-- From format level 6 on a commit writes less (docs/adr/0034). Nothing here is used before every host knows it.

-- The fence of a session that lives, and what else changes with each of its commits. Meanwhile its row in execution_sessions has last_event_seq 0,
-- which no append expects: a host that fences by that row cannot write. At the end these values move there, and the head goes. Vacuum leaves the
-- emptied pages: to cut them off it would lock the table against commits.
CREATE TABLE session_heads (
    session_id bigint PRIMARY KEY,
    tenant_id text NOT NULL,
    last_event_seq bigint NOT NULL,
    head_hash bytea NOT NULL,
    current_step integer,
    updated_at timestamptz NOT NULL,
    deadline_at timestamptz
) WITH (fillfactor = 30, vacuum_truncate = off);

GRANT SELECT, INSERT, UPDATE, DELETE ON session_heads TO cavra_writer;
GRANT SELECT ON session_heads TO cavra_app;
ALTER TABLE session_heads ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON session_heads TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON session_heads FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));

-- How far each session is, whichever row says so.
CREATE VIEW session_positions WITH (security_invoker) AS
SELECT s.session_id, s.tenant_id, s.live, h.session_id IS NOT NULL AS has_head,
    coalesce(h.last_event_seq, s.last_event_seq) AS last_event_seq, coalesce(h.head_hash, s.head_hash) AS head_hash,
    coalesce(h.current_step, s.current_step) AS current_step, coalesce(h.updated_at, s.updated_at) AS updated_at,
    coalesce(h.deadline_at, s.deadline_at) AS deadline_at
FROM execution_sessions s LEFT JOIN session_heads h ON h.session_id = s.session_id;

-- The events that follow the row's own in the same commit, with its trace and its time: a line for each, and between tabs its type, step, actor,
-- worker, hash in base 64, and payload.
ALTER TABLE execution_events ADD COLUMN followers text;

DO $$
BEGIN
    ALTER TABLE execution_events ALTER COLUMN followers SET COMPRESSION lz4;
EXCEPTION WHEN feature_not_supported THEN
    NULL; -- a server built without lz4 keeps the default
END $$;

-- A row for each event, for people who ask by SQL.
CREATE VIEW every_event WITH (security_invoker) AS
SELECT session_id, event_id, tenant_id, step_number, event_type, payload, actor, worker_id, trace_id, created_at, hash FROM execution_events
UNION ALL
SELECT e.session_id, e.event_id + l.n, e.tenant_id, nullif(f[2], '')::integer, f[1], f[6]::json, f[3], nullif(f[4], ''), e.trace_id, e.created_at,
    decode(f[5], 'base64')
FROM execution_events e, string_to_table(e.followers, E'\n') WITH ORDINALITY AS l (line, n), string_to_array(l.line, E'\t') AS f;

GRANT SELECT ON session_positions, every_event TO cavra_writer, cavra_app;
