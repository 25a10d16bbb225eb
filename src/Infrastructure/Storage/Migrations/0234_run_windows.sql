-- Set while a run is queued for its start window, so that lists can tell it from a run that lacks a worker.
ALTER TABLE execution_sessions ADD COLUMN scheduled_for timestamptz;
