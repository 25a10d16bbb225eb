-- The keys that seal the console's cookies, one set for all API hosts. Each is encrypted by the installation's own key.
CREATE TABLE console_keys (
    name text PRIMARY KEY,
    sealed_key text NOT NULL,
    created_at timestamptz NOT NULL DEFAULT now()
);

GRANT SELECT, INSERT ON console_keys TO cavra_writer;
ALTER TABLE console_keys ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON console_keys TO cavra_writer USING (true) WITH CHECK (true);
