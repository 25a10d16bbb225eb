-- Files that steps left and that are stored with their run (docs/guides/runbook-authors.md), by their content. Names and digests stand in events.
CREATE TABLE kept_files (
    session_id bigint NOT NULL,
    sha256 text COLLATE "C" NOT NULL,
    tenant_id text NOT NULL,
    size bigint NOT NULL,
    -- Bytes that are there.
    stored bigint NOT NULL DEFAULT 0,
    -- Whether all are there and were compared with the digest.
    is_whole boolean NOT NULL DEFAULT false,
    -- Which worker sends it.
    worker_id text NOT NULL,
    began_at timestamptz NOT NULL,
    PRIMARY KEY (session_id, sha256)
) WITH (fillfactor = 70);
CREATE INDEX kept_files_by_tenant ON kept_files (tenant_id, session_id) INCLUDE (size);
CREATE INDEX kept_files_unfinished ON kept_files (began_at) WHERE NOT is_whole;

CREATE TABLE kept_file_pieces (
    session_id bigint NOT NULL,
    sha256 text COLLATE "C" NOT NULL,
    at bigint NOT NULL,
    content bytea NOT NULL,
    PRIMARY KEY (session_id, sha256, at),
    FOREIGN KEY (session_id, sha256) REFERENCES kept_files ON DELETE CASCADE
);

DO $$
BEGIN
    ALTER TABLE kept_file_pieces ALTER COLUMN content SET COMPRESSION lz4;
EXCEPTION WHEN feature_not_supported THEN
    NULL; -- a server built without lz4 keeps the default
END $$;

GRANT SELECT, INSERT, UPDATE, DELETE ON kept_files, kept_file_pieces TO cavra_writer;
GRANT SELECT ON kept_files, kept_file_pieces TO cavra_app;
ALTER TABLE kept_files ENABLE ROW LEVEL SECURITY;
ALTER TABLE kept_file_pieces ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON kept_files TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON kept_file_pieces TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON kept_files FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
CREATE POLICY one_tenant ON kept_file_pieces FOR SELECT TO cavra_app USING (EXISTS (
    SELECT FROM kept_files f WHERE f.session_id = kept_file_pieces.session_id AND f.sha256 = kept_file_pieces.sha256
        AND f.tenant_id = current_setting('app.tenant', true)));

-- With the output of its run a file goes, in the same transaction.
CREATE FUNCTION remove_kept_files() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
    DELETE FROM kept_files WHERE session_id = NEW.session_id;
    RETURN NULL;
END $$;
REVOKE ALL ON FUNCTION remove_kept_files FROM PUBLIC;
CREATE TRIGGER remove_kept_files AFTER UPDATE OF retention_stage ON execution_sessions
    FOR EACH ROW WHEN (NEW.retention_stage IN ('output_removed', 'removing_events')) EXECUTE FUNCTION remove_kept_files();

DO $$
BEGIN
    EXECUTE format('ALTER FUNCTION remove_kept_files SET search_path = %I, pg_temp', current_schema());
END $$;
