-- What people wrote about runs. Only a withdrawal changes a row: it removes the text.
CREATE TABLE run_comments (
    tenant_id text NOT NULL,
    session_id bigint NOT NULL,
    comment_id text COLLATE "C" NOT NULL,
    comment_seq bigint GENERATED ALWAYS AS IDENTITY,
    author text NOT NULL,
    created_at timestamptz NOT NULL,
    comment text,
    withdrawn_at timestamptz,
    PRIMARY KEY (tenant_id, session_id, comment_id),
    CHECK ((comment IS NULL) = (withdrawn_at IS NOT NULL))
);

GRANT SELECT, INSERT ON run_comments TO cavra_writer;
GRANT UPDATE (comment, withdrawn_at) ON run_comments TO cavra_writer;
GRANT SELECT ON run_comments TO cavra_app;

ALTER TABLE run_comments ENABLE ROW LEVEL SECURITY;
CREATE POLICY all_tenants ON run_comments TO cavra_writer USING (true) WITH CHECK (true);
CREATE POLICY one_tenant ON run_comments FOR SELECT TO cavra_app USING (tenant_id = current_setting('app.tenant', true));
