-- The title of a typed command's approval request, for lists and search. Earlier runs have none, and are listed by their command.
ALTER TABLE execution_sessions ADD COLUMN headline text;

-- Event -1 is the run's headline.
CREATE FUNCTION queue_headline_for_search() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO unindexed_events VALUES (NEW.session_id, -1, NEW.tenant_id) ON CONFLICT DO NOTHING;
    RETURN NULL;
END $$;

DO $$
BEGIN
    EXECUTE format('ALTER FUNCTION queue_headline_for_search SET search_path = %I, pg_temp', current_schema());
END $$;

CREATE TRIGGER queue_first_headline_for_search AFTER INSERT ON execution_sessions FOR EACH ROW
    WHEN (NEW.headline IS NOT NULL) EXECUTE FUNCTION queue_headline_for_search();
CREATE TRIGGER queue_headline_for_search AFTER UPDATE ON execution_sessions FOR EACH ROW
    WHEN (NEW.headline IS NOT NULL AND NEW.headline IS DISTINCT FROM OLD.headline) EXECUTE FUNCTION queue_headline_for_search();
