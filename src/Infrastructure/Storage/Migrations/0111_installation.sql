-- What all hosts of an installation are known by elsewhere: one row, made once and kept by backups.
CREATE TABLE installation (
    is_only boolean PRIMARY KEY DEFAULT true CHECK (is_only),
    installation_id uuid NOT NULL DEFAULT gen_random_uuid()
);
INSERT INTO installation DEFAULT VALUES;

GRANT SELECT ON installation TO cavra_writer;
ALTER TABLE installation ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON installation TO cavra_writer USING (true) WITH CHECK (true);
