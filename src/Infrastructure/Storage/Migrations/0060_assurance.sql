-- Release assurance (docs/assurance.md). Evidence: a document a row, never changed. What rows are found by are columns made from the document, so that the two cannot differ.
CREATE TABLE assurance_records (
    record_seq bigint GENERATED ALWAYS AS IDENTITY,
    tenant_id text NOT NULL,
    kind text COLLATE "C" NOT NULL,
    record_id text COLLATE "C" NOT NULL,
    created_at timestamptz NOT NULL,
    providers text[] NOT NULL,
    -- Plans: providers that have to acknowledge. Deliveries: providers that did not take it.
    pending text[] NOT NULL,
    record json NOT NULL,
    about text GENERATED ALWAYS AS (coalesce(record ->> 'health_id', record ->> 'schedule_id', record ->> 'delivery_id')) STORED,
    schedule_id text GENERATED ALWAYS AS (record ->> 'schedule_id') STORED,
    health_id text GENERATED ALWAYS AS (record ->> 'health_id') STORED,
    audit_id text GENERATED ALWAYS AS (record ->> 'audit_id') STORED,
    delivery_id text GENERATED ALWAYS AS (record ->> 'delivery_id') STORED,
    acknowledgement_state text GENERATED ALWAYS AS (record ->> 'acknowledgement_state') STORED,
    alert_level text GENERATED ALWAYS AS (record ->> 'alert_level') STORED,
    cadence text GENERATED ALWAYS AS (record ->> 'cadence') STORED,
    connector_delivery_source text GENERATED ALWAYS AS (record ->> 'connector_delivery_source') STORED,
    delivery_success text GENERATED ALWAYS AS (record ->> 'delivery_success') STORED,
    dry_run text GENERATED ALWAYS AS (record ->> 'dry_run') STORED,
    suppressed boolean GENERATED ALWAYS AS (coalesce(json_array_length(record -> 'suppressed_providers'), 0) > 0) STORED,
    PRIMARY KEY (tenant_id, kind, record_id)
);
CREATE INDEX assurance_records_by_kind ON assurance_records (tenant_id, kind, created_at DESC, record_seq DESC);
CREATE INDEX assurance_records_by_time ON assurance_records (tenant_id, created_at DESC, record_seq DESC);
CREATE INDEX assurance_records_by_subject ON assurance_records (tenant_id, kind, about, created_at DESC);
GRANT SELECT, INSERT ON assurance_records TO cavra_writer;

-- What still changes: drill schedules, audit deliveries, handoffs; the version is the fence.
CREATE TABLE assurance_states (
    tenant_id text NOT NULL,
    kind text COLLATE "C" NOT NULL,
    name text COLLATE "C" NOT NULL,
    version bigint NOT NULL,
    live boolean NOT NULL,
    created_at timestamptz NOT NULL,
    updated_at timestamptz NOT NULL,
    state json NOT NULL,
    PRIMARY KEY (tenant_id, kind, name)
);
CREATE INDEX assurance_states_live ON assurance_states (tenant_id, kind) WHERE live;
CREATE INDEX assurance_states_by_change ON assurance_states (tenant_id, kind, updated_at);
GRANT SELECT, INSERT, UPDATE ON assurance_states TO cavra_writer;

GRANT SELECT ON assurance_records, assurance_states TO cavra_app;
ALTER TABLE assurance_records ENABLE ROW LEVEL SECURITY;
ALTER TABLE assurance_states ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON assurance_records TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON assurance_states TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON assurance_records FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
CREATE POLICY one_tenant ON assurance_states FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
