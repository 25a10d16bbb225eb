-- Join tokens and the keys that used them (docs/guides/workers.md). The tokens themselves are not stored.
CREATE TABLE worker_join_tokens (
    token_id text PRIMARY KEY,
    tenant_id text NOT NULL,
    worker_id text NOT NULL,
    certificate_key text
);

-- The keys of workers that an admin unregistered. Their certificates are not renewed.
CREATE TABLE retired_worker_keys (
    worker_id text NOT NULL,
    certificate_key text NOT NULL,
    PRIMARY KEY (worker_id, certificate_key)
);

GRANT SELECT, INSERT, UPDATE (certificate_key) ON worker_join_tokens TO cavra_writer;
GRANT SELECT, INSERT ON retired_worker_keys TO cavra_writer;

ALTER TABLE worker_join_tokens ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON worker_join_tokens TO cavra_writer USING (true) WITH CHECK (true);
