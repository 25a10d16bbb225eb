-- The servers of a cluster, so that `cavra doctor` can name one that is missing or has other settings.
CREATE TABLE known_servers (
    name text PRIMARY KEY,
    role text NOT NULL,
    address text NOT NULL,
    -- The digest of each setting that servers must share.
    settings jsonb NOT NULL,
    -- False for a container, whose replacement can have another name.
    is_permanent boolean NOT NULL,
    seen_at timestamptz NOT NULL DEFAULT now()
);
GRANT SELECT, INSERT, UPDATE, DELETE ON known_servers TO cavra_writer;
ALTER TABLE known_servers ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON known_servers TO cavra_writer USING (true) WITH CHECK (true);

ALTER TABLE installation ADD COLUMN last_backup_at timestamptz;
