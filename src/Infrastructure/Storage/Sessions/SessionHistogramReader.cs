using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Statistics;
using Cavra.Actors.Wire;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Counts sessions by time and state in the database, scanning only a limited part of an index.</summary>
/// <param name="maxFinished">The maximum number of finished sessions to count. Without a filter, the limit applies to each state.</param>
/// <param name="scanWindow">The number of sessions to scan when no index covers the whole filter.</param>
internal sealed class SessionHistogramReader(DatabaseExecutor database, int maxFinished = 100_000, int scanWindow = SessionFilter.MaxScannedSessions)
{
    private sealed record SessionHistogramRow(DateTimeOffset At, SessionState State, int Count, DateTimeOffset Oldest, bool IsLive);

    internal async Task<SessionHistogram> ReadHistogramAsync(
        TenantId tenant, SessionFilter filter, TimeSpan interval, CancellationToken cancellationToken)
    {
        var (since, until) = (filter.Since!.Value, filter.Until!.Value);
        filter = filter with { Cursor = null };
        var rows = await database.QueryAsTenantAsync(
            tenant,
            SessionQueryBuilder.BuildHistogramCommand(tenant, filter, interval, maxFinished, scanWindow),
            (reader, token) => ResultSetReader.ReadAllAsync(reader, ReadRow, token),
            cancellationToken
        );
        var finished = rows.Where(r => !r.IsLive).ToLookup(r => SessionQueryBuilder.IsFiltered(filter) ? SessionState.Completed : r.State);
        var cutoffs = finished.Where(part => part.Sum(r => r.Count) >= maxFinished).Select(part => part.Min(r => r.Oldest)).ToList();
        if (SessionQueryBuilder.UsesScanWindow(filter) && await FindScanWindowEndAsync(tenant, filter, cancellationToken) is { } end)
            cutoffs.Add(end);
        var completeSince = cutoffs.Count == 0 ? since : cutoffs.Max();
        return new(since, until, (int)interval.TotalSeconds, [.. rows.GroupBy(r => r.At).Select(ToBucket)], completeSince);
    }

    private static HistogramBucket ToBucket(IGrouping<DateTimeOffset, SessionHistogramRow> rows)
    {
        var activeCount = rows.Where(r => r.IsLive).Sum(r => r.Count);
        return new(
            rows.Key, CountFinished(SessionState.Completed), CountFinished(SessionState.Failed), CountFinished(SessionState.Cancelled), activeCount);

        int CountFinished(SessionState state) => rows.Where(r => !r.IsLive && r.State == state).Sum(r => r.Count);
    }

    private static SessionHistogramRow ReadRow(NpgsqlDataReader row) => new(
        new(row.GetDateTime(0)), WireNames<SessionState>.Parse(row.GetString(1)), row.GetInt32(2), new(row.GetDateTime(3)), row.GetBoolean(4));

    private Task<DateTimeOffset?> FindScanWindowEndAsync(TenantId tenant, SessionFilter filter, CancellationToken cancellationToken) =>
        database.QueryAsTenantAsync(
        tenant,
        SessionQueryBuilder.BuildWindowEndCommand(tenant, filter, scanWindow),
        async (reader, token) => await reader.ReadAsync(token) ? new DateTimeOffset(reader.GetDateTime(0)) : (DateTimeOffset?)null,
        cancellationToken);
}
