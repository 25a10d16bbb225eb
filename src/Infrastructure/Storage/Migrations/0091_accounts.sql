-- Service accounts (docs/accounts.md): identities for programs and AI agents.

-- One row for each tenant that ever had an account. Every change of its accounts raises the revision and is fenced by it.
CREATE TABLE account_registries (
    tenant_id text PRIMARY KEY,
    revision bigint NOT NULL,
    agent_stop jsonb
);

CREATE TABLE accounts (
    tenant_id text NOT NULL REFERENCES account_registries,
    name text COLLATE "C" NOT NULL,
    account jsonb NOT NULL,
    PRIMARY KEY (tenant_id, name)
);

-- What the account's document does not hold of its tokens: the hash, by which a request finds them, and what every use changes.
CREATE TABLE account_tokens (
    hash text COLLATE "C" PRIMARY KEY,
    tenant_id text NOT NULL,
    account text COLLATE "C" NOT NULL,
    token_id text NOT NULL,
    last_used_at timestamptz,
    FOREIGN KEY (tenant_id, account) REFERENCES accounts ON DELETE CASCADE
);

CREATE INDEX ON account_tokens (tenant_id, account);

-- Starts of the last 24 hours, for the accounts' budgets.
CREATE TABLE account_starts (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    tenant_id text NOT NULL,
    account text COLLATE "C" NOT NULL,
    at timestamptz NOT NULL,
    hosts text[] NOT NULL,
    FOREIGN KEY (tenant_id, account) REFERENCES accounts ON DELETE CASCADE
);

CREATE INDEX ON account_starts (tenant_id, account, at);

GRANT SELECT, INSERT, UPDATE ON account_registries TO cavra_writer;
GRANT SELECT, INSERT, UPDATE, DELETE ON accounts, account_tokens, account_starts TO cavra_writer;

-- Only the orchestrator itself reads them: what people see of accounts is built in memory, without hashes.
ALTER TABLE account_registries ENABLE ROW LEVEL SECURITY;
ALTER TABLE accounts ENABLE ROW LEVEL SECURITY;
ALTER TABLE account_tokens ENABLE ROW LEVEL SECURITY;
ALTER TABLE account_starts ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON account_registries TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON accounts TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON account_tokens TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY all_tenants ON account_starts TO cavra_writer USING (true) WITH CHECK (true);
