-- Files that runs are given as inputs, by their content.
CREATE TABLE input_files (
    tenant_id text NOT NULL,
    sha256 text COLLATE "C" NOT NULL,
    size bigint NOT NULL,
    content bytea NOT NULL,
    used_at timestamptz NOT NULL,
    PRIMARY KEY (tenant_id, sha256)
);
CREATE INDEX input_files_by_use ON input_files (used_at);

GRANT SELECT, INSERT, UPDATE, DELETE ON input_files TO cavra_writer;
ALTER TABLE input_files ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON input_files TO cavra_writer USING (true) WITH CHECK (true);

-- What of earlier steps is in place in a step's command, so that lists show what ran: a JSON array of names and values.
ALTER TABLE execution_steps ADD COLUMN step_values text;
