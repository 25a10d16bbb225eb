-- Null in the rows that earlier releases write.
ALTER TABLE host_history ADD COLUMN rollback_failed boolean;
