-- The audit log is searched by time, and read on from where the last page ended.
CREATE INDEX audit_log_by_time ON audit_log (tenant_id, at DESC, audit_id DESC);
