using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Journal;
using Cavra.Actors.Storage.Rows;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Adds the failure or pause detail to the sessions of a page. Uses one query for all sessions that are not cached yet.</summary>
internal sealed class RunFailures(DatabaseReads reads)
{
    private const int MostKept = 2048;
    private const int MostWords = 500;

    // Searches only the most recent events by primary key, so long output costs nothing. An older failure is reported with just its step
    // number and name.
    private const string WordsStatement = $"""
        SELECT a.session_id, failed.payload, output.payload
        FROM unnest($1::bigint[], $2::bigint[], $3::integer[]) AS a (session_id, last_event, step_number)
        CROSS JOIN LATERAL (
            SELECT event_id, payload FROM execution_events
            WHERE session_id = a.session_id AND tenant_id = $4 AND event_id > a.last_event - 300
                AND (event_type = '{EventTypes.StepFailed}' AND step_number = a.step_number
                    OR event_type IN ('{EventTypes.SessionFailed}', '{EventTypes.SessionPaused}') AND a.step_number = 0)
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
    private ImmutableDictionary<(long Session, long LastEvent), string?> _known = ImmutableDictionary<(long Session, long LastEvent), string?>.Empty;

    /// <summary>
    /// Returns the sessions with a detail message added to each failed or paused one. Clears the failed step from all other sessions,
    /// because they continued after it.
    /// </summary>
    internal async Task<ImmutableArray<SessionView>> AddAsync(TenantId tenant, ImmutableArray<SessionView> views, CancellationToken cancellationToken)
    {
        var failed = views.Where(HasWords).ToList();
        var known = _known;
        var missing = failed.Where(v => !known.ContainsKey(KeyOf(v))).ToList();
        if (missing.Count > 0)
        {
            var words = await ReadAsync(tenant, missing, cancellationToken);
            var read = missing.Select(v => KeyValuePair.Create(KeyOf(v), words.GetValueOrDefault(v.SessionId.Value))).ToList();
            known = known.SetItems(read);
            // Clearing the full cache is rare, and simpler than evicting entries.
            ImmutableInterlocked.Update(ref _known, k => (k.Count < MostKept ? k : k.Clear()).SetItems(read));
        }

        return [.. views.Select(v => HasWords(v) ? With(v, known.GetValueOrDefault(KeyOf(v))) : v with { Failure = null })];
    }

    private static bool HasWords(SessionView view) => view.State is SessionState.Failed or SessionState.Paused;

    private static SessionView With(SessionView view, string? words) =>
        view.Failure is { } failure ? view with { Failure = failure with { Detail = words } } : view with { Detail = words };

    private static (long Session, long LastEvent) KeyOf(SessionView view) => (view.SessionId.Value, view.LastEventSeq);

    private Task<Dictionary<long, string?>> ReadAsync(TenantId tenant, List<SessionView> failed, CancellationToken cancellationToken) =>
        reads.AsTenantAsync(
            tenant,
            DatabaseReads.Sql(
                WordsStatement, failed.Select(v => v.SessionId.Value).ToArray(), failed.Select(v => v.LastEventSeq).ToArray(),
                failed.Select(v => v.Failure?.StepNumber ?? 0).ToArray(), tenant.Value),
            ReadRowsAsync,
            cancellationToken);

    private static async Task<Dictionary<long, string?>> ReadRowsAsync(NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var words = new Dictionary<long, string?>();
        while (await reader.ReadAsync(cancellationToken))
            words[reader.GetInt64(0)] = Explanation(reader.GetString(1)) ?? (reader.TextOrNull(2) is { } output ? LastLine(output) : null);
        return words;
    }

    /// <summary>Returns the failure's detail text without its exit code prefix, or null if nothing remains.</summary>
    private static string? Explanation(string payload)
    {
        using var json = JsonDocument.Parse(payload);
        if (!json.RootElement.TryGetProperty("detail", out var detail) || detail.GetString() is not { } text) return null;
        if (text.StartsWith("exit code ", StringComparison.Ordinal))
        {
            var more = text.IndexOf(": ", StringComparison.Ordinal);
            text = more < 0 ? "" : text[(more + 2)..];
        }

        return Cut(text.Trim());
    }

    private static string? LastLine(string payload) =>
        Encoding.UTF8.GetString(OutputChunk.Bytes(payload)).Split(['\r', '\n']).Select(l => Cut(l.Trim())).LastOrDefault(l => l is not null);

    private static string? Cut(string text)
    {
        if (text.Length == 0) return null;
        if (text.Length <= MostWords) return text;
        // Do not split a surrogate pair.
        return text[..(char.IsHighSurrogate(text[MostWords - 1]) ? MostWords - 1 : MostWords)] + "…";
    }
}
