-- Bundles that a host is writing into the archive. A row is still here when that host died before it recorded the bundle: nothing else names the file.
CREATE TABLE archive_attempts (
    location text PRIMARY KEY,
    began_at timestamptz NOT NULL,
    -- Set before the file is removed: from then on the host that began it, should it live after all, cannot record the bundle.
    given_up boolean NOT NULL DEFAULT false
);

GRANT SELECT, INSERT, UPDATE, DELETE ON archive_attempts TO cavra_writer;
ALTER TABLE archive_attempts ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON archive_attempts TO cavra_writer USING (true) WITH CHECK (true);
