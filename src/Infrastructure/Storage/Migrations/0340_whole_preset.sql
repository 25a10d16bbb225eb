-- `preset: team` now means the whole preset. The texts that admins have already proposed or accepted keep their stricter meaning.
ALTER TABLE policy_proposals ADD COLUMN predates_whole_preset boolean NOT NULL DEFAULT true;
ALTER TABLE policy_proposals ALTER COLUMN predates_whole_preset SET DEFAULT false;

-- The same for policy files, which do not tell their age. The only row says whether an earlier release has used this database.
CREATE TABLE policy_file_age (
    predates_whole_preset boolean PRIMARY KEY
);

INSERT INTO policy_file_age
SELECT EXISTS (SELECT FROM known_servers) OR EXISTS (SELECT FROM directory_subjects) OR EXISTS (SELECT FROM execution_sessions);

GRANT SELECT ON policy_file_age TO cavra_writer;
