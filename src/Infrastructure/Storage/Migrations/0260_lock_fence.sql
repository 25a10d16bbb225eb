-- The run's last event when a commit last began to rely on the lock, or 0. A release that was decided on an older state leaves the lock alone.
ALTER TABLE target_locks ADD COLUMN used_seq bigint NOT NULL DEFAULT 0;
