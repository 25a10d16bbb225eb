-- A credential has a value for each environment. The first one stays in credentials, of which hosts of earlier releases know one row for each name.
CREATE TABLE further_credentials (
    LIKE credentials,
    PRIMARY KEY (tenant_id, credential_id, scope)
);
GRANT SELECT, INSERT, UPDATE, DELETE ON further_credentials TO cavra_writer;
GRANT SELECT ON further_credentials TO cavra_app;
ALTER TABLE further_credentials ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON further_credentials TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON further_credentials FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));

ALTER TABLE sealed_values DROP CONSTRAINT sealed_values_pkey, ADD PRIMARY KEY (tenant_id, kind, name, scope, version);
