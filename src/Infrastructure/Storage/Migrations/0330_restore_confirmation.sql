-- A restore for a downgrade is served by a release that ignores the wait for a confirmation. It must not begin with the next upgrade.
-- A server signs a restore after it has migrated the database, so a signature that is already here is an earlier release's.
INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome, detail)
SELECT '', now(), 'system', 'installation.restore_confirmed', object, 'ok', 'An earlier release has used the restored tokens and accounts.'
FROM (SELECT object FROM audit_log WHERE tenant_id = '' AND action = 'installation.restore_held' ORDER BY audit_id DESC LIMIT 1) held
WHERE EXISTS (SELECT FROM audit_log WHERE tenant_id = '' AND action = 'installation.restore_signed' AND object = held.object);
