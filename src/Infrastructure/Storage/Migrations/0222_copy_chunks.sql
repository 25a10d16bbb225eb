-- The encrypted content of files on their way to or from a host (docs/guides/step-folders.md).
-- Unlogged, so that a large file delays neither the commits of runs nor a replica. After a database crash, the user copies the file again.
CREATE UNLOGGED TABLE copy_chunks (
    tenant_id text NOT NULL,
    owner text NOT NULL,
    copy_id text COLLATE "C" NOT NULL,
    number integer NOT NULL,
    expires_at timestamptz NOT NULL,
    header bytea NOT NULL,
    content bytea NOT NULL,
    PRIMARY KEY (tenant_id, owner, copy_id, number)
);
-- Encrypted data cannot be compressed.
ALTER TABLE copy_chunks ALTER COLUMN content SET STORAGE EXTERNAL;

GRANT SELECT, INSERT, UPDATE, DELETE ON copy_chunks TO cavra_writer;
ALTER TABLE copy_chunks ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON copy_chunks TO cavra_writer USING (true) WITH CHECK (true);
