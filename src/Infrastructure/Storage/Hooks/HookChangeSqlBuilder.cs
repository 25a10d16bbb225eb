using Cavra.Actors.Hooks;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Hooks;

/// <summary>
/// Builds the SQL and parameters that persist a webhook's changes. Expects the hook ID in $1 and the time in $2. Writes nothing if the hook
/// has been deleted in the meantime.
/// </summary>
internal sealed class HookChangeSqlBuilder
{
    private readonly HookSessionRowSet _sessions = new();
    private readonly WaitingAlertRowSet _waiting = new();
    private readonly AlertEndRowSet _ends = new();
    private readonly HookDeliveryRowSet _records = new();
    private readonly long[] _endedWaitIds;

    /// <summary>Collects the rows to write for the changes.</summary>
    /// <param name="records">The current records of the earlier deliveries that the changes affect.</param>
    internal HookChangeSqlBuilder(HookChanges changes, IReadOnlyDictionary<long, HookDelivery> records)
    {
        foreach (var run in changes.Sessions) _sessions.Add(run);
        foreach (var alert in changes.Waiting) _waiting.Add(alert);
        foreach (var end in changes.Resolutions) _ends.Add(end);
        _endedWaitIds = [.. changes.DequeuedAlerts.Select(e => e.Waiting.WaitingId)];
        foreach (var ended in changes.DequeuedAlerts.GroupBy(e => e.Waiting.DeliveryId ?? 0))
        {
            if (records.TryGetValue(ended.Key, out var record))
                _records.Add((ended.Key, ended.Aggregate(record, (r, e) => r.WithFinalOutcome(e.FinalEntry))));
        }
    }

    /// <summary>Returns the common table expressions for a WITH clause.</summary>
    /// <param name="deliveryIdSql">A subquery for the ID of the delivery that contained the newly waiting alerts.</param>
    internal string BuildCtes(string deliveryIdSql, ref int nextParameter) => $"""
        run AS (
            INSERT INTO hook_runs AS h (hook_id, fingerprint, starts_at, session_id, started_at, resolved_at, heard_at)
            SELECT $1, r.fingerprint, r.starts_at, r.session_id, r.started_at, r.resolved_at, r.heard_at
            FROM {_sessions.BuildUnnestSql("r", ref nextParameter)} WHERE EXISTS (SELECT FROM hooks WHERE hook_id = $1)
            ON CONFLICT (hook_id, fingerprint, starts_at)
            DO UPDATE SET resolved_at = coalesce(h.resolved_at, excluded.resolved_at), heard_at = excluded.heard_at
        ), wait AS (
            INSERT INTO hook_waiting (hook_id, tenant_id, fingerprint, starts_at, received_at, delivery_id, alert, rule)
            SELECT $1, h.tenant_id, w.fingerprint, w.starts_at, $2, ({deliveryIdSql}), w.alert::jsonb,
                (SELECT r FROM jsonb_array_elements(h.hook -> 'rules') r WHERE r ->> 'name' = w.rule)
            FROM {_waiting.BuildUnnestSql("w", ref nextParameter)} JOIN hooks h ON h.hook_id = $1 ORDER BY w.place
            ON CONFLICT (hook_id, fingerprint, starts_at) DO NOTHING
        ), ended AS (
            INSERT INTO hook_ends AS h (hook_id, fingerprint, starts_at, received_at, ended_at)
            SELECT $1, e.fingerprint, e.starts_at, $2, e.ended_at
            FROM {_ends.BuildUnnestSql("e", ref nextParameter)} WHERE EXISTS (SELECT FROM hooks WHERE hook_id = $1)
            ON CONFLICT (hook_id, fingerprint, starts_at)
            DO UPDATE SET received_at = excluded.received_at, ended_at = coalesce(greatest(h.ended_at, excluded.ended_at), excluded.ended_at)
        ), turn AS (
            DELETE FROM hook_waiting WHERE hook_id = $1 AND waiting_id = ANY (${nextParameter++})
        ), told AS (
            UPDATE hook_deliveries d SET record = r.record::jsonb
            FROM {_records.BuildUnnestSql("r", ref nextParameter)} WHERE d.hook_id = $1 AND d.delivery_id = r.delivery_id
        )
        """;

    internal void AddParameters(NpgsqlParameterCollection parameters)
    {
        _sessions.AddParameters(parameters);
        _waiting.AddParameters(parameters);
        _ends.AddParameters(parameters);
        parameters.Add(new() { Value = _endedWaitIds });
        _records.AddParameters(parameters);
    }

    private sealed class HookSessionRowSet : SqlRowSet<AlertSession>
    {
        internal HookSessionRowSet()
        {
            AddTextColumn("fingerprint", r => r.Fingerprint);
            AddTextColumn("starts_at", r => r.StartsAt);
            AddBigintColumn("session_id", r => r.SessionId.Value);
            AddTimestampColumn("started_at", r => r.StartedAt);
            AddTimestampColumn("resolved_at", r => r.ResolvedAt);
            AddTimestampColumn("heard_at", r => r.LastReportedAt);
        }
    }

    private sealed class WaitingAlertRowSet : SqlRowSet<RoutedAlert>
    {
        internal WaitingAlertRowSet()
        {
            AddIntegerColumn("place", _ => Count);
            AddTextColumn("fingerprint", a => a.Fingerprint);
            AddTextColumn("starts_at", a => a.StartsAt);
            AddTextColumn("rule", a => a.Rule);
            AddTextColumn("alert", a => JsonSerializer.Serialize(a, WireJson.Options));
        }
    }

    private sealed class AlertEndRowSet : SqlRowSet<AlertResolution>
    {
        internal AlertEndRowSet()
        {
            AddTextColumn("fingerprint", e => e.Fingerprint);
            AddTextColumn("starts_at", e => e.StartsAt);
            AddTimestampColumn("ended_at", e => e.EndedAt);
        }
    }

    private sealed class HookDeliveryRowSet : SqlRowSet<(long Delivery, HookDelivery Record)>
    {
        internal HookDeliveryRowSet()
        {
            AddBigintColumn("delivery_id", r => r.Delivery);
            AddTextColumn("record", r => JsonSerializer.Serialize(r.Record with { Body = null }, WireJson.Options));
        }
    }
}
