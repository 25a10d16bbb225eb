-- Emergency accesses (contract details, "Break-glass"); the item is whole in its JSON, the columns are for finding it.
CREATE TABLE break_glass (
    break_glass_id text COLLATE "C" NOT NULL,
    tenant_id text NOT NULL,
    version bigint NOT NULL,
    state text NOT NULL,
    undecided boolean NOT NULL,
    requested_at timestamptz NOT NULL,
    item json NOT NULL,
    PRIMARY KEY (tenant_id, break_glass_id)
);
CREATE INDEX break_glass_by_time ON break_glass (tenant_id, requested_at DESC, break_glass_id DESC);
GRANT SELECT, INSERT, UPDATE ON break_glass TO cavra_writer;
GRANT SELECT ON break_glass TO cavra_app;
ALTER TABLE break_glass ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON break_glass TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON break_glass FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
