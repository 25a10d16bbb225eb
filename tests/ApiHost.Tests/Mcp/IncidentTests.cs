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
public sealed class IncidentTests(ApiFixture fixture)
{
    private const int MostCalls = 10;
    private const int MostBytes = 20 * 1024;
    private const string Full = "Filesystem  Size Used Avail Use% Mounted on\ntmpfs  8.0M 8.0M 0 100% /data\n";
    private int _calls;
    private int _bytes;

    [Fact]
    public async Task Incident_TakesFewCallsAndLetters_AndOneDecision()
    {
        var tenant = fixture.NewTenant();
        await tenant.Approver.Get("/api/v1/executions");
        await Store(tenant);
        await using var worker = await tenant.Worker();
        var work = worker.RunAll(command => command.Contains("gzip", StringComparison.Ordinal) ? "" : Full);
        await using var agent = await McpClient.CreateAsync(new HttpClientTransport(new()
        {
            Endpoint = new Uri(fixture.Host.Address, "/mcp"),
            AdditionalHeaders = new Dictionary<string, string> { ["Authorization"] = $"Bearer {(await tenant.Account("triage", "agent")).Token}" },
            TransportMode = HttpTransportMode.StreamableHttp,
        }));

        await Call(agent, "find_runbooks", ("full", false));
        await Call(agent, "list_hosts");
        await Call(agent, "read_runbook", ("runbook_id", "rb-disk-pressure"));
        var look = await Call(agent, "run_commands", ("ticket_id", "INC-204"), ("reason", "checkout is slow"), ("environment_profile", "dev-flex"),
            ("commands", new[] { new { command = "df -h /data" }, new { command = "du -d1 /data" } }));
        look["state"]!.ToString().ShouldBe("completed", "what only reads asks nobody");
        var change = new object[]
        {
            new { command = "gzip /data/app.log.1", rollback = "gunzip /data/app.log.1.gz" },
            new { command = "gzip /data/app.log.2", rollback = "gunzip /data/app.log.2.gz" },
            new { command = "df -h /data" },
        };
        var changed = Call(
            agent, "run_commands", ("ticket_id", "INC-204"), ("reason", "old logs fill /data; checkout cannot write"), ("commands", change));
        await Approve(tenant);
        (await changed)["state"]!.ToString().ShouldBe("completed", "the call waited for the one decision, and for the end");
        await Call(agent, "propose_runbook", ("runbook_id", "rb-old-logs"), ("reason", "INC-204 needed it"),
            ("source", "runbook_id: rb-old-logs\ntitle: Compress old logs\nsteps:\n  - {name: Look, command: [df, -h, /data]}\n"));
        await Call(agent, "close_investigation", ("ticket_id", "INC-204"), ("outcome", "old logs compressed"));

        _calls.ShouldBeLessThanOrEqualTo(MostCalls);
        _bytes.ShouldBeLessThanOrEqualTo(MostBytes);
        TestContext.Current.TestOutputHelper?.WriteLine($"{_calls} calls, {_bytes} bytes");
        work.IsFaulted.ShouldBeFalse();
    }

    /// <summary>Stores the sample runbooks that every installation starts with, so that the AI agent has to search among them.</summary>
    private static async Task Store(Tenant tenant)
    {
        foreach (var file in Directory.EnumerateFiles(Path.Combine(GeneratedDocument.Root, "runbooks"), "*.yaml").Order(StringComparer.Ordinal))
        {
            var path = $"/api/v1/runbooks/{Path.GetFileNameWithoutExtension(file)}";
            await tenant.Admin.Put(path, await File.ReadAllTextAsync(file), "application/yaml");
        }
    }

    private static async Task Approve(Tenant tenant)
    {
        var poller = new Poller(TestHost.Patience, TimeSpan.Zero);
        var run = await poller.ReadUntilAsync(() => Waiting(tenant), id => id != 0, "a run that waits for approval");
        await tenant.Viewer.UntilEvent(run, "approval.notified");
        var asked = (await tenant.Approver.Get("/api/v1/approvals"))["items"].EnumerateArray().ShouldHaveSingleItem("one decision covers the plan");
        asked.GetProperty("origin").GetProperty("reason").GetString().ShouldBe("old logs fill /data; checkout cannot write");
        (await tenant.Approver.Post($"/api/v1/executions/{run}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);
    }

    private static async Task<long> Waiting(Tenant tenant) =>
        (await tenant.Approver.Get("/api/v1/executions?state=waiting_for_approval"))["items"] is var items && items.GetArrayLength() > 0
            ? items[0].GetProperty("session_id").GetInt64() : 0;

    private async Task<JsonNode> Call(McpClient agent, string tool, params (string Name, object Value)[] arguments)
    {
        var answer = await agent.CallToolAsync(
            tool, arguments.ToDictionary(a => a.Name, a => (object?)a.Value), new Progress<ModelContextProtocol.ProgressNotificationValue>());
        var texts = answer.Content.OfType<TextContentBlock>().Select(b => b.Text).ToList();
        answer.IsError.ShouldNotBe(true, texts[0]);
        _calls++;
        _bytes += texts.Sum(Encoding.UTF8.GetByteCount);
        return JsonNode.Parse(texts[0])!;
    }
}
