-- What steps did on hosts of the inventory, for the pages of these: a row for each attempt of a step on a host, written with the event that it follows.
-- Kept for 30 days.
CREATE TABLE host_history (
    tenant_id text NOT NULL,
    host text COLLATE "C" NOT NULL,
    session_id bigint NOT NULL,
    step_number integer NOT NULL,
    attempt integer NOT NULL,
    -- Of the last change.
    at timestamptz NOT NULL,
    state text NOT NULL,
    outcome text,
    reason text,
    exit_code integer,
    execution_ms bigint,
    detail text,
    PRIMARY KEY (tenant_id, host, session_id, step_number, attempt)
);
CREATE INDEX host_history_by_time ON host_history (tenant_id, host, at DESC, session_id DESC, step_number DESC, attempt DESC);
CREATE INDEX host_history_past ON host_history (at);

GRANT SELECT, INSERT, UPDATE, DELETE ON host_history TO cavra_writer;
GRANT SELECT ON host_history TO cavra_app;
ALTER TABLE host_history ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON host_history TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON host_history FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
