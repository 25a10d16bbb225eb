-- SQL cannot read the free space of a disk, so this writes a temporary file, which PostgreSQL removes at once.
CREATE FUNCTION has_disk_room(mebibytes integer) RETURNS boolean LANGUAGE plpgsql SET work_mem = '64kB' AS $$
BEGIN
    PERFORM (WITH filler AS MATERIALIZED (SELECT repeat('x', 65536) || n FROM generate_series(1, mebibytes * 16) n) SELECT count(*) FROM filler);
    RETURN true;
EXCEPTION
    WHEN disk_full THEN RETURN false;
    WHEN configuration_limit_exceeded THEN RETURN true;
END $$;

-- Gives the space of deleted chunks back to the file system. VACUUM would keep all of it that lies before a chunk that is still in use.
CREATE FUNCTION shrink_copy_chunks() RETURNS void LANGUAGE plpgsql SET lock_timeout = '1s' AS $$
DECLARE
    max_moved_bytes CONSTANT bigint := 32 << 20;
    used bigint;
    kept copy_chunks[];
BEGIN
    -- Two callers that had both read the table would wait for each other's lock.
    PERFORM pg_advisory_xact_lock(hashtextextended('copy_chunks', 0));
    used := (SELECT coalesce(sum(octet_length(content)), 0) FROM copy_chunks);
    IF used > max_moved_bytes OR pg_total_relation_size('copy_chunks') < 2 * used + (8 << 20) THEN
        RETURN;
    END IF;
    LOCK TABLE copy_chunks;
    IF (SELECT sum(octet_length(content)) FROM copy_chunks) > max_moved_bytes THEN
        RETURN;
    END IF;
    kept := ARRAY(SELECT c FROM copy_chunks c);
    TRUNCATE copy_chunks;
    INSERT INTO copy_chunks SELECT * FROM unnest(kept);
EXCEPTION
    -- Autovacuum or the next deletion returns the space.
    WHEN lock_not_available OR deadlock_detected OR disk_full THEN NULL;
END $$;

REVOKE ALL ON FUNCTION has_disk_room, shrink_copy_chunks FROM PUBLIC;
GRANT EXECUTE ON FUNCTION has_disk_room, shrink_copy_chunks TO cavra_writer;
GRANT TRUNCATE ON copy_chunks TO cavra_writer;
