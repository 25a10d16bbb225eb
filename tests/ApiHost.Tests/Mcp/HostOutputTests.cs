using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Accounts;
using Cavra.Actors.ApiHost.Tests.Support;
using ModelContextProtocol.Client;
using ModelContextProtocol.Protocol;

namespace Cavra.Actors.ApiHost.Tests.Mcp;

/// <summary>Tests that an AI agent that runs a command on several hosts can tell which host printed each line.</summary>
[Collection(ApiCollection.Name)]
public sealed class HostOutputTests(ApiFixture fixture)
{
    private const string Key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5TgpJguJ7ZQe9GMtAymc/2Se4eU/kc";

    [Fact]
    public async Task CommandOnTwoHosts_EachLineNamesItsHost()
    {
        var tenant = fixture.NewTenant();
        await tenant.Admin.Send(HttpMethod.Put, "/api/v1/credentials/cred-web?scope=dev", Bytes("no key, as nothing logs in"));
        var hosts = new[] { "web-1", "web-2" }
            .Select(name => new { name, address = "192.0.2.1", user = "deploy", key_credential = "cred-web", host_keys = Key });
        await tenant.Admin.Send(HttpMethod.Post, "/api/v1/hosts/import?source=cmdb&environment=dev", Bytes(JsonSerializer.Serialize(hosts)));
        await using var worker = await tenant.Worker();
        var registration = JsonSerializer.SerializeToNode(TestWorker.Registration())!.AsObject();
        registration["capabilities"]!.AsArray().Add("ssh-client");
        (await worker.Http.Post("/api/v1/agent/register", registration)).Status.ShouldBe(200);
        await using var agent = await McpClient.CreateAsync(new HttpClientTransport(new()
        {
            Endpoint = new Uri(fixture.Host.Address, "/mcp"),
            AdditionalHeaders = new Dictionary<string, string> { ["Authorization"] = $"Bearer {(await tenant.Account("triage", "agent")).Token}" },
            TransportMode = HttpTransportMode.StreamableHttp,
        }));

        var told = agent.CallToolAsync("run_commands", new Dictionary<string, object?>
        {
            ["ticket_id"] = "INC-1",
            ["reason"] = "one of them refuses connections",
            ["environment_profile"] = "dev-flex",
            ["commands"] = new[] { new { command = "uptime", hosts = new[] { "web-1", "web-2" } } },
        });
        await worker.TakeAssignment();
        var command = await worker.Next("session.command");
        await worker.Start(command);
        await worker.Send(Said(command, 1, "web-2", "stopped\n"), Said(command, 2, "web-1", "running\n"));
        await worker.Finish(command, lastStreamSeq: 2);

        var texts = (await told).Content.OfType<TextContentBlock>().Select(b => b.Text).ToList();
        texts[^1].ShouldContain("\nweb-1: running\nweb-2: stopped\n", customMessage: string.Join('\n', texts));
    }

    private static JsonObject Said(JsonObject command, long sequence, string host, string text)
    {
        var frame = TestWorker.Output(command, sequence, text);
        frame["host"] = host;
        return frame;
    }

    private static ByteArrayContent Bytes(string text) => new(Encoding.UTF8.GetBytes(text)) { Headers = { ContentType = new("application/octet-stream") } };
}
