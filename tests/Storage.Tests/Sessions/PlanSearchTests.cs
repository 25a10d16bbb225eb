using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Search;
using Cavra.Actors.Storage.Sessions;
using Microsoft.Extensions.Logging.Abstractions;
using static Cavra.Actors.Storage.Tests.Journal.SampleCommitFactory;

namespace Cavra.Actors.Storage.Tests.Sessions;

public sealed class PlanSearchTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private readonly TenantId _tenant = new($"t{NextSessionId()}");

    [Theory]
    [InlineData("nginx.conf", true)]
    [InlineData("/etc/nginx/", true)]
    [InlineData("SED /etc/ngi", true)]
    [InlineData("customers", true)]
    [InlineData("GRÖßE", true)]
    [InlineData("/etc/nginx.conf", false)]
    [InlineData("nginx.conf orders", false)]
    [InlineData("environment", false)]
    [InlineData(@"' | !x:* \ %", false)]
    public async Task Search_Words_MatchTheStartOfAnyPart(string text, bool isFound)
    {
        var run = await AddRunAsync("sed -i s/größe/b/ /etc/nginx/nginx.conf; psql -c 'TABLE public.customers'");
        await AddRunAsync("uptime");

        (await ListAsync(new() { Text = text })).ShouldBe(isFound ? [run] : []);
        (await ListAsync(new() { Targets = [new("database", text)] })).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("org/app.conf#12", "olga")]
    [InlineData("INC-1", "ann@app.conference.example")]
    public async Task Search_PathInTicketOrRequester_FindsThoseToo(string ticket, string requester)
    {
        var byCommand = await AddRunAsync("cat app.conf");
        var byName = await AddRunAsync("uptime", ticket, requester);

        (await ListAsync(new() { Text = "app.conf" })).ShouldBe([byName, byCommand]);
    }

    [Theory]
    [InlineData("app.conf", 100)]
    [InlineData("app.conf", 1)]
    [InlineData("cat", 100)]
    [InlineData("cat", 1)]
    public async Task Search_FewOrManyPlans_PagesThroughActiveAndFinishedRuns(string text, int maxListedPlans)
    {
        var expected = new List<long>();
        for (var n = 0; n < 7; n++)
        {
            expected.Insert(0, await AddRunAsync($"cat /srv/{n % 2}/app.conf", isFinished: n % 3 > 0));
            await AddRunAsync("uptime", isFinished: n > 0);
        }

        var database = fixture.Storage.Database;
        await using var indexer = new PlanIndexer(database, command => command, TimeProvider.System, NullLogger.Instance);
        var filter = await new PlanSearcher(database, indexer, maxListedPlans).ResolveAsync(_tenant, new() { Text = text, Limit = 2 }, default);
        var list = new SessionListReader(database, new(database));
        var found = new List<long>();
        for (var n = 0; n < 4; n++)
        {
            var page = await list.ReadPageAsync(_tenant, filter, default);
            found.AddRange(page.Items.Select(run => run.SessionId.Value));
            filter = filter with { Cursor = page.NextCursor };
        }

        found.ShouldBe(expected);
        filter.Cursor.ShouldBeNull();
        (await list.CountByStateAsync(_tenant, filter, default)).Items.Sum(state => state.Count).ShouldBe(7);
    }

    [Fact]
    public async Task Search_DamagedAndHugePlans_DoNotBlockOthers()
    {
        var run = await AddRunAsync("cat app.conf");
        var huge = await AddRunAsync("cat app.conf " + string.Join('/', Enumerable.Range(0, 50_000).Select(n => $"語語語{n}")));
        await fixture.QueryScalarAsync($"INSERT INTO session_plans (tenant_id, plan_digest, plan) VALUES ('{_tenant.Value}', 'damaged', '[]')");

        (await ListAsync(new() { Text = "app.conf" })).ShouldBe([huge, run]);
    }

    [Fact]
    public async Task Search_UndoneFile_AlsoFindsTheUndo()
    {
        var run = await AddRunAsync("rm app.conf");
        var undo = await AddRunAsync("undo", undo: new(new(run), "key", [1], [1]));
        await AddRunAsync("undo", undo: new(new(run), "key", [2], [2]));

        (await ListAsync(new() { Text = "app.conf" })).ShouldBe([undo, run]);
    }

    [Fact]
    public async Task Backfill_RunsThatPredateTheIndex_AreFoundNewestFirst()
    {
        var file = await AddChangeAsync("execution.step.file_changed", """{"change":{"path":"/etc/pool.conf"}}""");
        var table = await AddChangeAsync("execution.step.rows_changed", """{"row_change":{"table":"public.order_items"}}""");
        var large = await AddRunAsync("uptime");
        await fixture.QueryScalarAsync($"""
            UPDATE execution_sessions SET source = 'person', source_name = 'olga', source_reason = 'stampede', last_event_seq = 50000
            WHERE session_id = {large};
            TRUNCATE unindexed_events, run_search;
            INSERT INTO run_search_backfill VALUES ({large})
            """);
        var indexer = new RunIndexer(fixture.Storage.Database, text => text);

        (await indexer.TryBackfillAsync(default)).ShouldBeTrue();
        (await ListAsync(new() { Text = "stampede" })).ShouldBe([large]);
        (await ListAsync(new() { Text = "pool.conf" })).ShouldBeEmpty();

        (await indexer.TryBackfillAsync(default)).ShouldBeTrue();
        (await ListAsync(new() { Text = "pool.conf" })).ShouldBe([file]);
        (await ListAsync(new() { Text = "order_items" })).ShouldBe([table]);
        (await indexer.TryBackfillAsync(default)).ShouldBeFalse();
    }

    private async Task<long> AddChangeAsync(string type, string payload)
    {
        var first = CreateFirstCommit(NextSessionId(), null, _tenant);
        await fixture.Storage.Journal.AppendCommitAsync(first);
        await fixture.Storage.Journal.AppendCommitAsync(CreateNextCommit(first, first.Events[^1] with { EventType = type, Payload = payload }));
        return first.Session.Value;
    }

    private async Task<List<long>> ListAsync(SessionFilter filter) =>
        [.. (await fixture.Storage.Sessions.ListSessionsAsync(_tenant, filter, default)).Items.Select(run => run.SessionId.Value)];

    private async Task<long> AddRunAsync(
        string command, string? ticket = null, string requester = "olga", bool isFinished = true, PlannedUndo? undo = null)
    {
        var first = CreateFirstCommit(NextSessionId(), ticket, _tenant);
        var steps = first.Plan!.Steps;
        var plan = first.Plan with { Steps = steps.SetItem(0, steps[0] with { Command = new() { Argv = [command], Shell = true }, Undo = undo }) };
        plan = plan with { Digest = PlanJson.ComputeDigest(plan) };
        var row = first.Row with { Static = first.Row.Static! with { PlanDigest = plan.Digest, RequestedBy = requester } };
        await fixture.Storage.Journal.AppendCommitAsync(first with { Plan = plan, Row = row });
        if (isFinished)
            await fixture.Storage.Journal.AppendCommitAsync(CreateNextCommit(first, state: SessionState.Completed));
        return first.Session.Value;
    }
}
