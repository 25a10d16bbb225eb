using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Statistics;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Counts sessions by time and state in the database, scanning only a limited part of an index.</summary>
/// <param name="mostEnded">The maximum number of finished sessions to count. Without a filter, the limit applies to each state.</param>
/// <param name="window">The number of sessions to scan when no index covers the whole filter.</param>
internal sealed class SessionHistogramReader(DatabaseReads reads, int mostEnded = 100_000, int window = SessionFilter.Window)
{
    private sealed record Row(DateTimeOffset At, SessionState State, int Count, DateTimeOffset Oldest, bool IsLive);

    internal async Task<SessionHistogram> ReadAsync(TenantId tenant, SessionFilter filter, TimeSpan interval, CancellationToken cancellationToken)
    {
        var (since, until) = (filter.Since!.Value, filter.Until!.Value);
        filter = filter with { Cursor = null };
        var rows = await reads.AsTenantAsync(
            tenant,
            SessionQuery.Histogram(tenant, filter, interval, mostEnded, window),
            (reader, token) => RowReader.ReadAllAsync(reader, RowOf, token),
            cancellationToken
        );
        var ended = rows.Where(r => !r.IsLive).ToLookup(r => SessionQuery.IsFiltered(filter) ? SessionState.Completed : r.State);
        var cut = ended.Where(part => part.Sum(r => r.Count) >= mostEnded).Select(part => part.Min(r => r.Oldest)).ToList();
        if (SessionQuery.IsWindowed(filter) && await WindowEndAsync(tenant, filter, cancellationToken) is { } end) cut.Add(end);
        var completeSince = cut.Count == 0 ? since : cut.Max();
        return new(since, until, (int)interval.TotalSeconds, [.. rows.GroupBy(r => r.At).Select(BucketOf)], completeSince);
    }

    private static HistogramBucket BucketOf(IGrouping<DateTimeOffset, Row> rows)
    {
        var live = rows.Where(r => r.IsLive).Sum(r => r.Count);
        return new(rows.Key, Of(SessionState.Completed), Of(SessionState.Failed), Of(SessionState.Cancelled), live);

        int Of(SessionState state) => rows.Where(r => !r.IsLive && r.State == state).Sum(r => r.Count);
    }

    private static Row RowOf(NpgsqlDataReader row) => new(
        new(row.GetDateTime(0)), WireNames<SessionState>.Parse(row.GetString(1)), row.GetInt32(2), new(row.GetDateTime(3)), row.GetBoolean(4));

    private Task<DateTimeOffset?> WindowEndAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken) => reads.AsTenantAsync(
        tenant,
        SessionQuery.WindowEnd(tenant, filter, window),
        async (reader, token) => await reader.ReadAsync(token) ? new DateTimeOffset(reader.GetDateTime(0)) : (DateTimeOffset?)null,
        cancellationToken);
}
