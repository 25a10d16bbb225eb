-- Secrets that all hosts of an installation share, sealed under a key that lies in a file on each host and never here (docs/guides/credentials.md).
CREATE TABLE sealed_values (
    -- Empty for what belongs to the installation.
    tenant_id text NOT NULL,
    kind text NOT NULL,
    name text COLLATE "C" NOT NULL,
    scope text NOT NULL,
    version bigint NOT NULL,
    key_id text NOT NULL,
    content bytea NOT NULL,
    PRIMARY KEY (tenant_id, kind, name, version)
);

-- The key that seals new values: one for all hosts.
CREATE TABLE sealing_key (
    is_only boolean PRIMARY KEY DEFAULT true CHECK (is_only),
    key_id text NOT NULL
);

GRANT SELECT, INSERT, UPDATE, DELETE ON sealed_values, sealing_key TO cavra_writer;
ALTER TABLE sealed_values ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON sealed_values TO cavra_writer USING (true) WITH CHECK (true);
ALTER TABLE sealing_key ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON sealing_key TO cavra_writer USING (true) WITH CHECK (true);
