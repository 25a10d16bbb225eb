-- Set while a run is queued for its start window, so that lists can tell it from a run that lacks a worker.
ALTER TABLE execution_sessions ADD COLUMN scheduled_for timestamptz;

-- The grant of such a run ends with the run.
ALTER TABLE grants ADD COLUMN is_for_one_run boolean NOT NULL DEFAULT false;
CREATE INDEX grants_by_run ON grants (session_id);
