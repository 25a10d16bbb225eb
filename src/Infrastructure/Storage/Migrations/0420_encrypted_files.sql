-- The nonce and tag of each encrypted chunk of the content. Null for a list of parts, and for content that an earlier release stored, until
-- a server has encrypted it.
ALTER TABLE input_files ADD COLUMN header bytea;
ALTER TABLE kept_file_pieces ADD COLUMN header bytea;
CREATE INDEX input_files_unencrypted ON input_files (tenant_id, sha256) WHERE header IS NULL AND parts IS NULL;
CREATE INDEX kept_file_pieces_unencrypted ON kept_file_pieces (session_id, sha256, at) WHERE header IS NULL;

-- Encrypted data cannot be compressed, and PostgreSQL can read a range of uncompressed data without the rest.
ALTER TABLE input_files ALTER COLUMN content SET STORAGE EXTERNAL;
ALTER TABLE kept_file_pieces ALTER COLUMN content SET STORAGE EXTERNAL;
