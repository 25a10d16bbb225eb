using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

[Collection(ApiCollection.Name)]
public sealed class InspectionTests(ApiFixture fixture)
{
    private const string Change = "sed -i s/a/b/ /srv/app.conf";

    [Fact]
    public async Task Pause_DuringTheInspection_InspectsAgainBeforeAsking()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        var (run, first) = await StartInspectionAsync(site);

        await TwoTeams.Expect(site.Teams.Member.PostAsync($"/api/v1/executions/{run}/pause", new { reason = "a test" }));
        await site.Worker.SendStepResultAsync(first);
        (await site.Approver.WaitForStateAsync(run, "paused")).GetProperty("approvals").GetArrayLength().ShouldBe(0);
        await TwoTeams.Expect(site.Teams.Member.PostAsync($"/api/v1/executions/{run}/directive", new { directive = "resume", reason = "a test" }));
        var second = await site.Worker.ReceiveFrameAsync("session.command");
        await site.Worker.SendStepResultAsync(second);

        second["attempt"]!.GetValue<int>().ShouldBe(UnnumberedPreview.FirstAttempt + 1);
        await site.Approver.WaitForStateAsync(run, "waiting_for_approval");
    }

    [Fact]
    public async Task Cancel_DuringTheInspection_LeavesNoUnknownOutcome()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        var (run, _) = await StartInspectionAsync(site);

        await TwoTeams.Expect(site.Teams.Member.PostAsync($"/api/v1/executions/{run}/cancel", new { reason = "a test" }));

        (await site.Approver.WaitForStateAsync(run, "cancelled")).GetProperty("steps")[0].GetProperty("outcome").ToString().ShouldBeEmpty();
    }

    [Theory]
    [InlineData("become_refused", "failed", 0)]
    [InlineData("unreachable", "waiting_for_approval", 1)]
    [InlineData("worker_lost", "paused", 0)]
    public async Task Inspection_Fails_OnlyARefusalEndsTheRun(string reason, string state, int requests)
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        var (run, inspection) = await StartInspectionAsync(site);
        var result = TestWorker.CreateResultFrame(inspection, "failed", 1);
        result["reason"] = reason;

        await site.Worker.SendFramesAsync(result);

        (await site.Approver.WaitForStateAsync(run, state)).GetProperty("approvals").GetArrayLength().ShouldBe(requests);
    }

    [Fact]
    public async Task ReadsNeedApproval_HostIsNotAsked_AndTheApprovalSaysSo()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant(), "preset: team\nsettings: {reads: approval_in_prod}\n");
        site.Worker.HoldsInspections = true;

        var run = await site.Approver.WaitForStateAsync(await site.StartAsync(Change), "waiting_for_approval");

        run.GetProperty("steps")[0].GetProperty("inspection").GetProperty("state").ToString().ShouldBe("skipped");
        (await site.Approver.GetAsync("/api/v1/approvals")).Text.ShouldContain("not checked");
    }

    [Theory]
    [InlineData("htop", "needs_terminal")]
    [InlineData("sudo dnf install nginx", "install -y")]
    public async Task CommandThatWouldWaitForAPerson_IsRefusedOrConfirmedByTheServer(string command, string expected)
    {
        var teams = await TwoTeams.CreateAsync(fixture.CreateTenant(), GrantScenario.Policy);

        (await teams.Member.PostAsync("/api/v1/commands/preview", new { command, hosts = (string[])["pay-1"] })).Text.ShouldContain(expected);
    }

    [Fact]
    public async Task RunbookChange_HasItsDefaults_UnlessOnlyCustomWorkersCanTakeIt()
    {
        var tenant = fixture.CreateTenant();
        var teams = await TwoTeams.CreateAsync(tenant, GrantScenario.Policy);
        await TwoTeams.Expect(TwoTeams.SaveRunbookAsync(teams.Lead, "rb-edit", $"{{hosts: pay-1, command: {Change}, irreversible: true}}"));
        await using var custom = await TestWorker.ConnectCustomAsync(tenant.Host, "c-" + tenant.Name, tenant.Name);

        var first = await StartAsync("JOB-1");
        await custom.AcceptNextAssignmentAsync();
        var waiting = await teams.Member.WaitForStateAsync(first["session_id"].GetInt64(), "waiting_for_approval");
        await using var standard = await TestWorker.ConnectAsync(tenant.Host, "w-" + tenant.Name, tenant.Name, hasSsh: true);
        var second = await StartAsync("JOB-2");

        waiting.GetProperty("steps")[0].TryGetProperty("inspection", out _).ShouldBeFalse();
        second["steps"][0].TryGetProperty("inspection", out _).ShouldBeTrue();

        Task<TestApiResponse> StartAsync(string ticket) =>
            TwoTeams.Expect(teams.Member.PostAsync("/api/v1/executions", new { runbook_id = "rb-edit", ticket_id = ticket }));
    }

    private static async Task<(long Run, JsonObject Inspection)> StartInspectionAsync(GrantScenario site)
    {
        site.Worker.HoldsInspections = true;
        var run = await site.StartAsync(Change);
        return (run, await site.Worker.ReceiveFrameAsync("session.command"));
    }
}
