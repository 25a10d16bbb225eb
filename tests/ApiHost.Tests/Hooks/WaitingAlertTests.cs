using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Hooks;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Hooks;

/// <summary>
/// Tests that alerts held back by a hook's limits start later in order, or are dropped with a recorded reason. See "Rate limits" in
/// docs/reference/webhooks.md.
/// </summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class WaitingAlertTests(ApiFixture fixture)
{
    [Fact]
    public async Task HeldBackAlerts_StartInTheirOrder_WhenTheLimitsAllowIt()
    {
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, await tenant.HarmlessRunbook(), starts: 2);
        var answer = await hook.Deliver(HookSource.Alerts("firing", "a1", "a2", "a3", "a4", "a5"));
        answer["alerts"].EnumerateArray().Count(a => a.GetProperty("waits_until").ValueKind == JsonValueKind.String).ShouldBe(3, answer.Text);
        (await Waiting(tenant)).ShouldBe(["a3", "a4", "a5"]);
        (await tenant.Viewer.Get("/api/v1/hooks/alertmanager"))["waiting"].GetInt32().ShouldBe(3);

        Outcome(await hook.Deliver(HookSource.Alerts("firing", "b1"))).ShouldBe("held_back", "others wait before it");
        await Wake(hook);
        (await Waiting(tenant)).Count.ShouldBe(4, "two have started within this minute");
        await Pass(hook);
        await Wake(hook);

        (await Waiting(tenant)).ShouldBe(["a5", "b1"]);
        (await Tickets(tenant)).ShouldBe(["INC-a1", "INC-a2", "INC-a3", "INC-a4"]);
        Outcomes((await hook.Deliveries())[1]).ShouldBe("a1=started a2=started a3=started a4=started a5=held_back");
        await Pass(hook);
        await Wake(hook);
        (await Waiting(tenant)).ShouldBeEmpty();
        (await Tickets(tenant)).Count.ShouldBe(6);
    }

    [Fact]
    public async Task WaitingAlertThatEnds_StartsNothing()
    {
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, await tenant.HarmlessRunbook(), starts: 1);
        await hook.Deliver(HookSource.Alerts("firing", "a1", "a2"));

        Outcome(await hook.Deliver(HookSource.Alerts("resolved", "a2"))).ShouldBe("resolved");
        await Pass(hook);
        await Wake(hook);

        (await Tickets(tenant)).ShouldBe(["INC-a1"]);
        Outcomes((await hook.Deliveries())[1]).ShouldBe("a1=started a2=resolved");
        Outcome(await hook.Deliver(HookSource.Alerts("firing", "a2"))).ShouldBe("resolved", "its end is known");
    }

    [Fact]
    public async Task AlertWhoseTurnIsTooLate_OrWhoseRuleChanged_IsGivenUpWithARecord()
    {
        var tenant = fixture.NewTenant();
        var runbook = await tenant.HarmlessRunbook();
        var hook = await HookSource.Add(tenant, runbook, starts: 1);
        await hook.Deliver(HookSource.Alerts("firing", "a1", "a2", "a3"));
        await fixture.Host.Execute($"""
            UPDATE hook_waiting SET received_at = received_at - interval '25 hours' WHERE {Own(hook)} AND fingerprint = 'a2'
            """);
        var rules = new[] { new { name = "all", ticket = "OTHER-{{/fingerprint}}", runbook, environment_profile = "dev-flex" } };
        (await tenant.Admin.Put("/api/v1/hooks/alertmanager", new { kind = "alertmanager", rules })).Status.ShouldBe(200);

        await Wake(hook);

        var alerts = (await hook.Deliveries()).Single().GetProperty("alerts").EnumerateArray().Select(a => a.GetProperty("code").GetString());
        alerts.ShouldBe([null, "waited_too_long", "rule_changed"]);
        (await Waiting(tenant)).ShouldBeEmpty();
        (await Tickets(tenant)).ShouldBe(["INC-a1"]);
        (await fixture.Host.Client(null).Get("/metrics")).Text.ShouldContain("hook_waits_total{hook=\"alertmanager\",outcome=\"waited_too_long\"}");
    }

    [Fact]
    public async Task Drop_GivesAllOfThemUp()
    {
        var tenant = fixture.NewTenant();
        var hook = await HookSource.Add(tenant, await tenant.HarmlessRunbook(), starts: 1);
        await hook.Deliver(HookSource.Alerts("firing", "a1", "a2", "a3"));

        (await tenant.Operator.Send(HttpMethod.Delete, "/api/v1/hooks/alertmanager/waiting", null)).Status.ShouldBe(403);
        (await tenant.Admin.Send(HttpMethod.Delete, "/api/v1/hooks/alertmanager/waiting", null))["count"].GetInt32().ShouldBe(2);

        (await Waiting(tenant)).ShouldBeEmpty();
        (await tenant.Auditor.Get("/api/v1/audit?limit=50")).Text.ShouldContain("hook.drop");
    }

    [Fact]
    public async Task HostThatRestarts_LosesNoneOfThem()
    {
        await using var database = await TestDatabase.CreateAsync();
        await using (var host = await TestHost.Start([], _ => database.OwnerConnectionString))
        {
            var tenant = new Tenant(host, "demo");
            var hook = await HookSource.Add(tenant, await tenant.HarmlessRunbook(), starts: 1);
            await hook.Deliver(HookSource.Alerts("firing", "a1", "a2"));
            (await Waiting(tenant)).Count.ShouldBe(1);
        }

        await database.ExecuteAsync("UPDATE hook_runs SET started_at = started_at - interval '2 minutes'");

        await using var later = await TestHost.Start([], _ => database.OwnerConnectionString);
        var viewer = later.Client(later.Api.DevFile.Tokens["approver"]);
        var poller = new Poller(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(50));
        await poller.UntilAsync(async () => (await viewer.Get("/api/v1/executions"))["items"].GetArrayLength() >= 2);

        // The alert leaves the waiting list only after its session exists.
        await poller.UntilAsync(async () => (await viewer.Get("/api/v1/hooks/alertmanager"))["waiting"].GetInt32() == 0);
        (await viewer.Get("/api/v1/executions"))["items"].GetArrayLength().ShouldBe(2);
    }

    [Theory]
    [InlineData("cancel", "cancelled")]
    [InlineData("note", "queued")]
    public async Task RunOfASilencedAlert_EndsWhileItWaits_IfTheRuleCancels(string onResolved, string state)
    {
        var tenant = fixture.NewTenant();
        await tenant.Approver.Get("/api/v1/executions");
        var hook = await HookSource.Add(tenant, await tenant.GatedRunbook(), onResolved: onResolved);
        var answer = await hook.Deliver(HookSource.Alerts("firing", "a1"));
        var session = answer["alerts"][0].GetProperty("session_id").GetInt64();
        await fixture.Host.Execute($"UPDATE hook_runs SET heard_at = heard_at - interval '23 hours' WHERE {Own(hook)}");
        await Wake(hook);
        (await tenant.Viewer.Get($"/api/v1/executions/{session}"))["state"].GetString().ShouldBe("queued", "it may be repeated yet");

        await fixture.Host.Execute($"UPDATE hook_runs SET heard_at = heard_at - interval '2 hours' WHERE {Own(hook)}");
        await Wake(hook);

        (await tenant.Viewer.Get($"/api/v1/executions/{session}"))["state"].GetString().ShouldBe(state);
    }

    /// <summary>Backdates the hook's session starts so that its per-minute limit resets.</summary>
    private Task Pass(HookSource hook) =>
        fixture.Host.Execute($"UPDATE hook_runs SET started_at = started_at - interval '2 minutes' WHERE {Own(hook)}");

    private static string Own(HookSource hook) => $"hook_id = '{hook.Path["/hooks/".Length..]}'";

    private Task<bool> Wake(HookSource hook) =>
        fixture.Host.Api.Services.GetRequiredService<IGrainFactory>().GetGrain<IHookReceiver>(hook.Path["/hooks/".Length..]).ProcessPendingWorkAsync();

    private static async Task<List<string?>> Waiting(Tenant tenant)
    {
        var page = await tenant.Viewer.Get("/api/v1/hooks/alertmanager/waiting");
        return [.. page["items"].EnumerateArray().Select(a => a.GetProperty("fingerprint").GetString())];
    }

    private static async Task<List<string?>> Tickets(Tenant tenant) =>
    [
        .. (await tenant.Viewer.Get("/api/v1/executions"))["items"].EnumerateArray().OrderBy(r => r.GetProperty("session_id").GetInt64())
            .Select(r => r.GetProperty("ticket_id").GetString()),
    ];

    private static string? Outcome(ApiAnswer answer)
    {
        answer.Status.ShouldBe(202, answer.Text);
        return answer["alerts"].EnumerateArray().Single().GetProperty("outcome").GetString();
    }

    private static string Outcomes(JsonElement delivery) =>
        string.Join(' ', delivery.GetProperty("alerts").EnumerateArray().Select(a => $"{a.GetProperty("fingerprint")}={a.GetProperty("outcome")}"));
}
