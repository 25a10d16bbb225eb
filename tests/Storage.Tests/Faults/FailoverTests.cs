using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Failover;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.Logging.Abstractions;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Faults;

/// <summary>Tests how servers find out what the promotion of a real standby has lost.</summary>
[Trait("Tier", "Slow")]
public sealed class FailoverTests : IAsyncLifetime
{
    private const string CountLossesSql = "SELECT count(*) FROM audit_log WHERE tenant_id = '' AND action = 'installation.restore'";
    private static readonly Poller Poller = new(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(100));
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-witness-").FullName;
    private TargetPostgresServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await TargetPostgresServer.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task I10_Failover_LostAnotherServersCommits_MarksOnlyTheirRunsOnce()
    {
        await using var writer = await OpenAsync("a");
        await using var other = await OpenAsync("b");
        var reloads = 0;
        other.OnCommitsLost(() => reloads++);
        var untouched = await StartRunAsync(other);
        var advanced = await StartRunAsync(writer);
        await _server.ExecuteAsync("INSERT INTO schedules VALUES ('demo', 'nightly', 1, '{}', '2020-01-01', '2020-01-01', '[]')");
        await _server.CreateStandbyAsync();
        await writer.Journal.AppendCommitAsync(CreateNextCommit(advanced));
        var vanished = await StartRunAsync(writer);

        await _server.FailOverAsync();

        (await FindRestoreAsync(other, advanced)).ShouldNotBeNull();
        (await FindRestoreAsync(other, untouched)).ShouldBeNull();
        (await other.SessionIds.GetNextIdAsync(default)).Value.ShouldBeGreaterThan(vanished.Session.Value);
        (await _server.ExecuteAsync("SELECT count(*) FROM schedules WHERE starting_for IS NULL AND decided_at > '2021-01-01'")).ShouldBe("1");

        await _server.CreateStandbyAsync();
        await _server.FailOverAsync();

        (await FindRestoreAsync(other, untouched)).ShouldBeNull();
        (await _server.ExecuteAsync(CountLossesSql)).ShouldBe("1");
        reloads.ShouldBe(1);
    }

    [Fact]
    public async Task I10_SecondFailover_LosesTheRecordOfTheFirst_MarksItsRunsAgainAndReusesNoRunId()
    {
        await using var storage = await OpenAsync("a");
        var untouched = await StartRunAsync(storage);
        var advanced = await StartRunAsync(storage);
        await _server.CreateStandbyAsync("first");
        await _server.CreateStandbyAsync("second");
        await storage.Journal.AppendCommitAsync(CreateNextCommit(advanced));
        await _server.FailOverAsync(standby: "first");
        (await FindRestoreAsync(storage, untouched)).ShouldBeNull();
        var vanished = await StartRunAsync(storage);

        await _server.FailOverAsync(standby: "second");

        (await FindRestoreAsync(storage, advanced)).ShouldNotBeNull();
        await using var newcomer = await OpenAsync("b");
        (await newcomer.SessionIds.GetNextIdAsync(default)).Value.ShouldBeGreaterThan(vanished.Session.Value);
    }

    [Fact]
    public async Task I10_Failover_WhileNoServerRuns_IsJudgedByTheirFiles()
    {
        var untouched = await FailOverWhileStoppedAsync(losesCommit: false);
        var advanced = await FailOverWhileStoppedAsync(losesCommit: true);
        await using (var restarted = await OpenAsync("a"))
        {
            (await FindRestoreAsync(restarted, untouched)).ShouldBeNull();
            (await FindRestoreAsync(restarted, advanced)).ShouldNotBeNull();
            (await _server.ExecuteAsync(CountLossesSql)).ShouldBe("1");
            await _server.CreateStandbyAsync();
        }

        await _server.FailOverAsync();
        await using var replacement = await OpenAsync("new disk", witnessSeconds: 0);

        (await FindRestoreAsync(replacement, untouched)).ShouldNotBeNull();
    }

    [Fact]
    public async Task I10_Snapshot_ReplacesTheDatabaseOnTheSameTimeline_IsNoticedAndLostPlansAreStoredAgain()
    {
        await using var storage = await OpenAsync("a");
        var noticed = new TaskCompletionSource();
        storage.OnCommitsLost(noticed.SetResult);
        await _server.CreateStandbyAsync();
        await StartRunAsync(storage);

        await _server.FailOverAsync(keepsTimeline: true);

        await Poller.UntilAsync(() => noticed.Task.IsCompleted);
        (await FindRestoreAsync(storage, await StartRunAsync(storage))).ShouldBeNull();
    }

    [Fact]
    public async Task I10_FindLoss_OfAuditEntryOrOfMoreThanTheWitnessHolds_IsReported()
    {
        await using var storage = await OpenAsync("a");
        await using var connection = await _server.ConnectAsync("owner");
        var store = new WitnessStore(connection, default);
        using var witness = new CommitWitness(_folder, Guid.NewGuid());

        witness.RecordPosition(1, new(Id: 1, Ticks: 1));
        (await store.FindLossAsync(witness)).ShouldNotBeNull().Runs.ShouldBeEmpty();

        for (var run = 1; run <= CommitWitness.MaxHeads + 1; run++) witness.RecordHead(new(run), 1, isOwnCommit: true);
        (await store.FindLossAsync(witness)).ShouldNotBeNull().Runs.ShouldBeNull();
    }

    private static async Task<SessionCommit> StartRunAsync(PostgresStorage storage)
    {
        var commit = CreateFirstCommit(await storage.SessionIds.GetNextIdAsync(default));
        (await storage.Journal.AppendCommitAsync(commit)).Outcome.ShouldBe(AppendOutcome.Committed);
        return commit;
    }

    /// <summary>Uses the first read that succeeds, which must already show the loss.</summary>
    private static async Task<string?> FindRestoreAsync(PostgresStorage storage, SessionCommit run)
    {
        SessionHistory? history = null;
        await Poller.UntilAsync(async () =>
        {
            var error = await Record.ExceptionAsync(async () => history = await storage.Journal.LoadHistoryAsync(run.Session));
            return error is not StoreUnavailableException;
        });
        return history.ShouldNotBeNull().RestoreId;
    }

    private async Task<SessionCommit> FailOverWhileStoppedAsync(bool losesCommit)
    {
        SessionCommit run;
        await using (var storage = await OpenAsync("a"))
        {
            run = await StartRunAsync(storage);
            await _server.CreateStandbyAsync();
            if (losesCommit) await storage.Journal.AppendCommitAsync(CreateNextCommit(run));
        }

        await _server.FailOverAsync();
        return run;
    }

    private Task<PostgresStorage> OpenAsync(string disk, int witnessSeconds = 60) => PostgresStorage.OpenAsync(
        _server.OwnerConnectionString,
        new() { ClusterId = "test", WitnessDirectory = Path.Combine(_folder, disk), WitnessTimeout = TimeSpan.FromSeconds(witnessSeconds) },
        static _ => null,
        TimeProvider.System,
        NullLoggerFactory.Instance);
}
