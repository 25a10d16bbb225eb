-- Alerts that a hook held back, in the order in which they start (docs/guides/hooks.md).
CREATE TABLE hook_waiting (
    waiting_id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    hook_id text COLLATE "C" NOT NULL REFERENCES hooks (hook_id) ON DELETE CASCADE,
    tenant_id text NOT NULL,
    fingerprint text COLLATE "C" NOT NULL,
    starts_at text COLLATE "C" NOT NULL,
    received_at timestamptz NOT NULL,
    -- Its delivery, whose record says in the end what became of the alert.
    delivery_id bigint,
    alert jsonb NOT NULL,
    -- The rule that made a run of it: when the hook has another one by then, nothing starts.
    rule jsonb,
    UNIQUE (hook_id, fingerprint, starts_at)
);
CREATE INDEX hook_waiting_by_turn ON hook_waiting (hook_id, waiting_id);

-- Ends of alerts that had no run: their firing may be delivered later.
CREATE TABLE hook_ends (
    hook_id text COLLATE "C" NOT NULL REFERENCES hooks (hook_id) ON DELETE CASCADE,
    fingerprint text COLLATE "C" NOT NULL,
    starts_at text COLLATE "C" NOT NULL,
    received_at timestamptz NOT NULL,
    -- When the source says that it ended, where it does.
    ended_at timestamptz,
    PRIMARY KEY (hook_id, fingerprint, starts_at)
);
CREATE INDEX hook_ends_by_time ON hook_ends (hook_id, received_at);

-- When a delivery named the alert of a run last, for rules that cancel the waiting run of an alert that is over.
ALTER TABLE hook_runs ADD COLUMN heard_at timestamptz;
CREATE INDEX hook_runs_heard ON hook_runs (heard_at) WHERE heard_at IS NOT NULL AND resolved_at IS NULL;

GRANT SELECT, INSERT, UPDATE, DELETE ON hook_waiting, hook_ends TO cavra_writer;
GRANT SELECT ON hook_waiting TO cavra_app;
ALTER TABLE hook_waiting ENABLE ROW LEVEL SECURITY;
ALTER TABLE hook_ends ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON hook_waiting TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON hook_ends TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON hook_waiting FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
