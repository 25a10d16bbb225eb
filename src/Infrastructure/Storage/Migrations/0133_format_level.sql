-- The format level that every host and worker knows (docs/guides/upgrades.md); 0 until the first host of an empty database sets it.
ALTER TABLE installation ADD COLUMN format_level integer NOT NULL DEFAULT 0;
UPDATE installation SET format_level = 2 WHERE EXISTS (SELECT FROM runbook_versions);
GRANT UPDATE (format_level) ON installation TO cavra_writer;
