using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Demo;
using Cavra.Actors.Cli.Dev.Demo.Machines;
using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Demo;

public sealed class DemoInventoryClientTests : IDisposable
{
    private const string NoHosts = """{"items":[]}""";
    private readonly CliTestHarness _cli = new();

    public void Dispose() => _cli.Dispose();

    [Fact]
    public async Task RegisterHosts_NewHost_AddsItWithHostKey()
    {
        await using var api = await StartApiAsync(NoHosts);

        await RegisterDemoHostAsync(api);

        api.GetSingleRequest("PUT", "/api/v1/credentials/cred-demo-ssh?scope=dev").Body.ShouldBe("a private key\n");
        var host = JsonDocument.Parse(api.GetSingleRequest("PUT", "/api/v1/hosts/web-1").Body).RootElement;
        host.GetProperty("address").GetString().ShouldBe("10.213.77.11");
        host.GetProperty("environment").GetString().ShouldBe("dev");
        host.GetProperty("host_keys")[0].GetString().ShouldBe("ssh-ed25519 AAAA");
        host.GetProperty("labels").GetProperty("role").GetString().ShouldBe("web");
    }

    [Fact]
    public async Task RegisterHosts_ExistingHost_KeepsEnvironment()
    {
        await using var api = await StartApiAsync("""{"items":[{"name":"web-1","key_credential":"cred-demo-ssh","environment":"prod","address":"10.9.9.9"}]}""");

        await RegisterDemoHostAsync(api);

        api.GetSingleRequest("PUT", "/api/v1/credentials/cred-demo-ssh?scope=prod").Body.ShouldBe("a private key\n");
        JsonDocument.Parse(api.GetSingleRequest("PUT", "/api/v1/hosts/web-1").Body).RootElement.GetProperty("environment").GetString().ShouldBe("prod");
    }

    [Fact]
    public async Task RegisterHosts_NameUsedByNonDemoHost_ThrowsWithoutChanges()
    {
        await using var api = await StartApiAsync("""{"items":[{"name":"web-1","key_credential":"ssh-dev"}]}""");

        var exception = await Should.ThrowAsync<CliFailureException>(() => RegisterDemoHostAsync(api));

        exception.Message.ShouldStartWith("demo_name_taken: ");
        api.Requests.ShouldAllBe(r => r.Method == "GET");
    }

    [Fact]
    public async Task UnregisterHosts_KeepsNonDemoHosts()
    {
        await using var api = await StartApiAsync("""
            {"items":[{"name":"web-1","key_credential":"cred-demo-ssh"},{"name":"web-2","key_credential":"ssh-dev"}]}
            """);
        using var client = CreateClient(api);

        await new DemoInventoryClient(client.Client).UnregisterHostsAsync(CancellationToken.None);

        api.Requests.Where(r => r.Method == "DELETE").Select(r => r.Path).ShouldBe(["/api/v1/hosts/web-1", "/api/v1/credentials/cred-demo-ssh"]);
    }

    private static ApiClient CreateClient(StandInApi api) => new(new ApiConnectionSettings(new Uri(api.Address), "token-of-the-test"));

    private static async Task<StandInApi> StartApiAsync(string hostsJson) => (await StandInApi.StartAsync())
        .AddResponse("GET /api/v1/hosts", hostsJson)
        .AddResponse("GET /api/v1/credentials", """{"items":[{"credential_id":"cred-demo-ssh"}]}""")
        .AddResponse("PUT /api/v1/credentials/cred-demo-ssh", "{}")
        .AddResponse("PUT /api/v1/hosts/web-1", "{}")
        .AddResponse("DELETE /api/v1/hosts/web-1", "{}")
        .AddResponse("DELETE /api/v1/credentials/cred-demo-ssh", "{}");

    private async Task RegisterDemoHostAsync(StandInApi api)
    {
        using var client = CreateClient(api);
        var demoHost = new RunningDemoHost("web-1", "10.213.77.11", "ssh-ed25519 AAAA", _cli.WriteFile("key", "a private key\n"));
        await new DemoInventoryClient(client.Client).RegisterHostsAsync([demoHost], null, CancellationToken.None);
    }
}
