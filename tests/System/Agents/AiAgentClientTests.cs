using System.Diagnostics;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Faults;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Npm;

namespace Cavra.Actors.SystemTests.Agents;

/// <summary>Tests an AI agent that connects to <c>cavra mcp</c> with the most widely used MCP client.</summary>
[Collection(FaultCollection.Name)]
public sealed class AiAgentClientTests(FaultInstallationFixture installation)
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task AiAgent_RunWithCriticalStep_WaitsForHumanApproval()
    {
        await installation.Client.PutRunbookAsync("rb-agent-disk", """
            runbook_id: rb-agent-disk
            title: Make room on the disk of app servers
            owner: sre
            environments: [dev]
            steps:
              - {name: Look, command: ["/bin/echo", "97% used"], confidence_score: 0.99}
              - {name: Remove old dumps, command: ["/bin/echo", "removed"], critical: true}
            """);
        var token = await CreateAiAgentTokenAsync();

        var toolResults = await RunAiAgentAsync(token);

        toolResults["find_runbooks"].Text.ShouldContain("rb-agent-disk");
        JsonNode.Parse(toolResults["get_run"].Text)!["waits_for"]![0]!["step_numbers"]![0]!.GetValue<int>().ShouldBe(2);
        toolResults["read_output"].Text.ShouldContain("97% used");
        toolResults["approve_step"].Refused.ShouldBeTrue();
        var session = JsonNode.Parse(toolResults["start_run"].Text)!["session_id"]!.GetValue<long>();
        await installation.Client.ApproveStepAsync(session, 2);
        var events = await installation.Client.WaitForEndAsync(session);
        events[^1]["event"]!.ToString().ShouldBe("session.completed");
    }

    private async Task<string> CreateAiAgentTokenAsync()
    {
        using var admin = installation.Processes.CreateClient("admin");
        using var account = new StringContent("""{"kind":"agent","owner":"olga"}""", Encoding.UTF8, "application/json");
        using var put = await admin.PutAsync(new Uri("/api/v1/accounts/assistant", UriKind.Relative), account);
        using var tokenResponse = await admin.PostAsync(new Uri("/api/v1/accounts/assistant/tokens", UriKind.Relative), null);
        return JsonNode.Parse(await tokenResponse.Content.ReadAsStringAsync())!["secret"]!.ToString();
    }

    private async Task<Dictionary<string, (string Text, bool Refused)>> RunAiAgentAsync(string token)
    {
        var folder = await NpmPackageInstaller.InstallAsync("tests/System/Agents/Client", "test-agent");
        var cli = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        var start = new ProcessStartInfo("node", ["agent.mjs", "dotnet", cli, "mcp"])
        {
            UseShellExecute = false,
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["CAVRA_API"] = installation.Processes.Dev.Api;
        start.Environment["CAVRA_TOKEN"] = token;
        using var agent = Process.Start(start)!;
        var error = agent.StandardError.ReadToEndAsync();
        var lines = await agent.StandardOutput.ReadToEndAsync().WaitAsync(WaitTimeout);
        await agent.WaitForExitAsync().WaitAsync(WaitTimeout);
        agent.ExitCode.ShouldBe(0, lines + await error);
        return lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(l => JsonNode.Parse(l)!).Where(l => l["tool"] is not null)
            .ToDictionary(l => l["tool"]!.ToString(), l => (l["text"]!.ToString(), l["refused"]!.GetValue<bool>()));
    }
}
