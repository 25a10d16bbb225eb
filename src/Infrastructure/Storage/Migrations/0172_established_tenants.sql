-- The tenants that were in use before presets existed. In these, choosing a preset always takes two admins.
CREATE TABLE established_tenants (
    tenant_id text PRIMARY KEY
);

INSERT INTO established_tenants
SELECT tenant_id FROM directory_subjects
UNION SELECT tenant_id FROM policy_proposals
UNION SELECT tenant_id FROM execution_sessions;

GRANT SELECT ON established_tenants TO cavra_writer;
ALTER TABLE established_tenants ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON established_tenants TO cavra_writer USING (true);
