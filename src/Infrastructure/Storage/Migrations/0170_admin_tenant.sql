-- The tenant whose admins manage what all tenants share. It is set once, when it is first needed.
ALTER TABLE installation ADD COLUMN admin_tenant text;
GRANT UPDATE (admin_tenant) ON installation TO cavra_writer;

ALTER TABLE directory_subjects ADD COLUMN first_seen_at timestamptz NOT NULL DEFAULT now();
