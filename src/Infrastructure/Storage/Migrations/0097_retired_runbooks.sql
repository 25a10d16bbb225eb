-- Runbooks that start nothing any more. Their versions stay, for the runs that they had.
ALTER TABLE runbooks ADD COLUMN retired_at timestamptz, ADD COLUMN retired_by text, ADD COLUMN retired_reason text;

-- A runbook that never ran is no fact yet and may go. Versions are the owner's to delete (0004), so the owner's function does it.
CREATE FUNCTION remove_unused_runbook(tenant text, runbook text) RETURNS boolean LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
    PERFORM FROM runbooks WHERE tenant_id = tenant AND runbook_id = runbook FOR UPDATE;
    IF NOT FOUND OR EXISTS (SELECT FROM execution_sessions WHERE tenant_id = tenant AND runbook_id = runbook) THEN
        RETURN false;
    END IF;
    DELETE FROM runbook_versions WHERE tenant_id = tenant AND runbook_id = runbook;
    DELETE FROM runbooks WHERE tenant_id = tenant AND runbook_id = runbook;
    RETURN true;
END $$;

REVOKE ALL ON FUNCTION remove_unused_runbook FROM PUBLIC;
GRANT EXECUTE ON FUNCTION remove_unused_runbook TO cavra_writer;

DO $$
BEGIN
    EXECUTE format('ALTER FUNCTION remove_unused_runbook SET search_path = %I, pg_temp', current_schema());
END $$;
