-- Repositories whose runbooks a tenant follows.
CREATE TABLE source_registries (
    tenant_id text PRIMARY KEY,
    revision bigint NOT NULL
);

CREATE TABLE sources (
    tenant_id text NOT NULL REFERENCES source_registries,
    name text COLLATE "C" NOT NULL,
    source jsonb NOT NULL,
    PRIMARY KEY (tenant_id, name)
);

-- How far each was followed. Apart from what admins set, so that neither replaces the other.
CREATE TABLE source_states (
    tenant_id text NOT NULL,
    name text COLLATE "C" NOT NULL,
    state jsonb NOT NULL,
    PRIMARY KEY (tenant_id, name),
    FOREIGN KEY (tenant_id, name) REFERENCES sources ON DELETE CASCADE
);

-- Where a version came from; null for those that people stored.
ALTER TABLE runbook_versions ADD COLUMN origin jsonb;

GRANT SELECT, INSERT, UPDATE ON source_registries TO cavra_writer;
GRANT SELECT, INSERT, UPDATE, DELETE ON sources, source_states TO cavra_writer;
GRANT SELECT ON source_registries, sources, source_states TO cavra_app;

ALTER TABLE source_registries ENABLE ROW LEVEL SECURITY;
ALTER TABLE sources ENABLE ROW LEVEL SECURITY;
ALTER TABLE source_states ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON source_registries TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON sources TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON source_states TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON source_registries FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
CREATE POLICY one_tenant ON sources FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
CREATE POLICY one_tenant ON source_states FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
