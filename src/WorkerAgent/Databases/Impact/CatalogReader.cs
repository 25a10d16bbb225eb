using System.Data.Common;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.WorkerAgent.Databases.Engines;

namespace Cavra.Actors.WorkerAgent.Databases.Impact;

/// <summary>Runs Cavra's own lookups. Each has a read-only transaction of its own, so it sees current data and keeps no lock.</summary>
internal abstract class CatalogReader(SqlSession session)
{
    internal SqlEngine Engine => session.Engine;

    protected SqlSession Session => session;

    internal static long ToNumber(string text) => (long)double.Parse(text, CultureInfo.InvariantCulture);

    internal static string FormatAge(string seconds) => ToNumber(seconds) switch
    {
        < 120 and var age => FormattableString.Invariant($"{Math.Max(age, 0)} s"),
        < 7200 and var age => FormattableString.Invariant($"{age / 60} min"),
        < 172_800 and var age => FormattableString.Invariant($"{age / 3600} h"),
        var age => FormattableString.Invariant($"{age / 86_400} d"),
    };

    /// <summary>Returns the rows, or null if the server refuses the query. No value may be null.</summary>
    internal async Task<List<string[]>?> TryQueryAsync(
        string sql, int columnCount, ImmutableArray<string> values, CancellationToken cancellationToken)
    {
        List<string[]>? rows = null;
        try
        {
            await BeginAsync(cancellationToken);
            rows = [.. (await session.QueryAsync(new(sql, values), cancellationToken)).Chunk(columnCount)];
        }
        catch (DbException error) when (session.IsOpen && session.IsServerError(error))
        {
            // The message can quote a value, and the caller says what is unknown.
        }

        await EndAsync(cancellationToken);
        return rows;
    }

    /// <summary>Prepares the lookups for the next script.</summary>
    internal abstract Task StartScriptAsync(CancellationToken cancellationToken);

    /// <summary>Applies a statement that changes where later names are looked up. Returns false for any other statement.</summary>
    internal abstract Task<bool> TryFollowAsync(string statement, SqlTerms terms, CancellationToken cancellationToken);

    protected virtual Task BeginAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected virtual Task EndAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
