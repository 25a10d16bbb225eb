-- Changes of a tenant's policy that one admin proposes and another one decides about, with both texts.
CREATE TABLE policy_proposals (
    tenant_id text NOT NULL,
    proposal_id text COLLATE "C" NOT NULL,
    proposal_seq bigint GENERATED ALWAYS AS IDENTITY,
    state text NOT NULL,
    proposal jsonb NOT NULL,
    data text NOT NULL,
    former text NOT NULL,
    PRIMARY KEY (tenant_id, proposal_id)
);
CREATE INDEX policy_proposals_by_time ON policy_proposals (tenant_id, proposal_seq DESC);

-- The one in force. A tenant without a row has the policy of the release, and installations that manage it as a file look at neither table.
CREATE TABLE policies (
    tenant_id text PRIMARY KEY,
    -- Counts the accepted changes.
    revision bigint NOT NULL,
    proposal_id text COLLATE "C" NOT NULL,
    -- SHA-256 of the text: the fence of the next change.
    digest text NOT NULL,
    FOREIGN KEY (tenant_id, proposal_id) REFERENCES policy_proposals
);

GRANT SELECT, INSERT, UPDATE ON policy_proposals, policies TO cavra_writer;
GRANT SELECT ON policy_proposals, policies TO cavra_app;

ALTER TABLE policy_proposals ENABLE ROW LEVEL SECURITY;
ALTER TABLE policies ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON policy_proposals TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON policies TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON policy_proposals FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
CREATE POLICY one_tenant ON policies FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
