-- Lists and filters of sessions that cost the same at every size. They are in order of time, so that a period is a part of an index.

-- The state and the worker of a session that has ended; null while it lives. An index on the columns themselves would take every update of a running
-- session off its page (0002); these change once, at the end, when the row leaves the index of live sessions anyway.
ALTER TABLE execution_sessions
    ADD COLUMN ended_state text GENERATED ALWAYS AS (CASE WHEN NOT live THEN state END) STORED,
    ADD COLUMN ended_worker_id text GENERATED ALWAYS AS (CASE WHEN NOT live THEN worker_id END) STORED;

-- The other indexes are made while the installation works (Schema/LargeIndexes.cs).
DROP INDEX execution_sessions_by_tenant;
CREATE INDEX execution_sessions_by_time ON execution_sessions (tenant_id, created_at DESC, session_id DESC);
CREATE INDEX execution_sessions_live_by_time ON execution_sessions (tenant_id, created_at DESC, session_id DESC) WHERE live;
