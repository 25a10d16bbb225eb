-- A large folder archive is stored as several input files. Its own row lists their digests, and its content is that list as text.
ALTER TABLE input_files ADD COLUMN parts text[];
