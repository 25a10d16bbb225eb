using System.Diagnostics;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.LocalServer;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Faults;

/// <summary>Tests storage against a private PostgreSQL server that is killed, stopped or out of disk space.</summary>
[Trait("Tier", "Slow")]
public sealed class PostgresServerFaultTests : IAsyncLifetime
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(120);
    private readonly string _dataDirectory = System.IO.Directory.CreateTempSubdirectory("cavra-fault-").FullName;
    private PrivatePostgresCluster? _cluster;

    public ValueTask InitializeAsync()
    {
        File.SetUnixFileMode(_dataDirectory, (UnixFileMode)0b111_001_001);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null) await _cluster.DisposeAsync();
        await PrivatePostgresCluster.StopAndDeleteAsync(_dataDirectory, NullLogger.Instance, TimeProvider.System);
        System.IO.Directory.Delete(_dataDirectory, recursive: true);
    }

    [Fact]
    public async Task F01_AppendCommit_ServerKilledUnderLoad_StoresEachAppendOnce()
    {
        _cluster = await StartClusterAsync(shared: false);
        await using var storage = await OpenStorageAsync(TimeSpan.FromSeconds(60));
        using var stopSource = new CancellationTokenSource();
        var appended = 0;
        var sessions = Enumerable.Range(0, 32).Select(async _ =>
        {
            var last = CreateFirstCommit(NextSessionId());
            (await storage.Journal.AppendCommitAsync(last)).Outcome.ShouldBe(AppendOutcome.Committed);
            while (!stopSource.IsCancellationRequested)
            {
                var next = CreateNextCommit(last, 2);
                (await storage.Journal.AppendCommitAsync(next)).Outcome.ShouldBe(AppendOutcome.Committed);
                last = next;
                Interlocked.Increment(ref appended);
            }
            return last;
        }).ToList();

        for (var kill = 0; kill < 3; kill++)
        {
            await WaitForAppendCountAsync(Volatile.Read(ref appended) + 200, () => Volatile.Read(ref appended));
            var restarted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            void OnRestarted(object? sender, PostgresRestartedEventArgs e) => restarted.TrySetResult();
            _cluster.Restarted += OnRestarted;
            using (var server = Process.GetProcessById(_cluster.ProcessId)) server.Kill();
            await restarted.Task.WaitAsync(WaitTimeout);
            _cluster.Restarted -= OnRestarted;
        }
        await WaitForAppendCountAsync(Volatile.Read(ref appended) + 200, () => Volatile.Read(ref appended));
        await stopSource.CancelAsync();

        foreach (var last in await Task.WhenAll(sessions).WaitAsync(WaitTimeout))
        {
            var stored = (await storage.Journal.LoadHistoryAsync(last.Session))!.Events;
            stored.Select(e => e.EventId).ShouldBe(Enumerable.Range(1, (int)last.Events[^1].EventId).Select(n => (long)n));
            stored[^1].Hash.AsSpan().SequenceEqual(last.Events[^1].Hash.AsSpan()).ShouldBeTrue();
            (await storage.ChainVerifier.FindChainBreakAsync(last.Session)).ShouldBeNull();
        }
    }

    [Fact]
    public async Task AppendCommit_ServerStopped_IsUnavailableUntilRestart()
    {
        _cluster = await StartClusterAsync(shared: true);
        await using var storage = await OpenStorageAsync(TimeSpan.FromSeconds(1));
        var create = CreateFirstCommit(NextSessionId());
        await storage.Journal.AppendCommitAsync(create);
        await StopClusterAsync(_cluster);

        var results = await Task.WhenAll(
            Enumerable.Range(0, 20).Select(_ => storage.Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId())).AsTask()))
            .WaitAsync(WaitTimeout);
        results.ShouldAllBe(r => r.Outcome == AppendOutcome.Unavailable);
        await Should.ThrowAsync<StoreUnavailableException>(() => storage.Sessions.GetSessionHeadAsync(create.Tenant, create.Session, default));
        (
            await storage.FeatureFlags.SaveFlagAsync(
                new("f", null, true, "a", DateTimeOffset.UnixEpoch),
                new(DateTimeOffset.UnixEpoch, "a", new("t"), "b", "c", "ok", null, null)
            )
        ).ShouldBe(AppendOutcome.Unavailable);

        _cluster = await StartClusterAsync(shared: true);
        await AssertStorageRecoveredAsync(storage, create);
        await StopClusterAsync(_cluster);
    }

    [Fact]
    public async Task F02_AppendCommit_ReadOnlyDatabase_IsUnavailableUntilWritable()
    {
        _cluster = await StartClusterAsync(shared: true);
        await using var storage = await OpenStorageAsync(TimeSpan.FromSeconds(1));
        var create = CreateFirstCommit(NextSessionId());
        await storage.Journal.AppendCommitAsync(create);

        await ExecuteSqlAsync(
            "ALTER DATABASE cavra SET default_transaction_read_only = on",
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name LIKE 'cavra/%'"
        );
        (await storage.Journal.AppendCommitAsync(CreateNextCommit(create))).Outcome.ShouldBe(AppendOutcome.Unavailable);
        await Should.ThrowAsync<StoreUnavailableException>(() =>
            storage.Audit.WriteEntryAsync(new(DateTimeOffset.UnixEpoch, "a", new("t"), "b", "c", "ok", null, null), default)
        );

        await ExecuteSqlAsync(
            "ALTER DATABASE cavra RESET default_transaction_read_only",
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name LIKE 'cavra/%'"
        );
        await AssertStorageRecoveredAsync(storage, create);
        await StopClusterAsync(_cluster);
    }

    [RootFact("mounts a small disk", requiresMount: true)]
    public async Task F02_AppendCommit_DiskFull_IsUnavailableUntilSpaceIsFreed()
    {
        _cluster = await StartClusterAsync(shared: true);
        await using var storage = await OpenStorageAsync(TimeSpan.FromSeconds(1));
        var create = CreateFirstCommit(NextSessionId());
        await storage.Journal.AppendCommitAsync(create);
        using var disk = SmallTmpfsMount.Mount(_cluster);
        await ExecuteSqlAsync(
            $"CREATE TABLESPACE small LOCATION '{disk.Directory}'",
            "ALTER TABLE execution_events SET TABLESPACE small",
            "CREATE TABLE filler (t text) TABLESPACE small",
            "ALTER TABLE filler ALTER t SET STORAGE EXTERNAL"
        );
        var error = await Should.ThrowAsync<PostgresException>(() =>
            ExecuteSqlAsync("INSERT INTO filler SELECT repeat('x', 100000) FROM generate_series(1, 1000)")
        );
        error.SqlState.ShouldBe(PostgresErrorCodes.DiskFull);

        var largeOutput = CreateOutputEvent(0, 1, "stdout", Convert.ToHexString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(400_000)));
        (await storage.Journal.AppendCommitAsync(CreateNextCommit(create, [.. Enumerable.Repeat(largeOutput, 20)]))).Outcome.ShouldBe(
            AppendOutcome.Unavailable);

        await ExecuteSqlAsync("DROP TABLE filler", "CHECKPOINT");
        await AssertStorageRecoveredAsync(storage, create);
        await ExecuteSqlAsync("ALTER TABLE execution_events SET TABLESPACE pg_default", "DROP TABLESPACE small");
        await StopClusterAsync(_cluster);
    }

    private Task<PrivatePostgresCluster> StartClusterAsync(bool shared)
        => PrivatePostgresCluster.StartAsync(
            new() { DataDirectory = _dataDirectory, IsShared = shared, IsDurable = false }, NullLogger.Instance, TimeProvider.System);

    private Task<PostgresStorage> OpenStorageAsync(TimeSpan appendTimeout) =>
        PostgresStorage.OpenAsync(
            _cluster!,
            new() { AppendTimeout = appendTimeout, CommandTimeout = TimeSpan.FromSeconds(10) },
            _ => null,
            TimeProvider.System,
            NullLoggerFactory.Instance
        );

    private static async Task AssertStorageRecoveredAsync(PostgresStorage storage, SessionCommit create)
    {
        // The session is unchanged, so the append that failed as unavailable can be retried.
        (await storage.Journal.AppendCommitAsync(CreateNextCommit(create))).Outcome.ShouldBe(AppendOutcome.Committed);
        (await storage.Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId()))).Outcome.ShouldBe(AppendOutcome.Committed);
        (await storage.ChainVerifier.FindChainBreakAsync(create.Session)).ShouldBeNull();
        (await storage.Journal.LoadHistoryAsync(create.Session))!.Events.Length.ShouldBe(5);
    }

    private static async Task StopClusterAsync(PrivatePostgresCluster cluster)
    {
        using var server = Process.GetProcessById(cluster.ProcessId);
        using var kill = Process.Start("kill", ["-INT", $"{cluster.ProcessId}"]);
        await server.WaitForExitAsync().WaitAsync(WaitTimeout);
    }

    private async Task ExecuteSqlAsync(params string[] statements)
    {
        await using var connection = new NpgsqlConnection(
            _cluster!.OwnerConnectionString + ";Pooling=false;Options=-c default_transaction_read_only=off");
        await connection.OpenAsync();
        foreach (var statement in statements)
        {
            await using var command = new NpgsqlCommand(statement, connection);
            await command.ExecuteNonQueryAsync();
        }
    }

    private static async Task WaitForAppendCountAsync(int target, Func<int> getCount)
    {
        var poller = new Poller(WaitTimeout, TimeSpan.FromMilliseconds(20));
        await poller.UntilAsync(() => getCount() >= target, $"{target} appends");
    }
}
