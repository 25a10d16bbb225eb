-- Runbooks that somebody who may not store them suggests, with what became of each.
CREATE TABLE runbook_proposals (
    tenant_id text NOT NULL,
    proposal_id text COLLATE "C" NOT NULL,
    proposal_seq bigint GENERATED ALWAYS AS IDENTITY,
    state text NOT NULL,
    proposal jsonb NOT NULL,
    PRIMARY KEY (tenant_id, proposal_id)
);
CREATE INDEX runbook_proposals_by_time ON runbook_proposals (tenant_id, proposal_seq DESC);

GRANT SELECT, INSERT, UPDATE ON runbook_proposals TO cavra_writer;
GRANT SELECT ON runbook_proposals TO cavra_app;

ALTER TABLE runbook_proposals ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON runbook_proposals TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON runbook_proposals FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
