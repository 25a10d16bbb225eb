-- The databases that steps can use (docs/guides/databases.md).

-- One row for each tenant that has ever had a database. Each change increments the revision, which detects concurrent changes.
CREATE TABLE database_inventories (
    tenant_id text PRIMARY KEY,
    revision bigint NOT NULL
);

CREATE TABLE inventory_databases (
    tenant_id text NOT NULL REFERENCES database_inventories,
    name text COLLATE "C" NOT NULL,
    definition jsonb NOT NULL,
    PRIMARY KEY (tenant_id, name)
);

GRANT SELECT, INSERT, UPDATE ON database_inventories TO cavra_writer;
GRANT SELECT, INSERT, UPDATE, DELETE ON inventory_databases TO cavra_writer;
GRANT SELECT ON database_inventories, inventory_databases TO cavra_app;

ALTER TABLE database_inventories ENABLE ROW LEVEL SECURITY;
ALTER TABLE inventory_databases ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON database_inventories TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON inventory_databases TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON database_inventories FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
CREATE POLICY one_tenant ON inventory_databases FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));

-- The rows and messages that databases returned. The role that builds views of runs cannot read this table.
CREATE TABLE sql_results (
    session_id bigint NOT NULL,
    step_number integer NOT NULL,
    -- Orders the pages of a step across all of its attempts.
    position bigint NOT NULL,
    tenant_id text NOT NULL,
    -- The worker that saved the page. No other worker can replace it.
    worker_id text NOT NULL,
    -- Encrypted with a key that is derived for the run.
    content bytea NOT NULL,
    PRIMARY KEY (session_id, step_number, position)
);
ALTER TABLE sql_results ALTER COLUMN content SET STORAGE EXTERNAL;

GRANT SELECT, INSERT, UPDATE, DELETE ON sql_results TO cavra_writer;
ALTER TABLE sql_results ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON sql_results TO cavra_writer USING (true) WITH CHECK (true);
