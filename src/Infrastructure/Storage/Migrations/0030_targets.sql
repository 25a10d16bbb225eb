-- Declared targets of steps: who acts on them now, and how often they were acted on (docs/targets.md).

-- One row for each target that a session has taken. Whether the session still needs it, the session knows.
CREATE TABLE target_locks (
    tenant_id text NOT NULL,
    target text COLLATE "C" NOT NULL,
    session_id bigint NOT NULL,
    taken_at timestamptz NOT NULL,
    PRIMARY KEY (tenant_id, target)
);
CREATE INDEX target_locks_by_session ON target_locks (session_id);

-- Attempts of steps that have an action budget; written before the command leaves.
CREATE TABLE target_actions (
    tenant_id text NOT NULL,
    target text COLLATE "C" NOT NULL,
    session_id bigint NOT NULL,
    step_number integer NOT NULL,
    attempt integer NOT NULL,
    at timestamptz NOT NULL,
    PRIMARY KEY (tenant_id, target, session_id, step_number, attempt)
);
CREATE INDEX target_actions_recent ON target_actions (tenant_id, target, at DESC);

GRANT SELECT, INSERT, UPDATE, DELETE ON target_locks TO cavra_writer;
GRANT SELECT, INSERT ON target_actions TO cavra_writer;
GRANT SELECT ON target_locks, target_actions TO cavra_app;

ALTER TABLE target_locks ENABLE ROW LEVEL SECURITY;
ALTER TABLE target_actions ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON target_locks TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON target_actions TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON target_locks FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
CREATE POLICY one_tenant ON target_actions FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
