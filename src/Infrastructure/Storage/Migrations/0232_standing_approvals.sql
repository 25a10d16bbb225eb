-- Every change to a grant, including a use, is conditional on its version. `cavra restore` sets restored_at, which suspends it.
ALTER TABLE grants
    ADD COLUMN runbook_id text,
    ADD COLUMN version integer NOT NULL DEFAULT 0,
    ADD COLUMN restored_at timestamptz;
CREATE INDEX grants_by_runbook ON grants (tenant_id, runbook_id, grant_seq DESC) WHERE runbook_id IS NOT NULL;
