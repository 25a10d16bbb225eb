-- Removes what let servers of different formats write at the same time, and converts the rows that they left.

DROP TRIGGER split_inserted_row ON execution_events;
DROP FUNCTION split_inserted_row;

-- The view is documented, so it keeps its columns.
CREATE OR REPLACE VIEW session_positions WITH (security_invoker) AS
SELECT session_id, tenant_id, live, false AS has_head, last_event_seq, head_hash, current_step, updated_at, deadline_at FROM execution_sessions;

DROP TABLE session_heads;
DROP FUNCTION merge_inserted_head;

-- One table holds every environment of a credential. If both tables have an environment, the newer version counts.
ALTER TABLE credentials DROP CONSTRAINT credentials_pkey, ADD PRIMARY KEY (tenant_id, credential_id, scope);

DELETE FROM credentials c USING further_credentials f
WHERE (c.tenant_id, c.credential_id, c.scope) = (f.tenant_id, f.credential_id, f.scope) AND c.version < f.version;

INSERT INTO credentials SELECT * FROM further_credentials ON CONFLICT DO NOTHING;
DROP TABLE further_credentials;

UPDATE schedules SET schedule = (schedule::jsonb || '{"cron_days": "either"}')::json
WHERE either_day_of = schedule ->> 'cron' AND schedule ->> 'cron_days' IS DISTINCT FROM 'either';

ALTER TABLE schedules DROP COLUMN either_day_of;

UPDATE host_history SET rollback_failed = false WHERE rollback_failed AND state = 'rolled_back';
UPDATE host_history SET rollback_failed = true WHERE rollback_failed IS NOT TRUE AND detail LIKE 'its rollback failed:%';
