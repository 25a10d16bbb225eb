using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Sessions;

/// <summary>Tests how runs end when a check fails on a real worker.</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed class FailedCheckSystemTests(DefaultInstallationFixture fixture)
{
    [Fact]
    public async Task ScheduledCheck_FailsInProd_EndsAsFailed()
    {
        var profiles = (await fixture.Client.GetWorkerAsync("local-1"))["sandbox"]!.AsArray();
        Assert.SkipUnless(profiles.Any(profile => (string?)profile == "prod-standard"), "prod needs a writable cgroup hierarchy");
        await fixture.Client.PutRunbookAsync("rb-nightly", """
            runbook_id: rb-nightly
            title: Nightly check
            environments: [prod]
            steps: [{name: The file exists, command: [ls, /no/such/file]}]
            """);
        await RunAsync("schedule", "add", "nightly-check", "--runbook", "rb-nightly", "--profile", "prod-standard", "--cron", "0 3 1 1 *");
        var run = JsonNode.Parse(await RunAsync("schedule", "run", "nightly-check", "-o", "json"))!["session_id"]!.GetValue<long>();

        await fixture.Client.WaitForEventAsync(run, "approval.requested");
        await fixture.Client.ApproveStepAsync(run, 1);

        var end = (await fixture.Client.WaitForEndAsync(run))[^1];
        (end["event"]!.ToString(), end["payload"]!["reason"]!.ToString()).ShouldBe(("session.failed", "step_failed"));
        (await fixture.Client.GetSessionAsync(run))["steps"]![0]!["exit_code"]!.GetValue<int>().ShouldBe(2);
    }

    [Fact]
    public async Task Rollback_AfterFailedGrep_ReportsNoRemainingChanges()
    {
        await fixture.Client.PutRunbookAsync("rb-pool", """
            runbook_id: rb-pool
            title: Resize the pool
            environments: [dev]
            inputs: [{name: size, type: integer, default: 500}]
            steps: [{name: Change, command: [touch, app.conf], confidence_score: 0.99, rollback: {command: [rm, app.conf]}}]
            postchecks: [{name: Check, command: 'grep "pool_size = {{inputs.size}}" app.conf', shell: true, on_failure: rollback}]
            """);

        var run = await fixture.Client.StartSessionAsync("POOL-1", "rb-pool", "dev-flex");

        (await fixture.Client.WaitForEndAsync(run))[^1]["payload"]!["detail"]!.ToString().ShouldBe("rolled back step 1");
        (await RunAsync("run", "preview", "rb-pool", "--ticket", "POOL-2")).ShouldContain("grep \"pool_size = 500\" app.conf");
    }

    private Task<string> RunAsync(params string[] arguments) =>
        SystemTestCliRunner.RunSuccessfulCommandAsync(fixture.Processes, fixture.MarkerDirectory, arguments);
}
