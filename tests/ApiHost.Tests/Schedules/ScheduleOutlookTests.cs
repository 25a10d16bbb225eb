using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Schedules;

/// <summary>Tests what saving a schedule says about its runs, on a server without notification channels.</summary>
[Collection(ApiCollection.Name)]
public sealed class ScheduleOutlookTests(ApiFixture fixture)
{
    [Theory]
    [InlineData("dev-flex", "dev", 0)]
    [InlineData("prod-standard", "prod", 1)]
    public async Task Schedule_SavedShownOrPreviewed_SaysWhetherRunsWaitAndThatNobodyIsNotified(string profile, string environment, int approvals)
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-disk", "  - {name: Disk, command: [df, -h]}\n");
        var body = new { runbook_id = "rb-disk", environment_profile = profile, cron = "0 3 1 1 *" };

        TestApiResponse[] responses =
        [
            await tenant.Operator.PostAsync("/api/v1/schedules/preview", body),
            await tenant.Operator.PutAsync("/api/v1/schedules/nightly", body),
            await tenant.Viewer.GetAsync("/api/v1/schedules/nightly"),
        ];

        foreach (var outlook in responses.Select(response => response["outlook"]))
        {
            (outlook.GetProperty("environment").GetString(), outlook.GetProperty("approvals").GetArrayLength()).ShouldBe((environment, approvals));
            outlook.GetProperty("failure_channels").GetArrayLength().ShouldBe(0);
            outlook.GetProperty("next_command").GetString().ShouldBe("cavra notification channel add alerts");
        }
    }
}
