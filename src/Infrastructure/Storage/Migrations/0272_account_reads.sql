-- Reads that count against a budget of their own. Null for every other start.
ALTER TABLE account_starts ADD COLUMN is_read boolean;
