-- Whether the version was saved under the policy setting runbook_failures: as_written.
ALTER TABLE runbook_versions ADD COLUMN follows_author boolean NOT NULL DEFAULT false;
