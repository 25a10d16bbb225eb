using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Journal;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Adds the failure, pause or lock wait detail to the sessions of a page. Uses one query for all uncached sessions.</summary>
internal sealed class SessionFailureDetailReader(DatabaseExecutor database)
{
    private const int MaxCacheEntries = 2048;
    private const int MaxDetailLength = 500;

    // Passed as the step number to select the latest policy decision, which records a lock wait.
    private const int LockWaitMarker = -1;

    // Searches only the most recent events by primary key, so long output costs nothing. An older failure is reported with just its step
    // number and name.
    private const string SelectDetailsSql = $"""
        SELECT a.session_id, failed.payload, output.payload, a.step_number
        FROM unnest($1::bigint[], $2::bigint[], $3::integer[]) AS a (session_id, last_event, step_number)
        CROSS JOIN LATERAL (
            SELECT event_id, payload FROM execution_events
            WHERE session_id = a.session_id AND tenant_id = $4 AND event_id > a.last_event - 300
                AND (event_type = '{EventTypes.StepFailed}' AND step_number = a.step_number
                    OR event_type IN ('{EventTypes.SessionFailed}', '{EventTypes.SessionPaused}') AND a.step_number = 0
                    OR event_type = '{EventTypes.PolicyDecided}' AND a.step_number < 0)
            ORDER BY event_id DESC LIMIT 1
        ) failed
        LEFT JOIN LATERAL (
            SELECT payload FROM execution_events
            WHERE session_id = a.session_id AND tenant_id = $4 AND event_id < failed.event_id AND event_id > failed.event_id - 50
                AND step_number = a.step_number AND chunk_type IN ('stderr', 'stdout') AND output_bytes > 1
            ORDER BY chunk_type, event_id DESC LIMIT 1
        ) output ON true
        """;

    // Keyed by session and last event. Earlier events are immutable, so entries never go stale.
    private ImmutableDictionary<(long Session, long LastEvent), string?> _cache = ImmutableDictionary<(long Session, long LastEvent), string?>.Empty;

    /// <summary>
    /// Returns the sessions with a detail message added to each failed, paused or blocked one. Clears the failed step from sessions
    /// that continued after it.
    /// </summary>
    internal async Task<ImmutableArray<SessionView>> AddFailureDetailsAsync(
        TenantId tenant, ImmutableArray<SessionView> views, CancellationToken cancellationToken)
    {
        var candidates = views.Where(v => IsFailedOrPaused(v) || MayWaitForLock(v));
        var cache = _cache;
        var missing = candidates.Where(v => !cache.ContainsKey(GetCacheKey(v))).ToList();
        if (missing.Count > 0)
        {
            var details = await QueryDetailsAsync(tenant, missing, cancellationToken);
            var entries = missing.Select(v => KeyValuePair.Create(GetCacheKey(v), details.GetValueOrDefault(v.SessionId.Value))).ToList();
            cache = cache.SetItems(entries);
            // Clearing the full cache is rare, and simpler than evicting entries.
            ImmutableInterlocked.Update(ref _cache, k => (k.Count < MaxCacheEntries ? k : k.Clear()).SetItems(entries));
        }

        return [.. views.Select(v => WithDetail(v, cache.GetValueOrDefault(GetCacheKey(v))))];
    }

    private static bool IsFailedOrPaused(SessionView view) => view.State is SessionState.Failed or SessionState.Paused;

    // A session that waits for a lock has an approved step that it cannot start.
    private static bool MayWaitForLock(SessionView view) =>
        view.State is SessionState.Executing or SessionState.Queued && view.Progress?.Parts.Any(p => p.State == StepState.Approved) == true;

    private static SessionView WithDetail(SessionView view, string? detail)
    {
        if (!IsFailedOrPaused(view)) return view with { Failure = null, Detail = detail, WaitsForLock = detail is not null };
        return view.Failure is { } failure ? view with { Failure = failure with { Detail = detail } } : view with { Detail = detail };
    }

    private static (long Session, long LastEvent) GetCacheKey(SessionView view) => (view.SessionId.Value, view.LastEventSeq);

    private Task<Dictionary<long, string?>> QueryDetailsAsync(TenantId tenant, List<SessionView> failed, CancellationToken cancellationToken) =>
        database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(
                SelectDetailsSql, failed.Select(v => v.SessionId.Value).ToArray(), failed.Select(v => v.LastEventSeq).ToArray(),
                failed.Select(v => IsFailedOrPaused(v) ? v.Failure?.StepNumber ?? 0 : LockWaitMarker).ToArray(), tenant.Value),
            ReadDetailRowsAsync,
            cancellationToken);

    private static async Task<Dictionary<long, string?>> ReadDetailRowsAsync(NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var details = new Dictionary<long, string?>();
        while (await reader.ReadAsync(cancellationToken))
            details[reader.GetInt64(0)] = reader.GetInt32(3) == LockWaitMarker
                ? ExtractLockWaitDetail(reader.GetString(1))
                : ExtractFailureDetail(reader.GetString(1)) ?? (reader.GetStringOrNull(2) is { } output ? GetLastOutputLine(output) : null);
        return details;
    }

    private static string? ExtractLockWaitDetail(string payload)
    {
        var decision = JsonElement.Parse(payload);
        if (!decision.TryGetProperty("wait_until", out _) || !decision.TryGetProperty("detail", out var detail))
            return null;
        var hasHolder = decision.TryGetProperty("held_by_session", out _) || PhraseFallback.NamesLockHolder(detail.GetString());
        return hasHolder ? PhraseFallback.LockWait + detail.GetString() : null;
    }

    /// <summary>Returns the failure's detail text without its exit code prefix, or null if nothing remains.</summary>
    private static string? ExtractFailureDetail(string payload)
    {
        using var json = JsonDocument.Parse(payload);
        if (!json.RootElement.TryGetProperty("detail", out var detail) || detail.GetString() is not { } text)
            return null;
        return TruncateOrNull(PhraseFallback.RemoveExitCode(text).Trim());
    }

    private static string? GetLastOutputLine(string payload)
    {
        if (PrivateOutput.IsInPayload(payload)) return null;
        var lines = Encoding.UTF8.GetString(OutputChunkParser.ReadUtf8Text(payload)).Split(['\r', '\n']);
        return lines.Select(l => TruncateOrNull(l.Trim())).LastOrDefault(l => l is not null);
    }

    private static string? TruncateOrNull(string text)
    {
        if (text.Length == 0) return null;
        if (text.Length <= MaxDetailLength) return text;
        // Do not split a surrogate pair.
        return text[..(char.IsHighSurrogate(text[MaxDetailLength - 1]) ? MaxDetailLength - 1 : MaxDetailLength)] + "…";
    }
}
