-- What asked for a session, other than a person who gave no reason: a service account, an AI agent, a schedule, a hook.
ALTER TABLE execution_sessions
    ADD COLUMN source text,
    ADD COLUMN source_name text,
    ADD COLUMN source_reason text;
