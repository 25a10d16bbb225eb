using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Accounts;
using Cavra.Actors.ApiHost.Tests.Support;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;

namespace Cavra.Actors.ApiHost.Tests.Mcp;

/// <summary>Tests that an AI agent that runs a command on several hosts can tell which host printed each line.</summary>
[Collection(ApiCollection.Name)]
public sealed class McpHostOutputTests(ApiFixture fixture)
{
    private const string HostKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5TgpJguJ7ZQe9GMtAymc/2Se4eU/kc";

    [Fact]
    public async Task RunCommands_TwoHosts_PrefixesEachLineWithHost()
    {
        var tenant = fixture.CreateTenant();
        await tenant.Admin.SendAsync(HttpMethod.Put, "/api/v1/credentials/cred-web?scope=dev", CreateBinaryContent("no key, as nothing logs in"));
        var hosts = new[] { "web-1", "web-2" }
            .Select(name => new { name, address = "192.0.2.1", user = "deploy", key_credential = "cred-web", host_keys = HostKey });
        await tenant.Admin.SendAsync(HttpMethod.Post, "/api/v1/hosts/import?source=cmdb&environment=dev", CreateBinaryContent(JsonSerializer.Serialize(hosts)));
        await using var worker = await tenant.ConnectWorkerAsync();
        var registration = JsonSerializer.SerializeToNode(TestWorker.CreateRegistration())!.AsObject();
        registration["capabilities"]!.AsArray().Add("ssh-client");
        (await worker.Http.PostAsync("/api/v1/agent/register", registration)).Status.ShouldBe(200);
        await using var agent = await McpClient.CreateAsync(new HttpClientTransport(new()
        {
            Endpoint = new Uri(fixture.Host.Address, "/mcp"),
            AdditionalHeaders = new Dictionary<string, string> { ["Authorization"] = $"Bearer {(await tenant.CreateAccountClientAsync("triage", "agent")).Token}" },
            TransportMode = HttpTransportMode.StreamableHttp,
        }));

        var toolCall = agent.CallToolAsync("run_commands", new Dictionary<string, object?>
        {
            ["ticket_id"] = "INC-1",
            ["reason"] = "one of them refuses connections",
            ["environment_profile"] = "dev-flex",
            ["commands"] = new[] { new { command = "uptime", hosts = new[] { "web-1", "web-2" } } },
        });
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendStepStartedAsync(command);
        await worker.SendFramesAsync(CreateHostOutputFrame(command, 1, "web-2", "stopped\n"), CreateHostOutputFrame(command, 2, "web-1", "running\n"));
        await worker.SendStepResultAsync(command, lastStreamSeq: 2);

        var texts = (await toolCall).Content.OfType<TextContentBlock>().Select(b => b.Text).ToList();
        texts[^1].ShouldContain("\nweb-1: running\nweb-2: stopped\n", customMessage: string.Join('\n', texts));
    }

    private static JsonObject CreateHostOutputFrame(JsonObject command, long sequence, string host, string text)
    {
        var frame = TestWorker.CreateOutputFrame(command, sequence, text);
        frame["host"] = host;
        return frame;
    }

    private static ByteArrayContent CreateBinaryContent(string text) => new(Encoding.UTF8.GetBytes(text)) { Headers = { ContentType = new("application/octet-stream") } };
}
