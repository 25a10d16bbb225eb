-- The person behind a service account (claim owner): both fill one place of a quorum (hazard C03).
ALTER TABLE directory_subjects ADD COLUMN owner text;
