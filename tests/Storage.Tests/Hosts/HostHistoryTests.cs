using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Operations;
using static Cavra.Actors.Storage.Tests.Journal.Samples;

namespace Cavra.Actors.Storage.Tests.Hosts;

/// <summary>Tests per-host step history, which is written with the session's commit, queried by host and deleted after 30 days.</summary>
public sealed class HostHistoryTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly DateTimeOffset Noon = new(2026, 3, 10, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task Commit_WritesEachAttemptOnce_AndRunsAreFoundByHost()
    {
        var created = Create(NewSession());
        await fixture.Storage.Journal.AppendCommitAsync(created);
        await fixture.Storage.Journal.AppendCommitAsync(Create(NewSession()));
        var begun = After(created) with { Hosts = [Row(1, Noon, StepState.Running), Row(1, Noon, StepState.Running, "web-2")] };
        (await fixture.Storage.Journal.AppendCommitAsync(begun)).Outcome.ShouldBe(AppendOutcome.Committed);
        var failed = Row(1, Noon.AddSeconds(5), StepState.Failed) with
        {
            Progress = new() { Host = "web-1", State = StepState.Failed, Outcome = StepOutcome.Failed, ExitCode = 3, Detail = "half \ud83d and \0" },
        };
        (await fixture.Storage.Journal.AppendCommitAsync(After(begun) with { Hosts = [failed, Row(2, Noon.AddMinutes(1), StepState.Succeeded)] }))
            .Outcome.ShouldBe(AppendOutcome.Committed);

        var first = await Read("web-1", limit: 1);
        first.Items.ShouldHaveSingleItem().Attempt.ShouldBe(2);
        var second = (await Read("web-1", cursor: first.NextCursor)).Items.ShouldHaveSingleItem();
        (second.State, second.ExitCode, second.Detail, second.RequestedBy).ShouldBe((StepState.Failed, 3, "half \ufffd and \ufffd", "olga"));
        (await Read("web-1", onlyFailed: true)).Items.ShouldBe([second]);
        (await fixture.Storage.HostHistory.ListStepsAsync(new("another"), "web-1", false, 10, null, default)).Items.ShouldBeEmpty();
        var runs = await fixture.Storage.Sessions.ListSessionsAsync(Tenant, new() { Host = "web-2", IncludeSteps = false }, default);
        runs.Items.Select(s => s.SessionId).ShouldBe([created.Session]);
    }

    [Fact]
    public async Task OnlyFailures_IncludesAFailureThatWasRolledBack()
    {
        var created = Create(NewSession());
        await fixture.Storage.Journal.AppendCommitAsync(created);
        var undone = new HostProgress { Host = "db-1", State = StepState.RolledBack, Outcome = StepOutcome.Failed, ExitCode = 1 };
        var healthy = undone with { Host = "db-2", Outcome = StepOutcome.Succeeded, ExitCode = 0 };

        await fixture.Storage.Journal.AppendCommitAsync(After(created) with { Hosts = [new(1, 1, Noon, undone), new(1, 1, Noon, healthy)] });

        (await Read("db-1", onlyFailed: true)).Items.ShouldHaveSingleItem().ExitCode.ShouldBe(1);
        (await Read("db-2", onlyFailed: true)).Items.ShouldBeEmpty();
    }

    [Fact]
    public async Task PastItsTime_Sweep_RemovesIt()
    {
        await fixture.ScalarAsync("""
            INSERT INTO host_history (tenant_id, host, session_id, step_number, attempt, at, state)
            SELECT 'sweep', 'web-1', n, 1, 1, now() - n * interval '1 day', 'succeeded' FROM (VALUES (1), (29), (31)) v(n)
            """);
        await using var connections = new StorageConnections(role => (fixture.Database.ConnectionStringFor(role), false), new());
        await using var housekeeping = new ExpiredDataCleaner(new(connections), new(), TimeProvider.System);
        await housekeeping.DeleteExpiredAsync(default);
        (await fixture.ScalarAsync("SELECT count(*) FROM host_history WHERE tenant_id = 'sweep'")).ShouldBe(2L);
    }

    private Task<Page<HostStep>> Read(string host, bool onlyFailed = false, int limit = 10, string? cursor = null) =>
        fixture.Storage.HostHistory.ListStepsAsync(Tenant, host, onlyFailed, limit, cursor, default);

    private static HostRow Row(int attempt, DateTimeOffset at, StepState state, string host = "web-1") =>
        new(1, attempt, at, new() { Host = host, State = state });
}
