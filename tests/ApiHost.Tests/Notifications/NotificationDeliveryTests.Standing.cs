using Cavra.Actors.ApiHost.Tests.Approvals;
using Cavra.Actors.ApiHost.Tests.Teams;
using Cavra.Actors.Application.Operations;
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
        await TwoTeams.Expect(scenario.Teams.PutHostAsync("pay-2", "payments"));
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
}
