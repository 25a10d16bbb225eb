-- A notification is a row per connector, so that an endpoint that is away delays nobody else. What was written before had no connector and nobody to send it.
DELETE FROM outbox;
ALTER TABLE outbox DROP CONSTRAINT outbox_key_key;
ALTER TABLE outbox ADD COLUMN connector text NOT NULL, ADD COLUMN last_status integer;
ALTER TABLE outbox ADD CONSTRAINT outbox_key_connector UNIQUE (key, connector);
DROP INDEX outbox_due;
CREATE INDEX outbox_due ON outbox (connector, next_attempt_at) WHERE delivered_at IS NULL AND dead_at IS NULL;
CREATE INDEX outbox_by_tenant ON outbox (tenant_id, outbox_id DESC);
CREATE INDEX outbox_ended ON outbox ((coalesce(delivered_at, dead_at))) WHERE delivered_at IS NOT NULL OR dead_at IS NOT NULL;
