-- The placeholder values, target and skipped blocks of guided mode. Secret values are encrypted.
ALTER TABLE investigations ADD COLUMN notebook jsonb;

GRANT UPDATE (notebook) ON investigations TO cavra_writer;
