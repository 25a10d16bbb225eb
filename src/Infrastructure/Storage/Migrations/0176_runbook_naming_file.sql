-- The uploaded file whose name is the runbook's ID. Another file with the same name cannot replace the runbook by accident.
ALTER TABLE runbook_versions ADD COLUMN naming_file text;
