using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres.Rows;

/// <summary>
/// A writing transaction, and a read-only one with the same snapshot. A row version that only one of them sees was written or removed by the
/// writer. Disposing rolls back what was not committed.
/// </summary>
internal sealed class RowTransaction(RowConnection writer, RowConnection observer) : IAsyncDisposable
{
    /// <summary>Makes the text of values exact, and independent of the server's configuration.</summary>
    internal const string FixFormatsSql = "SET LOCAL DateStyle = ISO; SET LOCAL IntervalStyle = postgres; SET LOCAL TimeZone = UTC; "
        + "SET LOCAL extra_float_digits = 3; SET LOCAL bytea_output = hex";

    private const int MinServerVersion = 140000;

    /// <summary>Bounds the IDs of the writer's subtransactions, so that few frozen rows become candidates after an ID wraparound.</summary>
    private const int MaxLaterTransactions = 50_000_000;

    private const string BeginSql = "BEGIN ISOLATION LEVEL REPEATABLE READ";

    private bool _hasEnded;
    private long _zoneOffset;

    internal RowConnection Writer => writer;

    internal RowConnection Observer => observer;

    internal RowTableReader Tables { get; } = new(writer);

    /// <summary>The writer's 64-bit transaction ID.</summary>
    internal string Id { get; private set; } = "";

    /// <summary>A condition that holds on the writer for every version that it wrote, and for few others.</summary>
    internal string WrittenCondition { get; } = $"age(xmin) BETWEEN -{MaxLaterTransactions} AND 0";

    /// <summary>A condition that holds on the observer for every version that the writer removed, and for few others.</summary>
    internal string RemovedCondition { get; private set; } = "";

    internal async Task BeginAsync(TimeSpan statementTimeout)
    {
        var seconds = (long)Math.Ceiling(statementTimeout.TotalSeconds);
        var limits = $"SET LOCAL lock_timeout = '2s'; SET LOCAL statement_timeout = '{seconds}s'; SET LOCAL jit = off";
        var snapshot = await observer.ExecuteAsync($"""
            {BeginSql} READ ONLY; {limits}; {FixFormatsSql}; SET LOCAL idle_in_transaction_session_timeout = '{seconds + 300}s';
            SELECT pg_export_snapshot() WHERE current_setting('track_counts')::bool AND current_setting('server_version_num')::int >= {MinServerVersion}
            """) ?? throw new RowChangeException($"previews and automatic rollbacks need PostgreSQL {MinServerVersion / 10000} or later with track_counts on");
        // The idle timeout releases the row locks if this worker stalls or loses its network.
        var ids = (await writer.ExecuteAsync($"""
            {BeginSql}; SET TRANSACTION SNAPSHOT '{snapshot}'; {limits};
            SET LOCAL idle_in_transaction_session_timeout = '{Math.Max(seconds, 10)}s';
            SET LOCAL standard_conforming_strings = on;
            SELECT concat_ws(' ', pg_current_xact_id(), pg_current_xact_id()::xid, (mxid_age('1')::bigint + 1) & 4294967295,
                extract(timezone FROM now())::int)
            """))!.Split(' ');
        Id = ids[0];
        _zoneOffset = long.Parse(ids[3], CultureInfo.InvariantCulture) * TimeSpan.TicksPerSecond;
        // If another transaction has locked the row too, xmax is a multixact ID.
        RemovedCondition = $"xmax <> '0' AND (age(xmax) BETWEEN -{MaxLaterTransactions} AND age('{ids[1]}'::xid) "
            + $"OR mxid_age(xmax) BETWEEN 1 AND mxid_age('{ids[2]}'))";
    }

    internal async Task<ExecutionClock> ReadClockAsync()
    {
        var rows = await writer.QueryAsync($"SELECT {FormatTicksSql("now()")}, {FormatTicksSql("clock_timestamp()")}");
        var ticks = Array.ConvertAll(rows[0], value => long.Parse(value!, CultureInfo.InvariantCulture));
        return new(ticks[0], ticks[1], _zoneOffset);
    }

    /// <inheritdoc cref="RowConnection.TryCommitAsync"/>
    internal async Task<bool> TryCommitAsync() => _hasEnded = await writer.TryCommitAsync();

    public async ValueTask DisposeAsync()
    {
        if (!_hasEnded)
            await writer.RollBackAsync();
        await observer.RollBackAsync();
    }

    /// <summary>Returns the SQL that converts a timestamp to ticks.</summary>
    private static string FormatTicksSql(string time) =>
        $"((extract(epoch FROM {time}) * {TimeSpan.TicksPerSecond})::bigint + {DateTime.UnixEpoch.Ticks})::text";
}
