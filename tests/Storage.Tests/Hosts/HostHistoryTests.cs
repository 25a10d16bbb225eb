using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Operations;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Hosts;

/// <summary>Tests per-host step history, which is written with the session's commit, queried by host and deleted after 30 days.</summary>
public sealed class HostHistoryTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 10, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task AppendCommit_HostProgress_StoresOneRowPerAttempt()
    {
        var created = CreateFirstCommit(NextSessionId());
        await fixture.Storage.Journal.AppendCommitAsync(created);
        await fixture.Storage.Journal.AppendCommitAsync(CreateFirstCommit(NextSessionId()));
        var started = CreateNextCommit(
            created) with
        { Hosts = [CreateHostRow(1, Noon, StepState.Running), CreateHostRow(1, Noon, StepState.Running, "web-2")] };
        (await fixture.Storage.Journal.AppendCommitAsync(started)).Outcome.ShouldBe(AppendOutcome.Committed);
        var failed = CreateHostRow(1, Noon.AddSeconds(5), StepState.Failed) with
        {
            Progress = new() { Host = "web-1", State = StepState.Failed, Outcome = StepOutcome.Failed, ExitCode = 3, Detail = "half \ud83d and \0" },
        };
        (await fixture.Storage.Journal.AppendCommitAsync(
            CreateNextCommit(started) with { Hosts = [failed, CreateHostRow(2, Noon.AddMinutes(1), StepState.Succeeded)] }))
            .Outcome.ShouldBe(AppendOutcome.Committed);

        var first = await ListHostStepsAsync("web-1", limit: 1);
        first.Items.ShouldHaveSingleItem().Attempt.ShouldBe(2);
        var second = (await ListHostStepsAsync("web-1", cursor: first.NextCursor)).Items.ShouldHaveSingleItem();
        (second.State, second.ExitCode, second.Detail, second.RequestedBy).ShouldBe((StepState.Failed, 3, "half \ufffd and \ufffd", "olga"));
        (await ListHostStepsAsync("web-1", onlyFailed: true)).Items.ShouldBe([second]);
        (await fixture.Storage.HostHistory.ListStepsAsync(new("another"), "web-1", false, 10, null, default)).Items.ShouldBeEmpty();
        var sessions = await fixture.Storage.Sessions.ListSessionsAsync(Tenant, new() { Host = "web-2", IncludeSteps = false }, default);
        sessions.Items.Select(s => s.SessionId).ShouldBe([created.Session]);
    }

    [Fact]
    public async Task ListSteps_OnlyFailed_IncludesRolledBackFailure()
    {
        var created = CreateFirstCommit(NextSessionId());
        await fixture.Storage.Journal.AppendCommitAsync(created);
        var rolledBack = new HostProgress { Host = "db-1", State = StepState.RolledBack, Outcome = StepOutcome.Failed, ExitCode = 1 };
        var healthy = rolledBack with { Host = "db-2", Outcome = StepOutcome.Succeeded, ExitCode = 0 };

        await fixture.Storage.Journal.AppendCommitAsync(
            CreateNextCommit(created) with { Hosts = [new(1, 1, Noon, rolledBack), new(1, 1, Noon, healthy)] });

        (await ListHostStepsAsync("db-1", onlyFailed: true)).Items.ShouldHaveSingleItem().ExitCode.ShouldBe(1);
        (await ListHostStepsAsync("db-2", onlyFailed: true)).Items.ShouldBeEmpty();
    }

    [Fact]
    public async Task ListSteps_OnlyFailed_IncludesFailedRollback()
    {
        var created = CreateFirstCommit(NextSessionId());
        await fixture.Storage.Journal.AppendCommitAsync(created);
        var progress = new HostProgress { Host = "new-1", State = StepState.Succeeded, RollbackFailed = true, Detail = "in any words" };

        await fixture.Storage.Journal.AppendCommitAsync(CreateNextCommit(created) with { Hosts = [new(1, 1, Noon, progress)] });

        (await ListHostStepsAsync("new-1", onlyFailed: true)).Items.ShouldHaveSingleItem().RollbackFailed.ShouldBeTrue();
    }

    [Fact]
    public async Task DeleteExpired_HistoryOlderThan30Days_DeletesIt()
    {
        await fixture.QueryScalarAsync("""
            INSERT INTO host_history (tenant_id, host, session_id, step_number, attempt, at, state)
            SELECT 'sweep', 'web-1', n, 1, 1, now() - n * interval '1 day', 'succeeded' FROM (VALUES (1), (29), (31)) v(n)
            """);
        await using var connections = new StorageConnections(role => (fixture.Database.GetConnectionString(role), false), new());
        await using var housekeeping = new ExpiredDataCleaner(new(connections), new(), TimeProvider.System);
        await housekeeping.DeleteExpiredAsync(default);
        (await fixture.QueryScalarAsync("SELECT count(*) FROM host_history WHERE tenant_id = 'sweep'")).ShouldBe(2L);
    }

    private Task<Page<HostStep>> ListHostStepsAsync(string host, bool onlyFailed = false, int limit = 10, string? cursor = null) =>
        fixture.Storage.HostHistory.ListStepsAsync(Tenant, host, onlyFailed, limit, cursor, default);

    private static HostRow CreateHostRow(int attempt, DateTimeOffset timestamp, StepState state, string host = "web-1") =>
        new(1, attempt, timestamp, new() { Host = host, State = state });
}
