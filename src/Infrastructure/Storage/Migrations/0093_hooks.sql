-- Hooks (docs/hooks.md): addresses that alerts are delivered to, and what their deliveries led to.

CREATE TABLE hooks (
    tenant_id text NOT NULL,
    name text COLLATE "C" NOT NULL,
    hook_id text COLLATE "C" NOT NULL UNIQUE,
    version bigint NOT NULL,
    hook jsonb NOT NULL,
    -- Sealed or hashed, by what the check of a delivery needs.
    secret bytea NOT NULL,
    PRIMARY KEY (tenant_id, name)
);

-- The run that an alert started: the same alert joins it, and starts no second one.
CREATE TABLE hook_runs (
    hook_id text COLLATE "C" NOT NULL REFERENCES hooks (hook_id) ON DELETE CASCADE,
    fingerprint text COLLATE "C" NOT NULL,
    starts_at text COLLATE "C" NOT NULL,
    session_id bigint NOT NULL,
    started_at timestamptz NOT NULL,
    resolved_at timestamptz,
    PRIMARY KEY (hook_id, fingerprint, starts_at)
);
CREATE INDEX hook_runs_by_start ON hook_runs (hook_id, started_at);

CREATE TABLE hook_deliveries (
    delivery_id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    hook_id text COLLATE "C" NOT NULL REFERENCES hooks (hook_id) ON DELETE CASCADE,
    tenant_id text NOT NULL,
    received_at timestamptz NOT NULL,
    delivery_key text COLLATE "C",
    record jsonb NOT NULL,
    body text NOT NULL
);
CREATE UNIQUE INDEX hook_deliveries_by_key ON hook_deliveries (hook_id, delivery_key);
CREATE INDEX hook_deliveries_by_hook ON hook_deliveries (hook_id, delivery_id);

GRANT SELECT, INSERT, UPDATE, DELETE ON hooks, hook_runs, hook_deliveries TO cavra_writer;
GRANT SELECT ON hook_deliveries TO cavra_app;

ALTER TABLE hooks ENABLE ROW LEVEL SECURITY;
ALTER TABLE hook_runs ENABLE ROW LEVEL SECURITY;
ALTER TABLE hook_deliveries ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON hooks TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON hook_runs TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON hook_deliveries TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON hook_deliveries FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
