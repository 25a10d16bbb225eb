using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;

namespace Cavra.Actors.SystemTests.Faults;

/// <summary>Tests a running server and worker whose database fails over to a lagging standby.</summary>
public sealed class DatabaseFailoverTests
{
    [Fact]
    public async Task I10_Failover_LostAnApprovedChange_PausesItAndLeavesOtherRunsAlone()
    {
        await using var database = await TargetPostgresServer.StartAsync();
        await using var installation = await RunningInstallation.StartAsync(environment: new Dictionary<string, string>
        {
            ["CAVRA_DATABASE"] = database.OwnerConnectionString,
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
        });
        using var client = new RetryingSessionClient(installation);
        var marks = FaultInstallationFixture.CreateMarkerDirectory(installation);
        await client.PutRunbookAsync("rb-failover", BuildRunbookYaml(marks));
        var lost = await StartAsync("lost");
        var untouched = await StartAsync("untouched");
        await database.CreateStandbyAsync();
        await ApproveAndFinishAsync(lost);

        await database.FailOverAsync();

        // No request activates the run, so the server must find it.
        await FaultInstallationFixture.Poller.UntilAsync(async () =>
            await database.ExecuteAsync($"SELECT state FROM execution_sessions WHERE session_id = {lost}") == "paused");
        (await client.GetSessionAsync(lost))["steps"]![0]!["outcome"]!.GetValue<string>().ShouldBe("unknown");
        await ApproveAndFinishAsync(untouched);
        await client.SendDirectiveAsync(lost, "retry");
        await FaultInstallationFixture.Poller.UntilAsync(async () =>
            (await client.GetSessionAsync(lost))["state"]!.GetValue<string>() == "waiting_for_approval");
        File.ReadAllLines(Path.Combine(marks, "log")).ShouldBe(["lost", "untouched"]);
        await ApproveAndFinishAsync(lost);

        async Task<long> StartAsync(string mark)
        {
            var run = await client.StartSessionAsync($"PG-{mark}", "rb-failover", "dev-flex", new() { ["mark"] = mark });
            await client.WaitForEventAsync(run, "approval.notified");
            return run;
        }

        async Task ApproveAndFinishAsync(long run)
        {
            await client.ApproveStepAsync(run, 1);
            (await client.WaitForEndAsync(run))[^1]["event"]!.GetValue<string>().ShouldBe("session.completed");
        }
    }

    private static string BuildRunbookYaml(string marks) => $$$"""
        runbook_id: rb-failover
        title: A change that leaves a mark
        owner: sre
        environments: [dev]
        inputs:
          - {name: mark, type: string, required: true, pattern: "^[a-z]+$"}
        steps:
          - name: mark
            command: ["/bin/sh", "-c", "echo $1 >> $0", "{{{marks}}}/log", "{{inputs.mark}}"]
            writable: ["{{{marks}}}"]
            critical: true
            rollback: {command: ["/bin/true"]}
        """;
}
