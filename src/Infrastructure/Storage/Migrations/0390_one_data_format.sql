-- Servers of formats 11 and 12 call this function on every new connection. One that was frozen or cut off during the upgrade cannot return.
-- Later servers compare installation.format_level themselves.
CREATE OR REPLACE FUNCTION current_timeline() RETURNS bigint LANGUAGE plpgsql AS $$
BEGIN
    IF current_setting('application_name') ~ '^cavra/(11|12) ' THEN
        RAISE EXCEPTION 'database_newer: A newer release of Cavra has upgraded this database. Upgrade this server.';
    END IF;
    IF pg_is_in_recovery() THEN
        RETURN NULL;
    END IF;
    RETURN ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint;
EXCEPTION WHEN feature_not_supported OR insufficient_privilege OR object_not_in_prerequisite_state OR undefined_function THEN
    RETURN 0;
END $$;
