-- The host inventory (docs/hosts.md): the machines that steps may act on over SSH.

-- One row for each tenant that ever had a host. Every change of its hosts raises the revision and is fenced by it.
CREATE TABLE host_inventories (
    tenant_id text PRIMARY KEY,
    revision bigint NOT NULL
);

CREATE TABLE hosts (
    tenant_id text NOT NULL REFERENCES host_inventories,
    name text COLLATE "C" NOT NULL,
    host jsonb NOT NULL,
    PRIMARY KEY (tenant_id, name)
);

GRANT SELECT, INSERT, UPDATE ON host_inventories TO cavra_writer;
GRANT SELECT, INSERT, UPDATE, DELETE ON hosts TO cavra_writer;
GRANT SELECT ON host_inventories, hosts TO cavra_app;

ALTER TABLE host_inventories ENABLE ROW LEVEL SECURITY;
ALTER TABLE hosts ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON host_inventories TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON hosts TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON host_inventories FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
CREATE POLICY one_tenant ON hosts FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
