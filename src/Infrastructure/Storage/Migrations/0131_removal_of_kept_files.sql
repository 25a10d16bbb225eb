-- Files of a run whose output is removed are given up at once, and their pieces go a few at a time: there may be thousands.
CREATE OR REPLACE FUNCTION remove_kept_files() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
    UPDATE kept_files SET is_whole = false, began_at = '-infinity' WHERE session_id = NEW.session_id;
    RETURN NULL;
END $$;

DO $$
BEGIN
    EXECUTE format('ALTER FUNCTION remove_kept_files SET search_path = %I, pg_temp', current_schema());
END $$;
