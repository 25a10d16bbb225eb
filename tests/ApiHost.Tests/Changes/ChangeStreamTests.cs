using Cavra.Actors.ApiHost.Endpoints.Changes;
using Cavra.Actors.ApiHost.Tests.Accounts;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Changes;

/// <summary>Tests that clients receive their tenant's changes, even if a notification is lost or the client was disconnected.</summary>
[Collection(ApiCollection.Name)]
public sealed class ChangeStreamTests(ApiFixture fixture)
{
    [Fact]
    public async Task Decision_IsToldToReadersOfItsTenantOnly()
    {
        var (tenant, other) = (fixture.NewTenant(), fixture.NewTenant());
        var gated = await tenant.GatedRunbook();
        await using var worker = await tenant.Worker();
        using var mine = await ChangeWatcher.Open(tenant.Viewer);
        using var theirs = await ChangeWatcher.Open(other.Viewer);
        (await mine.Next())!.Value.Reset.ShouldBeTrue("who begins has to ask for everything");
        (await theirs.Next())!.Value.Reset.ShouldBeTrue();

        var run = await tenant.Start(gated);
        await worker.TakeAssignment();
        await tenant.Viewer.Until(run, "waiting_for_approval");
        await mine.Until($"approval appr-{run}-1");
        (await tenant.Approver.Post($"/api/v1/executions/{run}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);

        (await mine.Until($"run {run}")).ShouldAllBe(c => c.StartsWith("run") || c.StartsWith("approval") || c.StartsWith("worker"));
        await other.HarmlessRunbook();
        (await theirs.Until("runbook rb-harmless")).ShouldNotContain($"run {run}");
    }

    // Inserts the row without a notification, as if the notification had been lost or its silo had died.
    [Fact]
    public async Task LostHint_IsMadeUpFromTheDatabase_AndToldOnce()
    {
        var tenant = fixture.NewTenant();
        using var watcher = await ChangeWatcher.Open(tenant.Viewer);
        await watcher.Next();

        await Audit(tenant, "host.put", "web-1");

        await watcher.Until("host web-1");
        await Audit(tenant, "host.put", "web-2");
        (await watcher.Until("host web-2")).ShouldNotContain("host web-1", "the next comparison finds it too, and it was told");
    }

    [Fact]
    public async Task AccountLimitedToAnEnvironment_GetsOnlyTheIdsOfRunsApprovalsAndRunbooks()
    {
        var tenant = fixture.NewTenant();
        var account = await tenant.Account("dev-only", "agent", ("environments", new[] { "dev" }));
        using var limited = await ChangeWatcher.Open(account);
        using var unlimited = await ChangeWatcher.Open(await tenant.Account("all", "agent", ("environments", new[] { "dev", "staging", "prod" })));
        await limited.Next();
        var beforeChanges = limited.LastId;
        string[] hidden = ["host", "schedule", "hook", "worker", "source", "break_glass", "account"];

        foreach (var type in hidden) await Audit(tenant, $"{type}.put", "prod-name");
        await Audit(tenant, "session.create", "session:7");
        await Audit(tenant, "approval.vote", "appr-7-1");
        await Audit(tenant, "runbook.put", "rb-a@1");

        string[] shown = ["run 7", "approval appr-7-1", "runbook rb-a"];
        (await unlimited.UntilAll([.. shown, .. hidden.Select(type => $"{type} prod-name")])).ShouldNotBeEmpty();
        (await limited.UntilAll([.. shown, .. hidden])).ShouldAllBe(change => !change.Contains("prod-name"));
        using var resumed = await ChangeWatcher.Open(account, beforeChanges);
        (await resumed.UntilAll([.. shown, .. hidden])).ShouldAllBe(change => !change.Contains("prod-name"));
    }

    [Fact]
    public async Task ReaderThatComesBack_IsToldWhatItMissed()
    {
        var tenant = fixture.NewTenant();
        string last;
        using (var before = await ChangeWatcher.Open(tenant.Viewer))
        {
            await before.Next();
            last = before.LastId;
        }

        await tenant.HarmlessRunbook();

        using var after = await ChangeWatcher.Open(tenant.Viewer, last);
        var (reset, changes) = (await after.Next())!.Value;
        reset.ShouldBeFalse();
        changes.ShouldContain("runbook rb-harmless");
    }

    [Theory]
    [InlineData("x")]
    [InlineData("-1")]
    [InlineData("9223372036854775807")]
    public async Task IdOfSomethingElse_IsRefused(string id) =>
        (await fixture.NewTenant().Viewer.Get("/api/v1/events", ("Last-Event-ID", id))).ShouldName("last_event_id");

    [Fact]
    public async Task RevokedToken_EndsTheStream()
    {
        var tenant = fixture.NewTenant();
        var account = await tenant.Account("ci");
        using var watcher = await ChangeWatcher.Open(account);
        await watcher.Next();

        (await tenant.Admin.Post($"{ServiceAccounts.Root}/ci/disable", new { reason = "left" })).Status.ShouldBe(200);

        while (await watcher.Next() is not null)
        {
            // Drain the changes that were sent before the stream closed.
        }
    }

    [Fact]
    public async Task TwoHundredReaders_AreAllTold_AndASubjectHasItsLimit()
    {
        var tenant = fixture.NewTenant();
        var clients = new[] { tenant.Viewer, tenant.Operator };
        var watchers = await Task.WhenAll(
            Enumerable.Range(0, 2 * ChangeStreamEndpoints.MaxStreamsPerSubject).Select(n => ChangeWatcher.Open(clients[n % 2])));
        try
        {
            (await tenant.Viewer.Get("/api/v1/events")).ShouldBeProblem(429, "rate_limited");

            await tenant.HarmlessRunbook();

            await Task.WhenAll(watchers.Select(w => w.Until("runbook rb-harmless")));
        }
        finally
        {
            foreach (var watcher in watchers) watcher.Dispose();
        }
    }

    private static Task Audit(Tenant tenant, string action, string what) => tenant.Host.Execute($"""
        INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome) VALUES ('{tenant.Name}', now(), 'olga', '{action}', '{what}', 'ok')
        """);
}
