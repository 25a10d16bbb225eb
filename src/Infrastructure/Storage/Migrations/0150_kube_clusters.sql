-- The Kubernetes clusters that steps can use (docs/guides/kubernetes-clusters.md).

-- One row for each tenant that has ever had a cluster. Each change increments the revision, which detects concurrent changes.
CREATE TABLE kube_inventories (
    tenant_id text PRIMARY KEY,
    revision bigint NOT NULL
);

CREATE TABLE kube_clusters (
    tenant_id text NOT NULL REFERENCES kube_inventories,
    name text COLLATE "C" NOT NULL,
    definition jsonb NOT NULL,
    PRIMARY KEY (tenant_id, name)
);

GRANT SELECT, INSERT, UPDATE ON kube_inventories TO cavra_writer;
GRANT SELECT, INSERT, UPDATE, DELETE ON kube_clusters TO cavra_writer;
GRANT SELECT ON kube_inventories, kube_clusters TO cavra_app;

ALTER TABLE kube_inventories ENABLE ROW LEVEL SECURITY;
ALTER TABLE kube_clusters ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON kube_inventories TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON kube_clusters TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON kube_inventories FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
CREATE POLICY one_tenant ON kube_clusters FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
