-- What the servers' clocks last showed, so that a server notices when it starts with a very different time.
CREATE TABLE clock_watch (
    is_only_row boolean PRIMARY KEY DEFAULT true CHECK (is_only_row),
    seen_at timestamptz NOT NULL,
    -- Set after a large jump forward, for as long as nothing may be deleted because of its age.
    jumped_from timestamptz,
    jumped_to timestamptz
);

GRANT SELECT, INSERT, UPDATE ON clock_watch TO cavra_writer;

ALTER TABLE clock_watch ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON clock_watch TO cavra_writer USING (true) WITH CHECK (true);

-- After a large correction of the clock, occurrences up to this time can start a second time.
ALTER TABLE schedules ADD COLUMN repeat_through timestamptz;
