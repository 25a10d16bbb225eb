using Cavra.Actors.ApiHost.Tests.Approvals;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.People;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Subjects;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cavra.Actors.ApiHost.Tests.Notifications;

public sealed partial class NotificationDeliveryTests
{
    [Fact]
    public async Task StandingApproval_ExpiresSoonOrEnds_ItsOwnerIsToldOnce()
    {
        var tenant = CreateTenant();
        await using var scenario = await StandingScenario.CreateAsync(tenant);
        await AddChannelAsync(tenant, "expiry", new() { ["events"] = List("grant.expiring") });
        await AddChannelAsync(tenant, "stops", new() { ["events"] = List("grant.stopped") });
        var grant = await scenario.GrantAsync();
        var review = tenant.Host.Api.Services.GetServices<IHostedService>().OfType<PeriodicService>()
            .Single(service => service.GetType().Name == "GrantReviewService");
        (await CountRemindersAfterReviewAsync()).ShouldBe("0");

        await tenant.Host.ExecuteSqlAsync($$"""
            UPDATE grants SET item = (item::jsonb || '{"granted_at":"2020-01-01T00:00:00.000Z"}')::json WHERE grant_id = '{{grant}}'
            """);
        (await CountRemindersAfterReviewAsync(), await CountRemindersAfterReviewAsync()).ShouldBe(("1", "1"));
        await scenario.SaveAsync(UnattendedFleet.Backup);
        await review.RunOnceAsync(TestContext.Current.CancellationToken);

        foreach (var channel in List("expiry", "stops"))
        {
            await WaitForNotificationAsync(tenant, "delivered", channel);
            GetReceived(tenant, channel).ShouldHaveSingleItem().Body.ShouldMention($"{grant} ... paula");
        }

        async Task<string> CountRemindersAfterReviewAsync()
        {
            await review.RunOnceAsync(TestContext.Current.CancellationToken);
            return await tenant.Host.QueryScalarAsync($"SELECT count(*)::text FROM audit_log WHERE action = 'grant.remind' AND object = '{grant}'");
        }
    }

    [Fact]
    public async Task Repair_WaitsForARunningJob_IsAnnounced()
    {
        var tenant = CreateTenant();
        await using var fleet = await UnattendedFleet.CreateAsync(tenant);
        await AddChannelAsync(tenant, "waits", new() { ["events"] = List("session.queued") });
        await fleet.GrantAsync("backup");
        await fleet.GrantAsync("heal");
        var job = await fleet.FireAsync("backup");
        await fleet.Scenario.Site.Worker.ReceiveFrameAsync("session.command");

        await fleet.Approver.WaitForStateAsync(await fleet.FireAsync("heal", "pay-1"), "executing");
        await MakeNotificationsDueAsync(tenant);

        await WaitForNotificationAsync(tenant, "delivered", "waits");
        GetReceived(tenant, "waits").ShouldHaveSingleItem().Body.ShouldMention($"lock_wait ... pay-1 ... {job}");
    }

    /// <summary>Each day has a backup and a repair. The days follow each other at once.</summary>
    [Fact]
    public async Task MonthOfJobs_NoRepairWaits_AndEverySkippedJobIsReported()
    {
        var tenant = CreateTenant();
        await using var fleet = await UnattendedFleet.CreateAsync(tenant);
        await fleet.GrantAsync("backup");
        await fleet.GrantAsync("heal");
        await AddChannelAsync(tenant, "month", []);
        await RunDaysAsync(4, "pay-1 pay-2");
        await RunDaysAsync(3, "pay-1 pay-2", unreachable: "pay-1");
        await RunDaysAsync(1, "pay-1 pay-2", failing: "pay-2");
        await LeaveOutAsync("pay-1", "pay-2");
        await TwoTeams.Expect(fleet.Teams.PutHostAsync("pay-3", "payments"));
        await LeaveOutAsync("pay-1 pay-2", "pay-3");

        await tenant.AcceptPolicyAsync(StandingScenario.Policy + "requirements: [{id: freeze, when: environment == 'prod', deny: Frozen}]");
        (await fleet.DeliverAsync("backup")).GetProperty("code").ToString().ShouldBe("policy_denied");
        await tenant.AcceptPolicyAsync(StandingScenario.Policy);
        await RunDaysAsync(12, "pay-1 pay-2 pay-3");

        await DisableAsync(tenant, "anna");
        var afterDeparture = await fleet.Teams.Lead.WaitForStateAsync(await fleet.FireAsync("backup"), "waiting_for_approval", "executing");
        afterDeparture.GetProperty("approvals").ToString().ShouldMention("anna ... disabled");

        string[] expected = ["approval.requested 3", "grant.stopped 3", "hook.refused 1", "session.failed 4"];
        await TwoTeams.Wait.UntilAsync(() => Task.FromResult(GetReceived(tenant, "month").Count(n => n.Json.TryGetProperty("runbook_id", out _)) >= 11));
        GetReceived(tenant, "month").Where(n => n.Json.TryGetProperty("runbook_id", out _)).CountBy(n => n.Json.GetProperty("event").ToString())
            .Select(count => $"{count.Key} {count.Value}").ShouldBe(expected, ignoreOrder: true);

        async Task RunDaysAsync(int days, string hosts, string? failing = null, string? unreachable = null)
        {
            for (var day = 0; day < days; day++)
            {
                await fleet.FireAsync("backup");
                (await fleet.AnswerAsync(failing, unreachable)).ShouldBe((hosts, (failing ?? unreachable) is null ? "completed" : "failed"));
                await fleet.FireAsync("heal", "pay-2");
                (await fleet.AnswerAsync()).ShouldBe(("pay-2", "completed"));
            }
        }

        async Task LeaveOutAsync(string covered, string uncovered)
        {
            var asking = await fleet.FireDividedAsync();
            (await fleet.AnswerAsync()).Hosts.ShouldBe(covered);
            await RunDaysAsync(3, covered);
            await TwoTeams.Expect(fleet.ExtendAsync(asking));
            (await fleet.AnswerAsync()).Hosts.ShouldBe(uncovered);
        }
    }

    private static async Task DisableAsync(TestTenant tenant, string name)
    {
        await tenant.Host.ExecuteSqlAsync($"""
            INSERT INTO user_accounts (id, tenant_id, user_name, security_stamp, roles, groups, created_at, disabled_at)
            VALUES ('{name}', '{tenant.Name}', '{name}', '', ARRAY['admin'], ARRAY['payments'], now(), now())
            """);
        var services = tenant.Host.Api.Services;
        await services.GetRequiredService<IRegistryDirectory<BuiltInUser>>().RefreshAsync(CancellationToken.None);
        await services.GetRequiredService<AccessRevoker>().RevokeAsync(new(Actor.ForSystem(new(tenant.Name)), null), CancellationToken.None);
    }
}
