-- Schedules (docs/schedules.md): one row each, with the last lines of its history. The version is the fence of its grain.
CREATE TABLE schedules (
    tenant_id text NOT NULL,
    name text COLLATE "C" NOT NULL,
    version bigint NOT NULL,
    schedule json NOT NULL,
    -- Dates up to this one are decided.
    decided_at timestamptz NOT NULL,
    -- The date whose run was begun to start; null when no start is under way.
    starting_for timestamptz,
    runs json NOT NULL,
    PRIMARY KEY (tenant_id, name)
);

GRANT SELECT, INSERT, UPDATE, DELETE ON schedules TO cavra_writer;
GRANT SELECT ON schedules TO cavra_app;
ALTER TABLE schedules ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON schedules TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON schedules FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));

-- The runs of a schedule, a hook or an account.
CREATE INDEX execution_sessions_by_source ON execution_sessions (tenant_id, source, source_name, session_id DESC) WHERE source IS NOT NULL;
