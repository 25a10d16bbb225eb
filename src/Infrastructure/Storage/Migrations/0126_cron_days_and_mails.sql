-- The cron expression of which either kind of day counts (docs/guides/schedules.md). Only days that are both count for any other: that is how the
-- schedules of earlier releases were read.
ALTER TABLE schedules ADD COLUMN either_day_of text;

-- What a connector's next attempt has to know: of a mail, who has still to get it.
ALTER TABLE outbox ADD COLUMN progress text;
