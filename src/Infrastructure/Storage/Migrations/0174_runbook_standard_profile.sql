-- Whether a prod-only runbook was saved under a policy that gives it prod-standard. Earlier versions keep prod-critical.
ALTER TABLE runbook_versions ADD COLUMN allows_standard_profile boolean NOT NULL DEFAULT false;
