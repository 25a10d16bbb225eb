using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Accounts;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Documents;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;

namespace Cavra.Actors.ApiHost.Tests.Mcp;

/// <summary>
/// Tests that an AI agent can resolve an incident that matches no runbook with few calls and little output, because every call and response
/// byte costs model tokens.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed class McpIncidentBudgetTests(ApiFixture fixture)
{
    private const int MaxCalls = 10;
    private const int MaxResponseBytes = 20 * 1024;
    private const string DiskFullOutput = "Filesystem  Size Used Avail Use% Mounted on\ntmpfs  8.0M 8.0M 0 100% /data\n";
    private int _callCount;
    private int _responseBytes;

    [Fact]
    public async Task McpTools_IncidentWithoutRunbook_StayWithinBudgetAndNeedOneApproval()
    {
        var tenant = fixture.CreateTenant();
        await tenant.Approver.GetAsync("/api/v1/executions");
        await StoreSampleRunbooksAsync(tenant);
        await using var worker = await tenant.ConnectWorkerAsync();
        var workerLoop = worker.CompleteAllCommandsAsync(command => command.Contains("gzip", StringComparison.Ordinal) ? "" : DiskFullOutput);
        await using var agent = await McpClient.CreateAsync(new HttpClientTransport(new()
        {
            Endpoint = new Uri(fixture.Host.Address, "/mcp"),
            AdditionalHeaders = new Dictionary<string, string> { ["Authorization"] = $"Bearer {(await tenant.CreateAccountClientAsync("triage", "agent")).Token}" },
            TransportMode = HttpTransportMode.StreamableHttp,
        }));

        await CallToolAndTrackUsageAsync(agent, "find_runbooks", ("full", false));
        await CallToolAndTrackUsageAsync(agent, "list_hosts");
        await CallToolAndTrackUsageAsync(agent, "read_runbook", ("runbook_id", "rb-disk-pressure"));
        var readOnlyResult = await CallToolAndTrackUsageAsync(agent, "run_commands", ("ticket_id", "INC-204"), ("reason", "checkout is slow"), ("environment_profile", "dev-flex"),
            ("commands", new[] { new { command = "df -h /data" }, new { command = "du -d1 /data" } }));
        readOnlyResult["state"]!.ToString().ShouldBe("completed", "what only reads asks nobody");
        var mutatingCommands = new object[]
        {
            new { command = "gzip /data/app.log.1", rollback = "gunzip /data/app.log.1.gz" },
            new { command = "gzip /data/app.log.2", rollback = "gunzip /data/app.log.2.gz" },
            new { command = "df -h /data" },
        };
        var mutatingCall = CallToolAndTrackUsageAsync(
            agent, "run_commands", ("ticket_id", "INC-204"), ("reason", "old logs fill /data; checkout cannot write"), ("commands", mutatingCommands));
        await ApproveWaitingSessionAsync(tenant);
        (await mutatingCall)["state"]!.ToString().ShouldBe("completed", "the call waited for the one decision, and for the end");
        await CallToolAndTrackUsageAsync(agent, "propose_runbook", ("runbook_id", "rb-old-logs"), ("reason", "INC-204 needed it"),
            ("source", "runbook_id: rb-old-logs\ntitle: Compress old logs\nsteps:\n  - {name: Look, command: [df, -h, /data]}\n"));
        await CallToolAndTrackUsageAsync(agent, "close_investigation", ("ticket_id", "INC-204"), ("outcome", "old logs compressed"));

        _callCount.ShouldBeLessThanOrEqualTo(MaxCalls);
        _responseBytes.ShouldBeLessThanOrEqualTo(MaxResponseBytes);
        TestContext.Current.TestOutputHelper?.WriteLine($"{_callCount} calls, {_responseBytes} bytes");
        workerLoop.IsFaulted.ShouldBeFalse();
    }

    /// <summary>Stores the sample runbooks that every installation starts with, so that the AI agent has to search among them.</summary>
    private static async Task StoreSampleRunbooksAsync(TestTenant tenant)
    {
        foreach (var file in Directory.EnumerateFiles(Path.Combine(GeneratedDocument.Root, "runbooks"), "*.yaml").Order(StringComparer.Ordinal))
        {
            var path = $"/api/v1/runbooks/{Path.GetFileNameWithoutExtension(file)}";
            await tenant.Admin.PutAsync(path, await File.ReadAllTextAsync(file), "application/yaml");
        }
    }

    private static async Task ApproveWaitingSessionAsync(TestTenant tenant)
    {
        var poller = new Poller(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(20));
        var sessionId = await poller.ReadUntilAsync(() => FindSessionAwaitingApprovalAsync(tenant), id => id != 0, "a run that waits for approval");
        await tenant.Viewer.WaitForEventAsync(sessionId, "approval.notified");
        var approval = (await tenant.Approver.GetAsync("/api/v1/approvals"))["items"].EnumerateArray().ShouldHaveSingleItem("one decision covers the plan");
        approval.GetProperty("origin").GetProperty("reason").GetString().ShouldBe("old logs fill /data; checkout cannot write");
        (await tenant.Approver.PostAsync($"/api/v1/executions/{sessionId}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);
    }

    private static async Task<long> FindSessionAwaitingApprovalAsync(TestTenant tenant) =>
        (await tenant.Approver.GetAsync("/api/v1/executions?state=waiting_for_approval"))["items"] is var items && items.GetArrayLength() > 0
            ? items[0].GetProperty("session_id").GetInt64() : 0;

    private async Task<JsonNode> CallToolAndTrackUsageAsync(McpClient agent, string tool, params (string Name, object Value)[] arguments)
    {
        var result = await agent.CallToolAsync(
            tool, arguments.ToDictionary(a => a.Name, a => (object?)a.Value), new Progress<ModelContextProtocol.ProgressNotificationValue>());
        var texts = result.Content.OfType<TextContentBlock>().Select(b => b.Text).ToList();
        result.IsError.ShouldNotBe(true, texts[0]);
        _callCount++;
        _responseBytes += texts.Sum(Encoding.UTF8.GetByteCount);
        return JsonNode.Parse(texts[0])!;
    }
}
