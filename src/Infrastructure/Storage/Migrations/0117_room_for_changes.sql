-- A run's row changes three times within its first second, and its page had no room for a third of these changes: each then wrote all indexes.
ALTER TABLE execution_sessions SET (fillfactor = 45);
