-- Investigations: what people look into without a runbook. The commands are runs of their own below it.
CREATE TABLE investigations (
    tenant_id text NOT NULL,
    -- From the series of the runs' numbers.
    investigation_id bigint NOT NULL,
    ticket_id text COLLATE "C" NOT NULL,
    is_open boolean NOT NULL,
    version integer NOT NULL,
    investigation jsonb NOT NULL,
    PRIMARY KEY (tenant_id, investigation_id)
);
CREATE UNIQUE INDEX investigations_open_ticket ON investigations (tenant_id, ticket_id) WHERE is_open;
CREATE INDEX investigations_by_ticket ON investigations (tenant_id, ticket_id, investigation_id DESC);

GRANT SELECT, INSERT ON investigations TO cavra_writer;
GRANT UPDATE (is_open, version, investigation) ON investigations TO cavra_writer;
GRANT SELECT ON investigations TO cavra_app;

ALTER TABLE investigations ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON investigations TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON investigations FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));

-- The investigation or the paused run that a run belongs to. Several of them may live for one ticket: Schema/LargeIndexes.cs.
ALTER TABLE execution_sessions ADD COLUMN parent_id bigint;
