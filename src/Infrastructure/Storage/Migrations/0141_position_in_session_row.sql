-- execution_sessions has the position of a live run again, as the specification requires (docs/adr/0034). Format 6 kept it in session_heads.
-- This is separate from migration 0140 because one transaction that locks both tables could deadlock with the commits of running hosts.

-- Format 6 hosts keep creating heads during a rolling upgrade. They also commit to runs without a head, so each new head is merged at once.
CREATE FUNCTION merge_inserted_head() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    UPDATE execution_sessions SET (last_event_seq, head_hash, current_step, updated_at, deadline_at)
        = (NEW.last_event_seq, NEW.head_hash, NEW.current_step, NEW.updated_at, NEW.deadline_at)
    WHERE session_id = NEW.session_id;
    DELETE FROM session_heads WHERE session_id = NEW.session_id;
    RETURN NULL;
END $$;

-- Creating the trigger blocks writes to session_heads until this migration commits, so no head changes while it is merged below.
CREATE TRIGGER merge_inserted_head AFTER INSERT ON session_heads FOR EACH ROW EXECUTE FUNCTION merge_inserted_head();

WITH heads AS (DELETE FROM session_heads RETURNING *)
UPDATE execution_sessions s SET (last_event_seq, head_hash, current_step, updated_at, deadline_at)
    = (h.last_event_seq, h.head_hash, h.current_step, h.updated_at, h.deadline_at)
FROM heads h WHERE s.session_id = h.session_id;
