using System.Text.Json.Nodes;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.SystemTests.History;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Workers;

/// <summary>Changes the inventory and the policy while a prod change to a real host waits for approval.</summary>
public sealed class WaitingRunTests
{
    [SshHostsFact]
    public async Task I9_ProdRun_HostMovedThenFrozenThenTwoApproversRequired_ChangesHostOnlyWhenAllowed()
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("waiting"));
        var settings = new Dictionary<string, string> { ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath };
        await using var installation = await RunningInstallation.StartAsync(
            Directory.CreateTempSubdirectory("cavra-").FullName, workerCount: 1, startedWorkerCount: 1, settings);
        using var client = new RetryingSessionClient(installation);
        var machine = hosts["waiting"];
        var marker = machine.Root + "/tmp/changed";
        await PutKeyAsync(installation, hosts.KeyFile);
        await PutHostAsync("prod");
        await client.PutRunbookAsync("rb-change", """
            runbook_id: rb-change
            title: Change
            steps: [{name: Change, hosts: web-1, command: [touch, /tmp/changed], rollback: {command: [rm, /tmp/changed]}}]
            """);
        var run = await client.StartSessionAsync("WAIT-1", "rb-change", "prod-standard");

        await WaitForRequestAsync(1);
        await PutHostAsync("staging");
        await client.ApproveStepAsync(run, 1);
        (await WaitForPauseAsync(1)).ShouldContain("host web-1 moved from prod to staging");

        await PutHostAsync("prod");
        await client.SendDirectiveAsync(run, "retry");
        await WaitForRequestAsync(2);
        await AcceptRequirementAsync(installation, "deny: Change freeze");
        await client.ApproveStepAsync(run, 1);
        (await WaitForPauseAsync(2)).ShouldContain("Change freeze");

        await AcceptRequirementAsync(installation, "approval: 1 of approver");
        await client.SendDirectiveAsync(run, "retry");
        await WaitForRequestAsync(3);
        await AcceptRequirementAsync(installation, "approval: 2 of approver");
        await client.ApproveStepAsync(run, 1);
        (await WaitForRequestAsync(4))["quorum"]!.ToString().ShouldBe("2 of approver");
        await client.ApproveStepAsync(run, 1);
        File.Exists(marker).ShouldBeFalse();
        await client.ApproveStepAsync(run, 1, voter: "approver2");

        (await client.WaitForEndAsync(run))[^1]["event"]!.ToString().ShouldBe("session.completed");
        File.Exists(marker).ShouldBeTrue();
        await StoredHistoryChecker.AssertHistoryValidAsync(installation.Dev.Database);

        Task PutHostAsync(string environment) => SystemTestCliRunner.RunSuccessfulCommandAsync(
            installation, installation.Data.Root, "host", "add", "web-1", "--replace", "--as", "admin", "--address", machine.Address,
            "--user", machine.User, "--env", environment, "--key", "cred-ssh", "--host-key", machine.HostKey);

        Task<JsonNode> WaitForRequestAsync(int count) => WaitForEventAsync(client, run, "approval.requested", count);

        async Task<string> WaitForPauseAsync(int count) => (await WaitForEventAsync(client, run, "session.paused", count))["detail"]!.ToString();
    }

    /// <summary>Returns the payload of the run's event of this type that has the given ordinal number.</summary>
    private static async Task<JsonNode> WaitForEventAsync(RetryingSessionClient client, long run, string type, int count)
    {
        var seen = 0;
        var events = await client.ReadEventsUntilAsync(run, e => (string?)e["event"] == type && ++seen == count);
        events[^1]["event"]!.ToString().ShouldBe(type, events[^1].ToJsonString());
        return events[^1]["payload"]!;
    }

    private static async Task PutKeyAsync(RunningInstallation installation, string keyFile)
    {
        using var admin = installation.CreateClient("admin");
        foreach (var scope in new[] { "prod", "staging" })
        {
            using var key = new ByteArrayContent(await File.ReadAllBytesAsync(keyFile));
            key.Headers.ContentType = new("application/octet-stream");
            using var response = await admin.PutAsync(new Uri($"/api/v1/credentials/cred-ssh?scope={scope}", UriKind.Relative), key);
            response.EnsureSuccessStatusCode();
        }
    }

    private static async Task AcceptRequirementAsync(RunningInstallation installation, string effect)
    {
        var file = Path.Combine(installation.Data.Root, "proposed.yaml");
        await File.WriteAllTextAsync(file, $"{PolicyData.Default.Text}\nrequirements: [{{id: new, when: environment == 'prod', {effect}}}]\n");
        var proposal = await SystemTestCliRunner.RunSuccessfulCommandAsync(
            installation, installation.Data.Root, "policy", "propose", file, "--reason", "test", "--as", "admin", "-o", "json");
        await SystemTestCliRunner.RunSuccessfulCommandAsync(
            installation, installation.Data.Root, "policy", "proposal", "accept", JsonNode.Parse(proposal)!["proposal_id"]!.ToString(), "--as", "admin2");
    }
}
