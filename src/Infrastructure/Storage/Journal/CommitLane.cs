using System.Threading.Channels;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Journal;
using Cavra.Actors.Operations;
using Cavra.Actors.Storage.Connections;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cavra.Actors.Storage.Journal;

/// <summary>
/// Commits groups of appends sequentially over one connection. After a connection loss, it resends the in-flight appends and detects those
/// that were already committed.
/// </summary>
internal sealed class CommitLane
{
    private const int CollisionLimit = 8;
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    private readonly Channel<PendingCommit> _offered = Channel.CreateUnbounded<PendingCommit>(new() { SingleReader = true });
    private readonly List<PendingCommit> _waiting = [];
    private readonly CommitGroup _group;
    private readonly int _number;
    private readonly StorageConnections _connections;
    private readonly CommitBatch _batch;
    private readonly Action<PendingCommit> _completed;
    private readonly TimeProvider _clock;
    private readonly ILogger _logger;
    private readonly JournalMetrics? _metrics;
    private readonly Task _loop;
    private NpgsqlConnection? _connection;
    private int _failures;

    internal CommitLane(
        int number,
        StorageConnections connections,
        CommitBatch batch,
        Action<PendingCommit> completed,
        TimeProvider clock,
        ILogger logger,
        JournalMetrics? metrics
    )
    {
        _number = number;
        _connections = connections;
        _batch = batch;
        _completed = completed;
        _clock = clock;
        _logger = logger;
        _metrics = metrics;
        _group = new(connections.Options.AppendBatchLimit, connections.Options.AppendBatchLimitBytes);
        _loop = Task.Run(RunAsync);
    }

    internal bool Offer(PendingCommit pending) => _offered.Writer.TryWrite(pending);

    internal async Task CloseAsync()
    {
        _offered.Writer.TryComplete();
        await _loop;
    }

    private async Task RunAsync()
    {
        while (_waiting.Count > 0 || await _offered.Reader.WaitToReadAsync())
        {
            while (_offered.Reader.TryRead(out var offered)) _waiting.Add(offered);
            Expire();
            if (_waiting.Count == 0) continue;
            var group = _group.Take(_waiting);
            try
            {
                await CommitAsync(group);
                Recovered();
            }
            catch (Exception e) when (DatabaseFaults.IsDatabase(e))
            {
                await LoseConnectionAsync(group, e);
            }
            catch (Exception e)
            {
                // An internal bug. Fail the group so that its callers do not wait forever, and keep the lane running.
                _logger.Broken(_number, e);
                foreach (var pending in group) Fail(pending, e);
            }
        }
        if (_connection is not null) await _connection.DisposeAsync();
    }

    private async Task CommitAsync(List<PendingCommit> group)
    {
        _connection ??= await _connections.OpenAppendAsync(CancellationToken.None);
        HashSet<long> won;
        try
        {
            won = await _batch.SendAsync(_connection, group, CancellationToken.None);
        }
        catch (PostgresException e) when (DatabaseFaults.Of(e) is not DatabaseFault.Unavailable)
        {
            await RetryAsync(group, e);
            return;
        }

        _metrics?.Group(group.Count);
        List<PendingCommit>? lost = null;
        foreach (var pending in group)
        {
            if (won.Contains(pending.Commit.Session.Value)) Complete(pending, new(AppendOutcome.Committed));
            else (lost ??= []).Add(pending);
        }
        if (lost is null) return;
        foreach (var (pending, outcome) in await LostCommits.JudgeAsync(_connection, lost, CancellationToken.None))
        {
            if (outcome is { } result) Complete(pending, result);
            else Again(pending);
        }
    }

    // The server rolled back the whole transaction. Bisect the group to isolate the failing append so that the others can commit.
    private async Task RetryAsync(List<PendingCommit> group, PostgresException error)
    {
        if (group.Count > 1)
        {
            var half = group.Count / 2;
            await CommitAsync([.. group.Take(half)]);
            await CommitAsync([.. group.Skip(half)]);
            return;
        }
        var pending = group[0];
        if (DatabaseFaults.Of(error) is DatabaseFault.Collision && ++pending.Collisions <= CollisionLimit)
        {
            Again(pending);
            return;
        }
        _logger.Refused(pending.Commit.Session.Value, pending.Commit.ExpectedSeq, error.SqlState, error.MessageText);
        Fail(
            pending,
            new InvalidOperationException(
                $"The database rejected the commit for run {pending.Commit.Session} after {pending.Commit.ExpectedSeq}: {error.MessageText} "
                    + $"({error.SqlState}).",
                error
            )
        );
    }

    private async Task LoseConnectionAsync(IReadOnlyList<PendingCommit> group, Exception error)
    {
        if (_failures == 0) _logger.Lost(_number, _connections.Place, error.Message);
        _connections.Writes.Note(error);
        foreach (var pending in group)
        {
            if (pending.Outcome.IsCompleted) continue;
            // The append may already be committed. Resending is safe: the fence prevents a duplicate, and the event hash identifies the
            // earlier commit.
            pending.InDoubt |= _connection is not null;
            if (!_waiting.Contains(pending)) Again(pending);
        }
        if (_connection is not null)
        {
            await CloseQuietlyAsync(_connection);
            _connection = null;
        }
        _failures++;
        await Task.Delay(RetryDelay.Calculate(_failures, FirstPause, LongestPause), _clock);
    }

    private void Recovered()
    {
        if (_failures == 0) return;
        _failures = 0;
        _connections.Writes.Works();
        _logger.Recovered(_number);
    }

    // Appends time out only while the database is unavailable.
    private void Expire()
    {
        if (_failures == 0) return;
        var now = _clock.GetTimestamp();
        foreach (var pending in _waiting.Where(p => p.ExpiresAt <= now)) Complete(pending, new(AppendOutcome.Unavailable));
        _waiting.RemoveAll(p => p.Outcome.IsCompleted);
    }

    private void Again(PendingCommit pending) => _waiting.Add(pending);

    private void Complete(PendingCommit pending, AppendResult result)
    {
        if (pending.Complete(result)) _completed(pending);
    }

    private void Fail(PendingCommit pending, Exception error)
    {
        if (pending.Fail(error)) _completed(pending);
    }

    private static async Task CloseQuietlyAsync(NpgsqlConnection connection)
    {
        try
        {
            await connection.DisposeAsync();
        }
        catch (Exception e) when (DatabaseFaults.IsDatabase(e))
        {
            // The connection is already broken.
        }
    }
}
