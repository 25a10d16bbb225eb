-- The notification channels that tenants add (docs/guides/notifications.md). Their URLs and credentials are in sealed_values.

-- One row for each tenant that has ever had a channel. Each change increments the revision, which detects concurrent changes.
CREATE TABLE notification_registries (
    tenant_id text PRIMARY KEY,
    revision bigint NOT NULL
);

CREATE TABLE notification_channels (
    tenant_id text NOT NULL REFERENCES notification_registries,
    name text COLLATE "C" NOT NULL,
    channel jsonb NOT NULL,
    PRIMARY KEY (tenant_id, name)
);

GRANT SELECT, INSERT, UPDATE ON notification_registries TO cavra_writer;
GRANT SELECT, INSERT, UPDATE, DELETE ON notification_channels TO cavra_writer;
GRANT SELECT ON notification_registries, notification_channels TO cavra_app;

ALTER TABLE notification_registries ENABLE ROW LEVEL SECURITY;
ALTER TABLE notification_channels ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON notification_registries TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON notification_channels TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON notification_registries FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
CREATE POLICY one_tenant ON notification_channels FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
