-- The subject of each Entra ID account, by its object ID. It stays the same when the account is renamed, and never passes to another.
CREATE TABLE entra_subjects (
    tenant_id text NOT NULL,
    issuer text NOT NULL,
    object_id text NOT NULL,
    subject text NOT NULL,
    PRIMARY KEY (tenant_id, issuer, object_id),
    UNIQUE (tenant_id, issuer, subject)
);

GRANT SELECT, INSERT ON entra_subjects TO cavra_writer;
ALTER TABLE entra_subjects ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON entra_subjects TO cavra_writer USING (true) WITH CHECK (true);
