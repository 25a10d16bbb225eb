using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Receivers;
using Npgsql;

namespace Cavra.Actors.SystemTests.Notifications;

public sealed class SlackClickRecoveryTests
{
    [Fact]
    public async Task Click_SiloIsKilledBeforeTheVote_AnotherSiloCountsItOnce()
    {
        await using var slack = await SlackStandIn.StartAsync();
        await using var cluster = await RunningCluster.StartAsync(new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            // A silo sends no notifications without this address, and the API's port is not known in advance.
            ["CAVRA_PUBLIC_URL"] = "http://127.0.0.1",
            ["CAVRA_CONNECTORS__ALLOW_PRIVATE"] = slack.Target,
        });
        using var client = new RetryingSessionClient(cluster.CreateClient);
        await client.PutRunbookAsync("rb-ask", "runbook_id: rb-ask\ntitle: Ask\nenvironments: [dev]\nsteps: [{command: [/bin/true], critical: true}]");
        var setup = new SlackSetup(cluster.CreateClient);
        await setup.AddAppWithButtonsAsync(slack);
        await slack.SendCommandAsync("C1", "U1", $"{(await setup.SendAsync("approver", "POST slack-link", new { }))["command"]}");
        var run = await client.StartSessionAsync("ASK-1", "rb-ask", "dev-flex");
        var message = await slack.WaitForCallAsync("C1", "chat.postMessage", "Approval requested");

        await using var database = NpgsqlDataSource.Create(cluster.ConnectionString);
        await using (var connection = await database.OpenConnectionAsync())
        {
            // A vote must read the links, so the lock holds it back.
            await using var transaction = await connection.BeginTransactionAsync();
            await using var block = new NpgsqlCommand("LOCK TABLE slack_links", connection);
            await block.ExecuteNonQueryAsync();
            await slack.ClickAsync(message, "U1");
            RunningInstallation.SendSignal(await FindConnectedSiloAsync(cluster, slack), "KILL");
        }

        await slack.WaitForCallAsync("C1", "chat.update", "Approved by approver in Slack");
        var votes = (await client.GetSessionAsync(run))["approvals"]![0]!["votes"]!.AsArray();
        $"{votes.ShouldHaveSingleItem()!["slack_user"]}".ShouldBe("T1/U1");
    }

    private static async Task<int> FindConnectedSiloAsync(RunningCluster cluster, SlackStandIn slack)
    {
        var socket = await SetupProgramRunner.RunAsync("/", "ss", "-Htnp", $"sport = :{slack.ClientPort}");
        var servers = "api api-2 silo-1 silo-2".Split().Select(cluster.GetProcessId);
        return servers.Single(id => socket.Contains($"pid={id},", StringComparison.Ordinal));
    }
}
