using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.ApiHost.Tests.Assurance;

/// <summary>
/// A server with two notification providers, a webhook and Slack, that both send to a stand-in receiver. Each test uses its own tenant.
/// </summary>
public sealed class AssuranceServerFixture : IAsyncLifetime
{
    public const string DrillsPath = "/runtime/go-pilot/rollback-drill-notifications";
    public const string AuditsPath = DrillsPath + "/acknowledgements/audit-delivery";

    private static int _tenantCount;
    private TestApiServer? _host;

    internal NotificationProviderStandIn Receiver { get; private set; } = null!;

    internal TestApiServer Host => _host!;

    public async ValueTask InitializeAsync()
    {
        Receiver = await NotificationProviderStandIn.StartAsync();
        _host = await TestApiServer.StartAsync(new()
        {
            ["CONNECTORS:ALLOW_PRIVATE"] = Receiver.Target,
            ["CONNECTORS:HOOK:TYPE"] = "webhook",
            ["CONNECTORS:HOOK:URL"] = Receiver.Address + "/hook?key=hidden",
            ["CONNECTORS:HOOK:ASSURANCE"] = "true",
            ["CONNECTORS:CHAT:TYPE"] = "slack",
            ["CONNECTORS:CHAT:URL"] = Receiver.Address + "/slack/T0/hidden",
            ["CONNECTORS:CHAT:ASSURANCE"] = "true",
        });
    }

    public async ValueTask DisposeAsync()
    {
        await _host!.DisposeAsync();
        await Receiver.DisposeAsync();
    }

    internal AssuranceTenantClient CreateTenant() => new(Host, $"assurance{Interlocked.Increment(ref _tenantCount)}");
}

/// <summary>Sends assurance requests as an operator of one tenant and asserts that they succeed.</summary>
internal sealed class AssuranceTenantClient(TestApiServer host, string name)
{
    public string Name => name;

    public TestApiClient Operator { get; } = host.CreateClient(host.CreateToken("otto", name, "operator"));

    public async Task<JsonElement> PostJsonAsync(string path, object body)
    {
        var response = await Operator.PostAsync(path, body);
        response.Status.ShouldBe(200, response.Text);
        response["actor"].GetProperty("subject").GetString().ShouldBe("otto");
        return response.Json;
    }

    /// <summary>Stores a drill schedule without a date, so that its drill is due.</summary>
    public async Task<string> CreateDueScheduleAsync(string id)
    {
        (await Operator.PutAsync($"{AssuranceServerFixture.DrillsPath}/schedules/{id}", new { })).Status.ShouldBe(200);
        return id;
    }

    public async Task<JsonElement> GetJsonAsync(string path)
    {
        var response = await Operator.GetAsync(path);
        response.Status.ShouldBe(200, response.Text);
        return response.Json;
    }
}
