-- Approvals that also cover later runs (docs/guides/approvals.md).
CREATE TABLE grants (
    tenant_id text NOT NULL,
    grant_id text COLLATE "C" NOT NULL,
    grant_seq bigint GENERATED ALWAYS AS IDENTITY,
    session_id bigint NOT NULL,
    holder text NOT NULL,
    expires_at timestamptz NOT NULL,
    revoked boolean NOT NULL DEFAULT false,
    item json NOT NULL,
    PRIMARY KEY (tenant_id, grant_id)
);
CREATE INDEX grants_by_time ON grants (tenant_id, grant_seq DESC);
CREATE INDEX grants_by_expiry ON grants (tenant_id, expires_at);

GRANT SELECT, INSERT, UPDATE ON grants TO cavra_writer;
GRANT SELECT ON grants TO cavra_app;

ALTER TABLE grants ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON grants TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON grants FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));

-- The requester, if only that user, approvers and auditors may see the scope's runs.
ALTER TABLE access_scopes ADD COLUMN private_to text;
