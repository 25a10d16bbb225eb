using Cavra.Actors.Hooks;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Hooks;

/// <summary>
/// Builds the SQL and parameters that persist a webhook's changes. Expects the hook ID in $1 and the time in $2. Writes nothing if the hook
/// has been deleted in the meantime.
/// </summary>
internal sealed class HookChangeRows
{
    private readonly RunRows _runs = new();
    private readonly WaitingRows _waiting = new();
    private readonly EndRows _ends = new();
    private readonly RecordRows _records = new();
    private readonly long[] _endedWaits;

    /// <summary>Collects the rows to write for the changes.</summary>
    /// <param name="records">The current records of the earlier deliveries that the changes affect.</param>
    internal HookChangeRows(HookChanges changes, IReadOnlyDictionary<long, HookDelivery> records)
    {
        foreach (var run in changes.Runs) _runs.Add(run);
        foreach (var alert in changes.Waiting) _waiting.Add(alert);
        foreach (var end in changes.Ends) _ends.Add(end);
        _endedWaits = [.. changes.EndedWaits.Select(e => e.Waiting.WaitingId)];
        foreach (var ended in changes.EndedWaits.GroupBy(e => e.Waiting.DeliveryId ?? 0))
        {
            if (records.TryGetValue(ended.Key, out var record)) _records.Add((ended.Key, ended.Aggregate(record, (r, e) => r.With(e.Ended))));
        }
    }

    /// <summary>Returns the common table expressions for a WITH clause.</summary>
    /// <param name="delivery">A subquery for the ID of the delivery that contained the newly waiting alerts.</param>
    internal string Statement(string delivery, ref int next) => $"""
        run AS (
            INSERT INTO hook_runs AS h (hook_id, fingerprint, starts_at, session_id, started_at, resolved_at, heard_at)
            SELECT $1, r.fingerprint, r.starts_at, r.session_id, r.started_at, r.resolved_at, r.heard_at
            FROM {_runs.Unnest("r", ref next)} WHERE EXISTS (SELECT FROM hooks WHERE hook_id = $1)
            ON CONFLICT (hook_id, fingerprint, starts_at)
            DO UPDATE SET resolved_at = coalesce(h.resolved_at, excluded.resolved_at), heard_at = excluded.heard_at
        ), wait AS (
            INSERT INTO hook_waiting (hook_id, tenant_id, fingerprint, starts_at, received_at, delivery_id, alert, rule)
            SELECT $1, h.tenant_id, w.fingerprint, w.starts_at, $2, ({delivery}), w.alert::jsonb,
                (SELECT r FROM jsonb_array_elements(h.hook -> 'rules') r WHERE r ->> 'name' = w.rule)
            FROM {_waiting.Unnest("w", ref next)} JOIN hooks h ON h.hook_id = $1 ORDER BY w.place
            ON CONFLICT (hook_id, fingerprint, starts_at) DO NOTHING
        ), ended AS (
            INSERT INTO hook_ends AS h (hook_id, fingerprint, starts_at, received_at, ended_at)
            SELECT $1, e.fingerprint, e.starts_at, $2, e.ended_at
            FROM {_ends.Unnest("e", ref next)} WHERE EXISTS (SELECT FROM hooks WHERE hook_id = $1)
            ON CONFLICT (hook_id, fingerprint, starts_at)
            DO UPDATE SET received_at = excluded.received_at, ended_at = coalesce(greatest(h.ended_at, excluded.ended_at), excluded.ended_at)
        ), turn AS (
            DELETE FROM hook_waiting WHERE hook_id = $1 AND waiting_id = ANY (${next++})
        ), told AS (
            UPDATE hook_deliveries d SET record = r.record::jsonb
            FROM {_records.Unnest("r", ref next)} WHERE d.hook_id = $1 AND d.delivery_id = r.delivery_id
        )
        """;

    internal void AddParameters(NpgsqlParameterCollection parameters)
    {
        _runs.AddParameters(parameters);
        _waiting.AddParameters(parameters);
        _ends.AddParameters(parameters);
        parameters.Add(new() { Value = _endedWaits });
        _records.AddParameters(parameters);
    }

    private sealed class RunRows : RowSet<HookRun>
    {
        internal RunRows()
        {
            Text("fingerprint", r => r.Fingerprint);
            Text("starts_at", r => r.StartsAt);
            Bigint("session_id", r => r.SessionId.Value);
            Instant("started_at", r => r.StartedAt);
            Instant("resolved_at", r => r.ResolvedAt);
            Instant("heard_at", r => r.HeardAt);
        }
    }

    private sealed class WaitingRows : RowSet<RoutedAlert>
    {
        internal WaitingRows()
        {
            Integer("place", _ => Count);
            Text("fingerprint", a => a.Fingerprint);
            Text("starts_at", a => a.StartsAt);
            Text("rule", a => a.Rule);
            Text("alert", a => JsonSerializer.Serialize(a, WireJson.Options));
        }
    }

    private sealed class EndRows : RowSet<AlertEnd>
    {
        internal EndRows()
        {
            Text("fingerprint", e => e.Fingerprint);
            Text("starts_at", e => e.StartsAt);
            Instant("ended_at", e => e.EndedAt);
        }
    }

    private sealed class RecordRows : RowSet<(long Delivery, HookDelivery Record)>
    {
        internal RecordRows()
        {
            Bigint("delivery_id", r => r.Delivery);
            Text("record", r => JsonSerializer.Serialize(r.Record with { Body = null }, WireJson.Options));
        }
    }
}
