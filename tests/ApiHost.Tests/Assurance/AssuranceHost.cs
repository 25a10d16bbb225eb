using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.ApiHost.Tests.Assurance;

/// <summary>
/// A server with two notification providers, a webhook and Slack, that both send to a stand-in receiver. Each test uses its own tenant.
/// </summary>
public sealed class AssuranceHost : IAsyncLifetime
{
    public const string Drills = "/runtime/go-pilot/rollback-drill-notifications";
    public const string Audits = Drills + "/acknowledgements/audit-delivery";

    private static int _tenants;
    private TestHost? _host;

    internal StandInReceiver Receiver { get; private set; } = null!;

    internal TestHost Host => _host!;

    public async ValueTask InitializeAsync()
    {
        Receiver = await StandInReceiver.Start();
        _host = await TestHost.Start(new()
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

    internal AssuranceTenant NewTenant() => new(Host, $"assurance{Interlocked.Increment(ref _tenants)}");
}

/// <summary>Sends assurance requests as an operator of one tenant and asserts that they succeed.</summary>
internal sealed class AssuranceTenant(TestHost host, string name)
{
    public string Name => name;

    public ApiClient Operator { get; } = host.Client(host.Token("otto", name, "operator"));

    public async Task<JsonElement> Post(string path, object body)
    {
        var answer = await Operator.Post(path, body);
        answer.Status.ShouldBe(200, answer.Text);
        answer["actor"].GetProperty("subject").GetString().ShouldBe("otto");
        return answer.Json;
    }

    /// <summary>Stores a drill schedule without a date, so that its drill is due.</summary>
    public async Task<string> Schedule(string id)
    {
        (await Operator.Put($"{AssuranceHost.Drills}/schedules/{id}", new { })).Status.ShouldBe(200);
        return id;
    }

    public async Task<JsonElement> Get(string path)
    {
        var answer = await Operator.Get(path);
        answer.Status.ShouldBe(200, answer.Text);
        return answer.Json;
    }
}
