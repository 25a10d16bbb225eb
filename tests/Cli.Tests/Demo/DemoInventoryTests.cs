using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Demo;
using Cavra.Actors.Cli.Dev.Demo.Machines;
using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Demo;

public sealed class DemoInventoryTests : IDisposable
{
    private const string NoHosts = """{"items":[]}""";
    private readonly CliRun _cli = new();

    public void Dispose() => _cli.Dispose();

    [Fact]
    public async Task NewHosts_AreAddedWithTheKeyThatTheyShow()
    {
        await using var api = await StartAsync(NoHosts);

        await AddAsync(api);

        api.Single("PUT", "/api/v1/credentials/cred-demo-ssh?scope=dev").Body.ShouldBe("a private key\n");
        var host = JsonDocument.Parse(api.Single("PUT", "/api/v1/hosts/web-1").Body).RootElement;
        host.GetProperty("address").GetString().ShouldBe("10.213.77.11");
        host.GetProperty("environment").GetString().ShouldBe("dev");
        host.GetProperty("host_keys")[0].GetString().ShouldBe("ssh-ed25519 AAAA");
        host.GetProperty("labels").GetProperty("role").GetString().ShouldBe("web");
    }

    [Fact]
    public async Task HostsThatAreThere_KeepTheirEnvironment()
    {
        await using var api = await StartAsync("""{"items":[{"name":"web-1","key_credential":"cred-demo-ssh","environment":"prod","address":"10.9.9.9"}]}""");

        await AddAsync(api);

        api.Single("PUT", "/api/v1/credentials/cred-demo-ssh?scope=prod").Body.ShouldBe("a private key\n");
        JsonDocument.Parse(api.Single("PUT", "/api/v1/hosts/web-1").Body).RootElement.GetProperty("environment").GetString().ShouldBe("prod");
    }

    [Fact]
    public async Task HostOfSomebodyElseHasTheName_NothingIsChanged()
    {
        await using var api = await StartAsync("""{"items":[{"name":"web-1","key_credential":"ssh-dev"}]}""");

        var refusal = await Should.ThrowAsync<CliFailureException>(() => AddAsync(api));

        refusal.Message.ShouldStartWith("demo_name_taken: ");
        api.Requests.ShouldAllBe(r => r.Method == "GET");
    }

    [Fact]
    public async Task Removal_LeavesHostsOfOthers()
    {
        await using var api = await StartAsync("""
            {"items":[{"name":"web-1","key_credential":"cred-demo-ssh"},{"name":"web-2","key_credential":"ssh-dev"}]}
            """);
        using var client = Client(api);

        await new DemoInventoryClient(client).UnregisterHostsAsync(CancellationToken.None);

        api.Requests.Where(r => r.Method == "DELETE").Select(r => r.Path).ShouldBe(["/api/v1/hosts/web-1", "/api/v1/credentials/cred-demo-ssh"]);
    }

    private static ApiClient Client(StandInApi api) => new(new ApiConnectionSettings(new Uri(api.Address), "token-of-the-test"));

    private static async Task<StandInApi> StartAsync(string hosts) => (await StandInApi.StartAsync())
        .On("GET /api/v1/hosts", hosts)
        .On("GET /api/v1/credentials", """{"items":[{"credential_id":"cred-demo-ssh"}]}""")
        .On("PUT /api/v1/credentials/cred-demo-ssh", "{}")
        .On("PUT /api/v1/hosts/web-1", "{}")
        .On("DELETE /api/v1/hosts/web-1", "{}")
        .On("DELETE /api/v1/credentials/cred-demo-ssh", "{}");

    private async Task AddAsync(StandInApi api)
    {
        using var client = Client(api);
        var machine = new RunningDemoHost("web-1", "10.213.77.11", "ssh-ed25519 AAAA", _cli.File("key", "a private key\n"));
        await new DemoInventoryClient(client).RegisterHostsAsync([machine], null, CancellationToken.None);
    }
}
