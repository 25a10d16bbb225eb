-- Marks the definitions that were stored before version 1.0.0, whose stricter rules would refuse them. Its first migration was 0200.
ALTER TABLE runbook_versions ADD COLUMN predates_v1 boolean NOT NULL DEFAULT false;
UPDATE runbook_versions SET predates_v1 = true WHERE created_at < (SELECT applied_at FROM schema_migrations WHERE version = 200);

-- The ticket keeps its text, because policies, standing approvals and scripts can depend on it.
ALTER TABLE schedules ADD COLUMN is_ticket_accepted boolean NOT NULL DEFAULT false;
WITH upgrade AS (
    SELECT applied_at FROM schema_migrations WHERE version = 200
), kept AS (
    -- Pausing or editing a schedule changes its updated_at, so only the audit log shows the age of such a schedule.
    SELECT tenant_id, object FROM audit_log, upgrade
    WHERE action IN ('schedule.put', 'schedule.remove') AND outcome = 'ok'
    GROUP BY tenant_id, object
    HAVING max(at) FILTER (WHERE action = 'schedule.put' AND at < applied_at)
        > coalesce(max(at) FILTER (WHERE action = 'schedule.remove'), '-infinity')
), accepted AS (
    UPDATE schedules SET is_ticket_accepted = true FROM upgrade
    WHERE schedule ->> 'ticket_id' LIKE 'SCHEDULE-%'
        AND schedule ->> 'environment_profile' IS DISTINCT FROM 'dev-flex'
        AND ((schedule ->> 'updated_at')::timestamptz < applied_at OR (tenant_id, 'schedule:' || name) IN (TABLE kept))
    RETURNING tenant_id, name, schedule ->> 'ticket_id' AS ticket
)
INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome, detail)
SELECT tenant_id, now(), 'system', 'schedule.ticket', 'schedule:' || name, 'ok',
    ticket || ' counts as its ticket, because the schedule was stored before version 1.0.0'
FROM accepted;
