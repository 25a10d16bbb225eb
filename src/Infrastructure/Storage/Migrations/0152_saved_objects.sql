-- Kubernetes objects as they were before a step with `rollback: auto` changed them (docs/guides/kubernetes-rollback.md).
CREATE TABLE saved_objects (
    session_id bigint NOT NULL,
    step_number integer NOT NULL,
    -- Orders the changes of a step across all of its attempts.
    position bigint NOT NULL,
    tenant_id text NOT NULL,
    -- The worker that saved the object. No other worker can replace it.
    worker_id text NOT NULL,
    -- Encrypted with a key that is derived for the run.
    content bytea NOT NULL,
    PRIMARY KEY (session_id, step_number, position)
);
ALTER TABLE saved_objects ALTER COLUMN content SET STORAGE EXTERNAL;

GRANT SELECT, INSERT, UPDATE, DELETE ON saved_objects TO cavra_writer;
ALTER TABLE saved_objects ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON saved_objects TO cavra_writer USING (true) WITH CHECK (true);
