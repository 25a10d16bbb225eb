using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

[Collection(ApiCollection.Name)]
public sealed class TimeLimitTests(ApiFixture fixture)
{
    [Theory]
    [InlineData("touch /srv/flag", "rm /srv/flag", "attended", null, "1h")]
    [InlineData("touch /srv/flag", "rm /srv/flag", "attended", "5m", "5m")]
    [InlineData("touch /srv/flag", "rm /srv/flag", "other", null, "5m")]
    [InlineData("sudo cat /srv/flag", null, "attended", null, "5m")]
    public async Task Approval_ShowsItsLimit_WhichIsAnHourOnlyForAnAttendedChange(
        string command, string? rollback, string preference, string? timeout, string expected)
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant(), TwoTeams.Entries + "settings: {read_grants: never}\n");
        var request = new { command, rollback, timeout, hosts = (string[])["pay-1"], ticket_id = "JOB-1" };

        var started = await TwoTeams.Expect(site.Teams.Member.PostAsync("/api/v1/commands", request, ("Prefer", preference)));

        await site.Worker.AcceptNextAssignmentAsync();
        await site.Approver.WaitForStateAsync(started["session_id"].GetInt64(), "waiting_for_approval");
        var run = await site.Approver.GetAsync($"/api/v1/executions/{started["session_id"]}");
        run["approvals"][0].GetProperty("time_limit").GetString().ShouldBe(expected);
    }
}
