-- A request for a standing approval executes nothing, so it does not count as a run of its runbook.
ALTER TABLE execution_sessions ADD COLUMN is_grant_request boolean NOT NULL DEFAULT false;
