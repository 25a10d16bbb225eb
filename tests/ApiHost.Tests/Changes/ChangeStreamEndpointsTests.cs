using Cavra.Actors.ApiHost.Endpoints.Changes;
using Cavra.Actors.ApiHost.Tests.Accounts;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Changes;

/// <summary>Tests that clients receive their tenant's changes, even if a notification is lost or the client was disconnected.</summary>
[Collection(ApiCollection.Name)]
public sealed class ChangeStreamEndpointsTests(ApiFixture fixture)
{
    [Fact]
    public async Task ChangeStream_ApprovalDecision_ReachesOnlyOwnTenant()
    {
        var (tenant, other) = (fixture.CreateTenant(), fixture.CreateTenant());
        var gated = await tenant.SaveGatedRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        using var mine = await ChangeStreamTestClient.ConnectAsync(tenant.Viewer);
        using var theirs = await ChangeStreamTestClient.ConnectAsync(other.Viewer);
        (await mine.ReadNextEventAsync())!.Value.Reset.ShouldBeTrue("who begins has to ask for everything");
        (await theirs.ReadNextEventAsync())!.Value.Reset.ShouldBeTrue();

        var sessionId = await tenant.StartSessionAsync(gated);
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForStateAsync(sessionId, "waiting_for_approval");
        await mine.ReadUntilChangeAsync($"approval appr-{sessionId}-1");
        (await tenant.Approver.PostAsync($"/api/v1/executions/{sessionId}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);

        (await mine.ReadUntilChangeAsync($"run {sessionId}")).ShouldAllBe(c => c.StartsWith("run") || c.StartsWith("approval") || c.StartsWith("worker"));
        await other.SaveHarmlessRunbookAsync();
        (await theirs.ReadUntilChangeAsync("runbook rb-harmless")).ShouldNotContain($"run {sessionId}");
    }

    // Inserts the row without a notification, as if the notification had been lost or its silo had died.
    [Fact]
    public async Task ChangeStream_LostNotification_DeliversChangeFromDatabaseOnce()
    {
        var tenant = fixture.CreateTenant();
        using var watcher = await ChangeStreamTestClient.ConnectAsync(tenant.Viewer);
        await watcher.ReadNextEventAsync();

        await InsertAuditEntryAsync(tenant, "host.put", "web-1");

        await watcher.ReadUntilChangeAsync("host web-1");
        await InsertAuditEntryAsync(tenant, "host.put", "web-2");
        (await watcher.ReadUntilChangeAsync("host web-2")).ShouldNotContain("host web-1", "the next comparison finds it too, and it was told");
    }

    [Fact]
    public async Task ChangeStream_LimitedAccount_GetsOnlySessionApprovalAndRunbookIds()
    {
        var tenant = fixture.CreateTenant();
        var account = await tenant.CreateAccountClientAsync("dev-only", "agent", ("environments", new[] { "dev" }));
        using var limited = await ChangeStreamTestClient.ConnectAsync(account);
        using var unlimited = await ChangeStreamTestClient.ConnectAsync(await tenant.CreateAccountClientAsync("all", "agent", ("environments", new[] { "dev", "staging", "prod" })));
        await limited.ReadNextEventAsync();
        var beforeChanges = limited.LastEventId;
        string[] hidden = ["host", "schedule", "hook", "worker", "source", "break_glass", "account"];

        foreach (var type in hidden) await InsertAuditEntryAsync(tenant, $"{type}.put", "prod-name");
        await InsertAuditEntryAsync(tenant, "session.create", "session:7");
        await InsertAuditEntryAsync(tenant, "approval.vote", "appr-7-1");
        await InsertAuditEntryAsync(tenant, "runbook.put", "rb-a@1");

        string[] shown = ["run 7", "approval appr-7-1", "runbook rb-a"];
        (await unlimited.ReadUntilAllChangesAsync([.. shown, .. hidden.Select(type => $"{type} prod-name")])).ShouldNotBeEmpty();
        (await limited.ReadUntilAllChangesAsync([.. shown, .. hidden])).ShouldAllBe(change => !change.Contains("prod-name"));
        using var resumed = await ChangeStreamTestClient.ConnectAsync(account, beforeChanges);
        (await resumed.ReadUntilAllChangesAsync([.. shown, .. hidden])).ShouldAllBe(change => !change.Contains("prod-name"));
    }

    [Fact]
    public async Task ChangeStream_ReconnectWithLastEventId_ReplaysMissedChanges()
    {
        var tenant = fixture.CreateTenant();
        string lastEventId;
        using (var before = await ChangeStreamTestClient.ConnectAsync(tenant.Viewer))
        {
            await before.ReadNextEventAsync();
            lastEventId = before.LastEventId;
        }

        await tenant.SaveHarmlessRunbookAsync();

        using var after = await ChangeStreamTestClient.ConnectAsync(tenant.Viewer, lastEventId);
        var (reset, changes) = (await after.ReadNextEventAsync())!.Value;
        reset.ShouldBeFalse();
        changes.ShouldContain("runbook rb-harmless");
    }

    [Theory]
    [InlineData("x")]
    [InlineData("-1")]
    [InlineData("9223372036854775807")]
    public async Task ChangeStream_InvalidLastEventId_Returns400(string id) =>
        (await fixture.CreateTenant().Viewer.GetAsync("/api/v1/events", ("Last-Event-ID", id))).ShouldHaveFieldError("last_event_id");

    [Fact]
    public async Task ChangeStream_AccountDisabled_Closes()
    {
        var tenant = fixture.CreateTenant();
        var account = await tenant.CreateAccountClientAsync("ci");
        using var watcher = await ChangeStreamTestClient.ConnectAsync(account);
        await watcher.ReadNextEventAsync();

        (await tenant.Admin.PostAsync($"{ServiceAccountTestExtensions.AccountsPath}/ci/disable", new { reason = "left" })).Status.ShouldBe(200);

        while (await watcher.ReadNextEventAsync() is not null)
        {
            // Drain the changes that were sent before the stream closed.
        }
    }

    [Fact]
    public async Task ChangeStream_AtPerSubjectLimit_NotifiesAllReadersAndRejectsMore()
    {
        var tenant = fixture.CreateTenant();
        var clients = new[] { tenant.Viewer, tenant.Operator };
        var watchers = await Task.WhenAll(
            Enumerable.Range(0, 2 * ChangeStreamEndpoints.MaxStreamsPerSubject).Select(n => ChangeStreamTestClient.ConnectAsync(clients[n % 2])));
        try
        {
            (await tenant.Viewer.GetAsync("/api/v1/events")).ShouldBeProblem(429, "rate_limited");

            await tenant.SaveHarmlessRunbookAsync();

            await Task.WhenAll(watchers.Select(w => w.ReadUntilChangeAsync("runbook rb-harmless")));
        }
        finally
        {
            foreach (var watcher in watchers) watcher.Dispose();
        }
    }

    private static Task InsertAuditEntryAsync(TestTenant tenant, string action, string target) => tenant.Host.ExecuteSqlAsync($"""
        INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome) VALUES ('{tenant.Name}', now(), 'olga', '{action}', '{target}', 'ok')
        """);
}
