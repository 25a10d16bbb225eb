-- How busy the workers were: a row a minute for each set of tenants that workers serve, and for each tenant with sessions in the queue. Kept for a day.
CREATE TABLE capacity_samples (
    sampled_at timestamptz NOT NULL,
    -- As in agent_workers: an empty list stands for all tenants.
    tenants text[] COLLATE "C" NOT NULL,
    slots integer NOT NULL,
    used integer NOT NULL,
    queued integer NOT NULL,
    PRIMARY KEY (sampled_at, tenants)
);

GRANT SELECT, INSERT, DELETE ON capacity_samples TO cavra_writer;
GRANT SELECT ON capacity_samples TO cavra_app;
ALTER TABLE capacity_samples ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON capacity_samples TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY served_tenant ON capacity_samples FOR SELECT TO cavra_app
    USING (tenants = '{}' OR current_setting('app.tenant', true) = ANY (tenants));

-- What went wrong on a worker last.
CREATE INDEX agent_worker_assignments_failed ON agent_worker_assignments (tenant_id, released_at) WHERE failure_reason IS NOT NULL;
