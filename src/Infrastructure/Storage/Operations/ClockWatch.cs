using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;

namespace Cavra.Actors.Storage.Operations;

/// <summary>A large step forward of the servers' clock. It may be a wrong clock, or a long time without a running server.</summary>
public sealed record ClockJump(DateTimeOffset From, DateTimeOffset To)
{
    /// <summary>Longer than a weekend, both as the smallest jump and as the time that an operator has to correct it.</summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromDays(3);

    public DateTimeOffset AcceptedAt => To + GracePeriod;
}

/// <summary>
/// Compares this server's clock with the time that the database last recorded. After a jump forward, retention waits until the new time has
/// lasted. After a jump back, reminders and notifications that wait for the wrong date become due.
/// </summary>
public sealed class ClockWatch
{
    /// <summary><see cref="ClockCorrection.MaxSmall"/> for constant statements.</summary>
    internal const string MaxSmallCorrectionSql = "interval '3 hours'";

    private const string SelectSql = "SELECT seen_at, jumped_from, jumped_to, now() FROM clock_watch";

    private const string SaveSql = """
        INSERT INTO clock_watch (seen_at, jumped_from, jumped_to) VALUES ($1, $2::timestamptz, $3::timestamptz)
        ON CONFLICT (is_only_row) DO UPDATE SET seen_at = $1, jumped_from = excluded.jumped_from, jumped_to = excluded.jumped_to
        """;

    // An early reminder is harmless, because it only triggers a check of the stored deadlines.
    private const string AdvanceRemindersSql = "UPDATE orleans.orleansreminderstable SET starttime = $1 WHERE starttime > $1";

    private const string AdvanceNotificationsSql =
        "UPDATE outbox SET next_attempt_at = $1 WHERE delivered_at IS NULL AND dead_at IS NULL AND next_attempt_at > $1";

    private readonly DatabaseExecutor _database;
    private readonly TimeProvider _time;
    private long _observedTimestamp;
    private bool _isUnchecked;

    internal ClockWatch(DatabaseExecutor database, TimeProvider time)
    {
        _database = database;
        _time = time;
        _observedTimestamp = time.GetTimestamp();
    }

    /// <summary>The jump that has not been accepted yet, or null.</summary>
    public ClockJump? Jump { get; private set; }

    /// <summary>Whether data may be deleted because of its age.</summary>
    public bool IsTrusted => Jump is null && !_isUnchecked;

    /// <summary>Checks and records the time. A server calls this before its grains start, and then every hour.</summary>
    public async Task ObserveAsync(CancellationToken cancellationToken)
    {
        try
        {
            await CompareAndSaveAsync(cancellationToken);
            _isUnchecked = false;
        }
        catch (StoreUnavailableException)
        {
            _isUnchecked = true;
        }
    }

    private static ClockJump? FindJump(Observation last, DateTimeOffset now, TimeSpan uptime)
    {
        if (now - last.SeenAt - uptime > ClockJump.GracePeriod)
            return new(last.Jump?.From ?? last.SeenAt, now);
        if (last.Jump is not { } jump || now - jump.From <= ClockJump.GracePeriod)
            return null;
        if (now < jump.To)
            return jump with { To = now };
        // A running server keeps its time when the machine's clock is corrected, so the database must agree.
        return now < jump.AcceptedAt || now - last.DatabaseTime > ClockJump.GracePeriod ? jump : null;
    }

    private async Task CompareAndSaveAsync(CancellationToken cancellationToken)
    {
        var rows = await _database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(SelectSql),
            DatabaseExecutor.CreateListReader(row => new Observation(
                row.GetFieldValue<DateTimeOffset>(0),
                row.IsDBNull(1) ? null : new(row.GetFieldValue<DateTimeOffset>(1), row.GetFieldValue<DateTimeOffset>(2)),
                row.GetFieldValue<DateTimeOffset>(3))),
            cancellationToken);
        var last = rows.SingleOrDefault();
        var now = _time.GetUtcNow();
        if (ClockCorrection.IsFarAhead(last?.SeenAt, now))
        {
            await _database.ExecuteBatchAsync(
                cancellationToken,
                DatabaseExecutor.CreateCommand(AdvanceRemindersSql, now.UtcDateTime),
                DatabaseExecutor.CreateCommand(AdvanceNotificationsSql, now.UtcDateTime));
        }

        Jump = last is null ? null : FindJump(last, now, _time.GetElapsedTime(_observedTimestamp));
        await _database.ExecuteBatchAsync(
            cancellationToken, DatabaseExecutor.CreateCommand(SaveSql, now.UtcDateTime, Jump?.From.UtcDateTime, Jump?.To.UtcDateTime));
        _observedTimestamp = _time.GetTimestamp();
    }

    private sealed record Observation(DateTimeOffset SeenAt, ClockJump? Jump, DateTimeOffset DatabaseTime);
}
