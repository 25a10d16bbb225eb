-- The running servers that commit run events, and the PostgreSQL timeline on which each last found its commits (docs/adr/0046).
CREATE TABLE commit_witnesses (
    witness_id uuid PRIMARY KEY,
    timeline bigint NOT NULL,
    seen_at timestamptz NOT NULL DEFAULT now()
);
ALTER TABLE commit_witnesses ENABLE ROW LEVEL SECURITY;

-- Null on a standby, and 0 on a service that hides its WAL. pg_control_checkpoint() would lag behind a promotion.
CREATE FUNCTION current_timeline() RETURNS bigint LANGUAGE plpgsql AS $$
BEGIN
    IF pg_is_in_recovery() THEN
        RETURN NULL;
    END IF;
    RETURN ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint;
EXCEPTION WHEN feature_not_supported OR insufficient_privilege OR object_not_in_prerequisite_state OR undefined_function THEN
    RETURN 0;
END $$;
