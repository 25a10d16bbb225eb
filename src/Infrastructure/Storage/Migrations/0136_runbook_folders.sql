-- Archives of folders that go with the steps of a runbook's newest version, by digest: they stay as long as it does.
ALTER TABLE runbooks ADD COLUMN folders text[];
