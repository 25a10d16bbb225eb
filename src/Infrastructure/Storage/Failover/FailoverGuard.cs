using System.Data;
using Cavra.Actors.Operations;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Schema;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cavra.Actors.Storage.Failover;

/// <summary>
/// Keeps this server off a new PostgreSQL timeline until every server has looked for its own commits there, and any loss is recorded
/// (docs/adr/0046).
/// </summary>
internal sealed partial class FailoverGuard(string ownerConnectionString, DatabaseLayout layout, StorageOptions options, ILogger logger)
    : IAsyncDisposable
{
    private const long NoTimeline = -1;

    // Stands for the timeline if the data was upgraded while this server was frozen or cut off. Real timelines have 32 bits.
    private const long Upgraded = long.MaxValue;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan VouchInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(2);

    // I/O always uses the system clock, even if the grains use a different time provider.
    private readonly TimeProvider _clock = TimeProvider.System;
    private readonly CancellationTokenSource _stopSource = new();
    private readonly Lock _lock = new();
    private readonly string _schema = DatabaseLayout.QuoteIdentifier(layout.Schema);
    private NpgsqlConnection? _connection;
    private Task _monitorTask = Task.CompletedTask;
    private Action? _onCommitsLost;
    private long _admittedTimeline = NoTimeline;
    private long? _waitingSince;
    private long _vouchedAt;
    private string? _lastRestore;

    /// <summary>Null if this server hosts no grains.</summary>
    internal CommitWitness? Witness { get; private set; }

    internal PrimaryLocator Primary { get; } = new();

    /// <summary>The query that each new connection runs before it switches roles, for <see cref="EnsureAdmitted"/>.</summary>
    internal string AdmissionSql => $"""
        SELECT CASE WHEN (SELECT format_level FROM {_schema}.installation) > {FormatLevel.Newest} THEN {Upgraded} ELSE t END
        FROM {_schema}.current_timeline() t WHERE NOT EXISTS (SELECT FROM {_schema}.commit_witnesses WHERE timeline <> t);
        """;

    /// <summary>Also refuses a standby, because its pooled connections would survive a promotion unchecked.</summary>
    internal void EnsureAdmitted(object? timeline)
    {
        if (timeline is Upgraded)
            throw new NpgsqlException("database_newer: A newer release of Cavra has upgraded this database. Upgrade this server.");
        if (timeline is not long current || current != Volatile.Read(ref _admittedTimeline))
            throw new NpgsqlException("The database is a standby, or the servers are still checking it for lost commits.");
    }

    /// <summary>Adds a callback that runs after a loss, before this server uses the database again. It must not block.</summary>
    internal void OnCommitsLost(Action callback)
    {
        lock (_lock) _onCommitsLost += callback;
    }

    /// <summary>Returns once the database can be used, which takes at most the witness timeout.</summary>
    internal async Task StartAsync(CancellationToken cancellationToken)
    {
        var store = await ConnectAsync(cancellationToken);
        if (options.WitnessDirectory is { } directory) Witness = new(directory, await store.ReadInstallationIdAsync());
        while (!await CheckAsync(store, hasReconnected: false)) await Task.Delay(CheckInterval, _clock, cancellationToken);
        _monitorTask = MonitorAsync(_stopSource.Token);
    }

    /// <summary>Call this after the server's last commit.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        await _monitorTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var timeout = new CancellationTokenSource(ShutdownTimeout);
        try
        {
            if (Witness is not null) await (await ConnectAsync(timeout.Token)).RemoveAsync(Witness.Id);
        }
        catch (Exception e) when (DatabaseFaultClassifier.IsDatabaseError(e))
        {
            // The row stays, and the next process answers for it from the file.
        }

        if (_connection is not null) await _connection.DisposeAsync();
        Witness?.Dispose();
        _stopSource.Dispose();
    }

    private async Task MonitorAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(CheckInterval, _clock);
        var hasFailed = false;
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            try
            {
                await CheckAsync(await ConnectAsync(cancellationToken), hasReconnected: hasFailed);
                hasFailed = false;
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                if (!hasFailed) LogCheckFailed(e.Message);
                hasFailed = true;
                if (_connection is not null) await _connection.DisposeAsync();
                _connection = null;
            }
        }
    }

    /// <summary>Returns whether the database can be used.</summary>
    private async Task<bool> CheckAsync(WitnessStore store, bool hasReconnected)
    {
        var status = await store.ReadStatusAsync(Witness?.Id ?? Guid.Empty);
        if (!status.IsSettled || status.Timeline != _admittedTimeline) return await TryAdmitAsync(store, status);
        if (Witness is null) return true;

        // A disk snapshot goes back in time on the same timeline.
        if (hasReconnected) await CheckOwnCommitsAsync(store, Witness, status);
        else Witness.RecordPosition(status.Timeline, status.Audit);
        if (status.OwnTimeline is null || _clock.GetElapsedTime(_vouchedAt) > VouchInterval) await VouchAsync(store, Witness);

        // A server that nobody waited for can report its loss later.
        await AnnounceNewLossAsync(store);
        return true;
    }

    private async Task<bool> TryAdmitAsync(WitnessStore store, TimelineStatus status)
    {
        Volatile.Write(ref _admittedTimeline, NoTimeline);
        _waitingSince ??= _clock.GetTimestamp();
        if (Witness is not null) await CheckOwnCommitsAsync(store, Witness, status);
        if (!(await store.ReadStatusAsync(Guid.Empty)).IsSettled)
        {
            if (_clock.GetElapsedTime(_waitingSince.Value) < options.WitnessTimeout) return false;
            var unknown = new CommitLoss(Runs: null, MayLackRuns: true, HighestRunId: 0);
            await RecordLossAsync(store, unknown, status, "may have lost commits, because a server did not confirm its own");
            await store.DismissSilentWitnessesAsync();
        }

        await AnnounceNewLossAsync(store);
        _waitingSince = null;
        Volatile.Write(ref _admittedTimeline, status.Timeline);
        return true;
    }

    private async Task CheckOwnCommitsAsync(WitnessStore store, CommitWitness witness, TimelineStatus status)
    {
        if (await store.FindLossAsync(witness) is { } loss)
        {
            // A restore removes the row, and a server that stops waiting for this one advances it. Both record the loss.
            var wasRestored = status.OwnTimeline is null && witness.Timeline == status.Timeline;
            var wasDismissed = status.OwnTimeline == status.Timeline && witness.Timeline < status.Timeline;
            if (!wasRestored && !wasDismissed) await RecordLossAsync(store, loss, status, "lost its latest commits");
            witness.Forget();
        }

        await VouchAsync(store, witness);
        witness.RecordPosition(status.Timeline, (await store.ReadStatusAsync(witness.Id)).Audit);
    }

    private async Task VouchAsync(WitnessStore store, CommitWitness witness)
    {
        await store.VouchAsync(witness.Id);
        _vouchedAt = _clock.GetTimestamp();
    }

    private async Task RecordLossAsync(WitnessStore store, CommitLoss loss, TimelineStatus status, string finding)
    {
        var now = _clock.GetUtcNow();
        var summary = string.Create(
            CultureInfo.InvariantCulture, $"At {now:u}, Cavra found that the database, now on timeline {status.Timeline}, {finding}.");
        await store.RecordLossAsync(loss, summary, now);
        LogCommitsLost(summary, loss.Runs is { } runs ? string.Join(", ", runs) : "unknown");
    }

    private async Task AnnounceNewLossAsync(WitnessStore store)
    {
        var restore = await store.FindLastRestoreAsync();
        if (restore != _lastRestore) _onCommitsLost?.Invoke();
        _lastRestore = restore;
    }

    private async Task<WitnessStore> ConnectAsync(CancellationToken cancellationToken)
    {
        if (_connection is { State: ConnectionState.Open } && !Primary.IsInDoubt) return new(_connection, cancellationToken);
        if (_connection is not null) await _connection.DisposeAsync();
        var seconds = Math.Max(1, (int)options.CommandTimeout.TotalSeconds);
        var settings = new NpgsqlConnectionStringBuilder(ownerConnectionString)
        {
            Pooling = false,
            MaxAutoPrepare = 8,
            Timeout = seconds,
            CommandTimeout = 2 * seconds,
            CancellationTimeout = 500,
        };
        _connection = await Primary.ConnectAsync(settings, cancellationToken);
        await using var setup = new NpgsqlCommand("SELECT set_config('search_path', $1, false)", _connection);
        setup.Parameters.Add(new() { Value = _schema });
        await setup.ExecuteNonQueryAsync(cancellationToken);
        return new(_connection, cancellationToken);
    }

    [LoggerMessage(9540, LogLevel.Error, "{Summary} Grants are suspended, and runs that could repeat a change pause. Runs that lost events: {Runs}")]
    private partial void LogCommitsLost(string summary, string runs);

    [LoggerMessage(9541, LogLevel.Warning, "Could not check the database for a failover; will retry: {Problem}")]
    private partial void LogCheckFailed(string problem);
}
