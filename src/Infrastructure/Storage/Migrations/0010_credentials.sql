-- Credentials: what is known of them, never their values (those lie sealed in the data directory, or in Vault), and who held one when.

CREATE TABLE credentials (
    tenant_id text NOT NULL,
    credential_id text COLLATE "C" NOT NULL,
    scope text NOT NULL,
    capability text,
    source text NOT NULL,
    vault_mount text,
    vault_path text,
    vault_field text,
    version bigint NOT NULL,
    updated_at timestamptz NOT NULL,
    updated_by text NOT NULL,
    PRIMARY KEY (tenant_id, credential_id)
);

-- The primary key is the fence: the lease's name is made of run and credential, so that a value is handed out once.
CREATE TABLE credential_leases (
    lease_id text COLLATE "C" PRIMARY KEY,
    tenant_id text NOT NULL,
    credential_id text NOT NULL,
    credential_version bigint NOT NULL,
    source text NOT NULL,
    session_id bigint NOT NULL,
    step_number integer NOT NULL,
    attempt integer NOT NULL,
    is_rollback boolean NOT NULL,
    assignment_id text NOT NULL,
    worker_id text NOT NULL,
    state text NOT NULL,
    detail text,
    ttl_s integer NOT NULL,
    granted_at timestamptz NOT NULL,
    leased_at timestamptz,
    expires_at timestamptz NOT NULL,
    renewals integer NOT NULL DEFAULT 0,
    renewed_at timestamptz,
    ended_at timestamptz,
    ended_by text,
    vault_cluster text,
    vault_lease_id text,
    vault_accessor text,
    vault_request_id text
) WITH (fillfactor = 80);
CREATE INDEX credential_leases_by_session ON credential_leases (session_id, lease_id);
CREATE INDEX credential_leases_by_time ON credential_leases (tenant_id, granted_at DESC, lease_id DESC);
CREATE INDEX credential_leases_open ON credential_leases (expires_at) WHERE state IN ('granted', 'leased');

GRANT SELECT, INSERT, UPDATE, DELETE ON credentials TO cavra_writer;
GRANT SELECT, INSERT, UPDATE ON credential_leases TO cavra_writer;
GRANT SELECT ON credentials, credential_leases TO cavra_app;

DO $$
DECLARE
    table_name text;
BEGIN
    FOREACH table_name IN ARRAY ARRAY['credentials', 'credential_leases']
    LOOP
        EXECUTE format('ALTER TABLE %I ENABLE ROW LEVEL SECURITY', table_name);
        EXECUTE format('CREATE POLICY all_tenants ON %I TO cavra_writer USING (true) WITH CHECK (true)', table_name);
        EXECUTE format('CREATE POLICY one_tenant ON %I FOR SELECT TO cavra_app USING (tenant_id = current_setting(''app.tenant'', true))', table_name);
    END LOOP;
END $$;
