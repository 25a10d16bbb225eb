-- Access by team (docs/adr/0044-access-by-team.md).

-- Null for a run of an earlier release, until a server has derived the scope from its plan.
ALTER TABLE execution_sessions ADD COLUMN scope_id bigint;

-- Each distinct combination of runbooks and targets that a run has had.
CREATE TABLE access_scopes (
    tenant_id text NOT NULL,
    scope_id bigint NOT NULL,
    -- Both have one name per line.
    runbooks text NOT NULL,
    targets text NOT NULL,
    -- Unlike a sequence or a time, this lets a reader find every row that was committed after its last query.
    transaction_id bigint NOT NULL DEFAULT txid_current(),
    PRIMARY KEY (tenant_id, scope_id)
);
CREATE INDEX access_scopes_by_transaction ON access_scopes (tenant_id, transaction_id);

-- The last labels of deleted targets, which keep their runs restricted.
CREATE TABLE removed_targets (
    tenant_id text NOT NULL,
    key text COLLATE "C" NOT NULL,
    target jsonb NOT NULL,
    PRIMARY KEY (tenant_id, key)
);

CREATE TABLE target_proposals (
    tenant_id text NOT NULL,
    proposal_id text COLLATE "C" NOT NULL,
    proposal_seq bigint GENERATED ALWAYS AS IDENTITY,
    state text NOT NULL,
    proposal jsonb NOT NULL,
    PRIMARY KEY (tenant_id, proposal_id)
);
CREATE INDEX target_proposals_by_time ON target_proposals (tenant_id, proposal_seq DESC);

GRANT SELECT, INSERT ON access_scopes TO cavra_writer;
GRANT SELECT, INSERT, UPDATE ON removed_targets, target_proposals TO cavra_writer;
GRANT SELECT ON target_proposals TO cavra_app;

ALTER TABLE access_scopes ENABLE ROW LEVEL SECURITY;
ALTER TABLE removed_targets ENABLE ROW LEVEL SECURITY;
ALTER TABLE target_proposals ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON access_scopes TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON removed_targets TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON target_proposals TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON target_proposals FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
