using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using static Cavra.Actors.ApiHost.Tests.Teams.TwoTeams;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

/// <summary>Tests that cleanups under a standing approval get their credentials, for which the server checks the grant again.</summary>
[Collection(ApiCollection.Name)]
public sealed class StandingCleanupTests(ApiFixture fixture)
{
    private const string Change = """{hosts: pay-1, command: [systemctl, reload, "{{inputs.unit}}"], irreversible: true}""";
    private const string Cleanup = "{hosts: pay-1, command: [systemctl, start, app], always: true, irreversible: true}";
    private const string Separator = "\n  - ";

    [Theory]
    [InlineData("exit_code", false, "paused")]
    [InlineData("timeout", false, "paused")]
    [InlineData("exit_code", true, "paused")]
    [InlineData(null, true, "completed")]
    public async Task ChangeEnds_EveryCleanupGetsItsLease(string? failure, bool isRevoked, string state)
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture, string.Join(Separator, Change, Cleanup, Cleanup));
        var worker = scenario.Site.Worker;
        var grant = await scenario.GrantAsync();
        var run = await scenario.StartAsync();
        var change = await ReceiveAndLeaseAsync(worker);
        await worker.SendStepStartedAsync(change);
        if (isRevoked)
            await Expect(scenario.Site.RevokeAsync(grant));

        await FinishAsync(worker, change, failure);

        await scenario.Site.FinishAsync(await ReceiveAndLeaseAsync(worker));
        await scenario.Site.FinishAsync(await ReceiveAndLeaseAsync(worker));
        (await scenario.Site.Approver.WaitForStateAsync(run, state)).GetProperty("approvals").ToString().ShouldBe("[]");
    }

    [Fact]
    public async Task GrantRevokedWhileAChangeWaitsOnItsWorker_OnlyTheCleanupGetsALease()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture, string.Join(Separator, Change, Change, Cleanup));
        var worker = scenario.Site.Worker;
        var grant = await scenario.GrantAsync();
        await scenario.StartAsync();
        await scenario.Site.FinishAsync(await ReceiveAndLeaseAsync(worker));
        var second = await worker.ReceiveFrameAsync("session.command");

        await Expect(scenario.Site.RevokeAsync(grant));

        (await LeaseAsync(worker, second))["code"].ToString().ShouldBe("approval_expired");
        await FinishAsync(worker, second, "credential_error");
        (await ReceiveAndLeaseAsync(worker))["step_number"]!.GetValue<int>().ShouldBe(3);
    }

    [Fact]
    public async Task GrantRevokedBetweenChanges_RunAsks_AndItsCancellationRunsTheCleanup()
    {
        await using var scenario = await StandingScenario.CreateAsync(fixture, string.Join(Separator, Change, Change, Cleanup));
        var worker = scenario.Site.Worker;
        var grant = await scenario.GrantAsync();
        var run = await scenario.StartAsync();
        var first = await ReceiveAndLeaseAsync(worker);
        await Expect(scenario.Site.RevokeAsync(grant));
        await scenario.Site.FinishAsync(first);
        await scenario.Site.Approver.WaitForStateAsync(run, "waiting_for_approval");

        await Expect(scenario.Teams.Member.PostAsync($"/api/v1/executions/{run}/cancel", new { reason = "the grant has ended" }));

        (await ReceiveAndLeaseAsync(worker))["step_number"]!.GetValue<int>().ShouldBe(3);
    }

    private static Task FinishAsync(TestWorker worker, JsonObject command, string? failure)
    {
        var state = failure is null ? "succeeded" : "failed";
        var result = TestWorker.CreateResultFrame(command, state, failure is null ? 0 : 1);
        result["reason"] = failure;
        result["hosts"] = JsonSerializer.SerializeToNode(new[] { new { host = "pay-1", state, outcome = state, reason = failure } });
        return worker.SendFramesAsync(result);
    }

    private static async Task<JsonObject> ReceiveAndLeaseAsync(TestWorker worker)
    {
        var command = await worker.ReceiveFrameAsync("session.command");
        (await Expect(LeaseAsync(worker, command))).Text.ShouldContain("cred-ssh");
        return command;
    }

    private static Task<TestApiResponse> LeaseAsync(TestWorker worker, JsonObject command) =>
        worker.Http.PostAsync($"/api/v1/agent/{worker.Id}/credentials", new
        {
            session_id = command["session_id"],
            assignment_id = command["assignment_id"],
            step_number = command["step_number"],
            attempt = command["attempt"],
        });
}
