-- Whether a run has steps whose output only its requester, approvers and auditors may read.
ALTER TABLE access_scopes ADD COLUMN has_private_output boolean NOT NULL DEFAULT false;
