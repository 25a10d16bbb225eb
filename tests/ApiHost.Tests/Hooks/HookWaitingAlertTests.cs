using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Hooks;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Hooks;

/// <summary>
/// Tests that alerts held back by a hook's limits start later in order, or are dropped with a recorded reason. See "Rate limits" in
/// docs/guides/webhooks.md.
/// </summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class HookWaitingAlertTests(ApiFixture fixture)
{
    [Fact]
    public async Task WaitingAlerts_LimitResets_StartInArrivalOrder()
    {
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveHarmlessRunbookAsync(), startsPerMinute: 2);
        var response = await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1", "a2", "a3", "a4", "a5"));
        response["alerts"].EnumerateArray().Count(a => a.GetProperty("waits_until").ValueKind == JsonValueKind.String).ShouldBe(3, response.Text);
        (await ListWaitingFingerprintsAsync(tenant)).ShouldBe(["a3", "a4", "a5"]);
        (await tenant.Viewer.GetAsync("/api/v1/hooks/alertmanager"))["waiting"].GetInt32().ShouldBe(3);

        GetSingleOutcome(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "b1"))).ShouldBe("held_back", "others wait before it");
        await ProcessPendingHookWorkAsync(hook);
        (await ListWaitingFingerprintsAsync(tenant)).Count.ShouldBe(4, "two have started within this minute");
        await ResetRateLimitWindowAsync(hook);
        await ProcessPendingHookWorkAsync(hook);

        (await ListWaitingFingerprintsAsync(tenant)).ShouldBe(["a5", "b1"]);
        (await ListSessionTicketsAsync(tenant)).ShouldBe(["INC-a1", "INC-a2", "INC-a3", "INC-a4"]);
        FormatOutcomes((await hook.ListDeliveriesAsync())[1]).ShouldBe("a1=started a2=started a3=started a4=started a5=held_back");
        await ResetRateLimitWindowAsync(hook);
        await ProcessPendingHookWorkAsync(hook);
        (await ListWaitingFingerprintsAsync(tenant)).ShouldBeEmpty();
        (await ListSessionTicketsAsync(tenant)).Count.ShouldBe(6);
    }

    [Fact]
    public async Task WaitingAlert_Resolved_StartsNoSession()
    {
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveHarmlessRunbookAsync(), startsPerMinute: 1);
        await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1", "a2"));

        GetSingleOutcome(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("resolved", "a2"))).ShouldBe("resolved");
        await ResetRateLimitWindowAsync(hook);
        await ProcessPendingHookWorkAsync(hook);

        (await ListSessionTicketsAsync(tenant)).ShouldBe(["INC-a1"]);
        FormatOutcomes((await hook.ListDeliveriesAsync())[1]).ShouldBe("a1=started a2=resolved");
        GetSingleOutcome(await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a2"))).ShouldBe("resolved", "its end is known");
    }

    [Fact]
    public async Task WaitingAlert_ExpiredOrRuleChanged_IsDroppedWithReason()
    {
        var tenant = fixture.CreateTenant();
        var runbook = await tenant.SaveHarmlessRunbookAsync();
        var hook = await HookTestSender.CreateHookAsync(tenant, runbook, startsPerMinute: 1);
        await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1", "a2", "a3"));
        await fixture.Host.ExecuteSqlAsync($"""
            UPDATE hook_waiting SET received_at = received_at - interval '25 hours' WHERE {BuildHookIdSqlFilter(hook)} AND fingerprint = 'a2'
            """);
        var rules = new[] { new { name = "all", ticket = "OTHER-{{/fingerprint}}", runbook, environment_profile = "dev-flex" } };
        (await tenant.Admin.PutAsync("/api/v1/hooks/alertmanager", new { kind = "alertmanager", rules })).Status.ShouldBe(200);

        await ProcessPendingHookWorkAsync(hook);

        var alerts = (await hook.ListDeliveriesAsync()).Single().GetProperty("alerts").EnumerateArray().Select(a => a.GetProperty("code").GetString());
        alerts.ShouldBe([null, "waited_too_long", "rule_changed"]);
        (await ListWaitingFingerprintsAsync(tenant)).ShouldBeEmpty();
        (await ListSessionTicketsAsync(tenant)).ShouldBe(["INC-a1"]);
        (await fixture.Host.CreateClient(null).GetAsync("/metrics")).Text.ShouldContain("hook_waits_total{hook=\"alertmanager\",outcome=\"waited_too_long\"}");
    }

    [Fact]
    public async Task DropWaitingAlerts_ByAdmin_RemovesAll()
    {
        var tenant = fixture.CreateTenant();
        var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveHarmlessRunbookAsync(), startsPerMinute: 1);
        await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1", "a2", "a3"));

        (await tenant.Operator.SendAsync(HttpMethod.Delete, "/api/v1/hooks/alertmanager/waiting", null)).Status.ShouldBe(403);
        (await tenant.Admin.SendAsync(HttpMethod.Delete, "/api/v1/hooks/alertmanager/waiting", null))["count"].GetInt32().ShouldBe(2);

        (await ListWaitingFingerprintsAsync(tenant)).ShouldBeEmpty();
        (await tenant.Auditor.GetAsync("/api/v1/audit?limit=50")).Text.ShouldContain("hook.drop");
    }

    [Fact]
    public async Task WaitingAlerts_ServerRestarts_StillStart()
    {
        await using var database = await TestDatabase.CreateAsync();
        await using (var host = await TestApiServer.StartAsync([], _ => database.OwnerConnectionString))
        {
            var tenant = new TestTenant(host, "demo");
            var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveHarmlessRunbookAsync(), startsPerMinute: 1);
            await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1", "a2"));
            (await ListWaitingFingerprintsAsync(tenant)).Count.ShouldBe(1);
        }

        await database.ExecuteAsync("UPDATE hook_runs SET started_at = started_at - interval '2 minutes'");

        await using var later = await TestApiServer.StartAsync([], _ => database.OwnerConnectionString);
        var viewer = later.CreateClient(later.Api.DevFile.Tokens["approver"]);
        var poller = new Poller(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(50));
        await poller.UntilAsync(async () => (await viewer.GetAsync("/api/v1/executions"))["items"].GetArrayLength() >= 2);

        // The alert leaves the waiting list only after its session exists.
        await poller.UntilAsync(async () => (await viewer.GetAsync("/api/v1/hooks/alertmanager"))["waiting"].GetInt32() == 0);
        (await viewer.GetAsync("/api/v1/executions"))["items"].GetArrayLength().ShouldBe(2);
    }

    [Theory]
    [InlineData("cancel", "cancelled")]
    [InlineData("note", "queued")]
    public async Task SilencedAlert_QueuedSession_IsCanceledOnlyIfConfigured(string onResolved, string state)
    {
        var tenant = fixture.CreateTenant();
        await tenant.Approver.GetAsync("/api/v1/executions");
        var hook = await HookTestSender.CreateHookAsync(tenant, await tenant.SaveGatedRunbookAsync(), onResolved: onResolved);
        var response = await hook.DeliverWithBearerTokenAsync(HookTestSender.BuildAlertmanagerPayload("firing", "a1"));
        var session = response["alerts"][0].GetProperty("session_id").GetInt64();
        await fixture.Host.ExecuteSqlAsync($"UPDATE hook_runs SET heard_at = heard_at - interval '23 hours' WHERE {BuildHookIdSqlFilter(hook)}");
        await ProcessPendingHookWorkAsync(hook);
        (await tenant.Viewer.GetAsync($"/api/v1/executions/{session}"))["state"].GetString().ShouldBe("queued", "it may be repeated yet");

        await fixture.Host.ExecuteSqlAsync($"UPDATE hook_runs SET heard_at = heard_at - interval '2 hours' WHERE {BuildHookIdSqlFilter(hook)}");
        await ProcessPendingHookWorkAsync(hook);

        (await tenant.Viewer.GetAsync($"/api/v1/executions/{session}"))["state"].GetString().ShouldBe(state);
    }

    /// <summary>Backdates the hook's session starts so that its per-minute limit resets.</summary>
    private Task ResetRateLimitWindowAsync(HookTestSender hook) =>
        fixture.Host.ExecuteSqlAsync($"UPDATE hook_runs SET started_at = started_at - interval '2 minutes' WHERE {BuildHookIdSqlFilter(hook)}");

    private static string BuildHookIdSqlFilter(HookTestSender hook) => $"hook_id = '{hook.Path["/hooks/".Length..]}'";

    private Task<bool> ProcessPendingHookWorkAsync(HookTestSender hook) =>
        fixture.Host.Api.Services.GetRequiredService<IGrainFactory>().GetGrain<IHookReceiver>(hook.Path["/hooks/".Length..]).ProcessPendingWorkAsync();

    private static async Task<List<string?>> ListWaitingFingerprintsAsync(TestTenant tenant)
    {
        var page = await tenant.Viewer.GetAsync("/api/v1/hooks/alertmanager/waiting");
        return [.. page["items"].EnumerateArray().Select(a => a.GetProperty("fingerprint").GetString())];
    }

    private static async Task<List<string?>> ListSessionTicketsAsync(TestTenant tenant) =>
    [
        .. (await tenant.Viewer.GetAsync("/api/v1/executions"))["items"].EnumerateArray().OrderBy(r => r.GetProperty("session_id").GetInt64())
            .Select(r => r.GetProperty("ticket_id").GetString()),
    ];

    private static string? GetSingleOutcome(TestApiResponse response)
    {
        response.Status.ShouldBe(202, response.Text);
        return response["alerts"].EnumerateArray().Single().GetProperty("outcome").GetString();
    }

    private static string FormatOutcomes(JsonElement delivery) =>
        string.Join(' ', delivery.GetProperty("alerts").EnumerateArray().Select(a => $"{a.GetProperty("fingerprint")}={a.GetProperty("outcome")}"));
}
