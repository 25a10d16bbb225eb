using Cavra.Actors.ApiHost.Tests.Approvals;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;
using ModelContextProtocol.Client;

namespace Cavra.Actors.ApiHost.Tests.Investigations;

/// <summary>Tests <c>read_only</c>, the MCP tools that set it, and batches of reads.</summary>
[Collection(ApiCollection.Name)]
public sealed class ReadOnlyCommandTests(ApiFixture fixture)
{
    private const string CommandsPath = "/api/v1/commands";
    private static readonly string[] Hosts = ["pay-1"];

    [Theory]
    [InlineData("preset: strict")]
    [InlineData(GrantScenario.Policy)]
    public async Task ReadOnly_UnprovenCommand_IsRefusedWithoutARecord(string policy)
    {
        var teams = await TwoTeams.CreateAsync(fixture, policy);

        foreach (var command in new[] { "rm /srv/a", "sudo systemctl restart nginx", "ls > /srv/a", "uptime && mkdir /srv/a" })
        {
            var single = new { command, hosts = Hosts, read_only = true };
            var batch = new { command = "uptime", hosts = Hosts, read_only = true, then = new[] { new { command, hosts = Hosts } } };
            (await teams.Member.PostAsync(CommandsPath, single)).ShouldBeProblem(409, "not_read_only");
            (await teams.Member.PostAsync(CommandsPath, batch)).ShouldBeProblem(409, "not_read_only");
            (await teams.Member.PostAsync(CommandsPath + "/preview", single))["problems"][0].GetProperty("code").ToString().ShouldBe("not_read_only");
        }

        var withRollback = new { command = "uptime", rollback = "rm /srv/a", hosts = Hosts, read_only = true };
        (await teams.Member.PostAsync(CommandsPath, withRollback)).ShouldBeProblem(409, "not_read_only");
        (await teams.Member.GetAsync("/api/v1/executions"))["items"].GetArrayLength().ShouldBe(0);
        (await teams.Member.GetAsync("/api/v1/investigations"))["items"].GetArrayLength().ShouldBe(0);
        (await teams.Tenant.CreateClient("aud", "auditor").GetAsync("/api/v1/audit")).Text.ShouldNotContain("not_read_only");
    }

    [Fact]
    public async Task ReadOnly_InAnInvestigation_StartsAndJoinsOnlyForReads()
    {
        var teams = await TwoTeams.CreateAsync(fixture, GrantScenario.Policy);
        var opened = await teams.Lead.PostAsync("/api/v1/investigations", new { ticket_id = "INC-1", environment_profile = "prod-standard" });
        var path = $"/api/v1/investigations/{opened["investigation_id"]}";

        (await SendAsync("site-tool --status")).ShouldBeProblem(409, "not_read_only");
        (await SendAsync("rm /srv/a", "pay-9"))["code"].ToString().ShouldBe("hosts_invalid");
        (await teams.Member.PostAsync(path + "/commands", new { runbook_id = "rb-a", read_only = true })).ShouldHaveFieldError("read_only");
        (await teams.Lead.GetAsync(path)).Text.ShouldNotContain("paula");

        foreach (var read in new[] { "uptime", "echo hello", "cd /etc && pwd", GrantScenario.Read, "sudo cat /etc/shadow" })
            await TwoTeams.Expect(SendAsync(read));
        (await teams.Lead.GetAsync(path))["people"].ToString().ShouldContain("paula");

        Task<TestApiResponse> SendAsync(string command, string host = "pay-1") =>
            teams.Member.PostAsync(path + "/commands", new { command, hosts = new[] { host }, read_only = true });
    }

    [Theory]
    [InlineData("read_command", """{"command":"uptime","hosts":["pay-1"],"then":["df -h"]}""", true)]
    [InlineData("read_command", """{"command":"uptime","hosts":["pay-1"],"then":["rm /srv/a"]}""", false)]
    [InlineData("read_sql", """{"database":"pay-db","sql":"SELECT count(*) FROM orders"}""", true)]
    [InlineData("read_sql", """{"database":"pay-db","sql":"\\dt"}""", true)]
    [InlineData("read_sql", """{"database":"pay-db","sql":"SELECT 1; DELETE FROM orders WHERE id = 1"}""", false)]
    [InlineData("read_sql", """{"database":"pay-db","sql":"UPDATE orders SET paid = true WHERE id = 1"}""", false)]
    [InlineData("read_sql", """{"database":"pay-db","sql":"SELECT pg_terminate_backend(7)"}""", false)]
    [InlineData("read_sql", """{"database":"pay-db","sql":"SELECT archive_orders()"}""", false)]
    public async Task McpReadTool_StartsOnlyProvenReads_AndIsAudited(string name, string json, bool isRead)
    {
        var teams = await TwoTeams.CreateAsync(fixture, GrantScenario.Policy);
        await AddDatabaseAsync(teams);
        await using var agent = await McpClient.CreateAsync(new HttpClientTransport(new()
        {
            Endpoint = new Uri(fixture.Host.Address, "/mcp"),
            AdditionalHeaders = new Dictionary<string, string> { ["Authorization"] = "Bearer " + teams.Member.Token },
            TransportMode = HttpTransportMode.StreamableHttp,
        }));
        var arguments = JsonSerializer.Deserialize<Dictionary<string, object?>>(json)!;
        arguments["wait_seconds"] = 0;

        var result = JsonSerializer.Serialize(await agent.CallToolAsync(name, arguments));

        result.ShouldContain(isRead ? "session_id" : "not_read_only", customMessage: result);
        (await teams.Member.GetAsync("/api/v1/executions"))["items"].GetArrayLength().ShouldBe(isRead ? 1 : 0);
        (await agent.ListToolsAsync()).Single(tool => tool.Name == name).ProtocolTool.Annotations!.ReadOnlyHint.ShouldBe(true);
        (await teams.Tenant.CreateClient("aud", "auditor").GetAsync("/api/v1/audit")).Text.ShouldContain("agent." + name);
    }

    [Fact]
    public async Task BatchOfReads_FirstFails_RunsTheRestUnderTheSameApprovalAndThenFails()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        var run = await FailFirstCommandAsync(site, new { command = GrantScenario.Read, hosts = Hosts });

        await site.FinishAsync(await site.Worker.ReceiveFrameAsync("session.command"));

        var ended = await site.Approver.WaitForStateAsync(run, "failed");
        ended.GetProperty("steps").EnumerateArray().Select(step => step.GetProperty("state").ToString()).ShouldBe(["failed", "succeeded"]);
    }

    [Fact]
    public async Task CheckBeforeAChange_Fails_StopsTheRun()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());

        var run = await FailFirstCommandAsync(site, new { command = "mkdir /srv/a", rollback = "rmdir /srv/a", hosts = Hosts });

        var ended = await site.Approver.WaitForStateAsync(run, "failed");
        ended.GetProperty("steps")[1].GetProperty("started_at").ValueKind.ShouldBe(JsonValueKind.Null);
    }

    private static async Task<long> FailFirstCommandAsync(GrantScenario site, object next)
    {
        var run = await site.StartRequestAsync(new { command = GrantScenario.Read, hosts = Hosts, ticket_id = "INC-1", then = new[] { next } });
        await TwoTeams.Expect(site.VoteAsync(run, null));
        var command = await site.Worker.ReceiveFrameAsync("session.command");
        await site.Worker.SendStepStartedAsync(command);
        var result = TestWorker.CreateResultFrame(command, "failed", exitCode: 1);
        result["hosts"] = JsonSerializer.SerializeToNode(new[] { new { host = "pay-1", state = "failed", outcome = "failed", exit_code = 1 } });
        await site.Worker.SendFramesAsync(result);
        return run;
    }

    private static async Task AddDatabaseAsync(TwoTeams teams)
    {
        foreach (var id in new[] { "cred-read", "cred-write" })
        {
            using var password = new ByteArrayContent("not a password"u8.ToArray()) { Headers = { ContentType = new("application/octet-stream") } };
            await TwoTeams.Expect(teams.Lead.SendAsync(HttpMethod.Put, $"/api/v1/credentials/{id}?scope=prod", password));
        }

        var database = new { environment = "prod", url = "postgresql://db.invalid/pay", read_credential = "cred-read", write_credential = "cred-write" };
        await TwoTeams.Expect(teams.Lead.PutAsync("/api/v1/databases/pay-db", database));
    }
}
