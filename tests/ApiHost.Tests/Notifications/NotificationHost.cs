using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.ApiHost.Tests.Notifications;

/// <summary>
/// A server whose notification providers send to stand-ins. Each test uses its own tenant and checks only the notifications for its own
/// sessions.
/// </summary>
public sealed class NotificationHost : IAsyncLifetime
{
    private TestHost? _host;
    private StandInReceiver? _inner;
    private int _tenants;

    internal TestHost Host => _host!;

    internal StandInReceiver Receiver { get; private set; } = null!;

    /// <summary>A receiver whose responses the tests script.</summary>
    internal StandInReceiver Flaky { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Receiver = await StandInReceiver.Start();
        Flaky = await StandInReceiver.Start();
        _inner = await StandInReceiver.Start();
        Environment.SetEnvironmentVariable("CAVRA_TEST_PD_KEY", new string('r', 32));
        Environment.SetEnvironmentVariable("CAVRA_TEST_HOOK_SECRET", "hook-secret");
        _host = await TestHost.Start(new Dictionary<string, string?>
        {
            ["Connectors:ALLOW_PRIVATE"] = $"{Receiver.Target},{Flaky.Target}",
            ["Connectors:BACKOFF"] = "20ms",
            ["Connectors:TIMEOUT"] = "2s",
            ["Connectors:ATTEMPTS"] = "3",
            ["Connectors:chat:type"] = "slack",
            ["Connectors:chat:url"] = Receiver.Address + "/slack",
            ["Connectors:room:type"] = "slack",
            ["Connectors:room:url"] = Receiver.Address + "/room",
            ["Connectors:room:details"] = "true",
            ["Connectors:room:events:0"] = "approval.requested",
            ["Connectors:pager:type"] = "pagerduty",
            ["Connectors:pager:url"] = Receiver.Address + "/pagerduty",
            ["Connectors:pager:token_env"] = "CAVRA_TEST_PD_KEY",
            ["Connectors:hook:type"] = "webhook",
            ["Connectors:hook:url"] = Receiver.Address + "/hook",
            ["Connectors:hook:secret_env"] = "CAVRA_TEST_HOOK_SECRET",
            ["Connectors:flaky:type"] = "webhook",
            ["Connectors:flaky:url"] = Flaky.Address + "/flaky",
            ["Connectors:flaky:events:0"] = "session.failed",
            ["Connectors:inner:type"] = "webhook",
            ["Connectors:inner:url"] = _inner.Address + "/inner",
            ["Connectors:inner:events:0"] = "session.failed",
            ["APPROVALS:SLA:DEV"] = "2s",
            ["QUESTIONS:REMIND_AFTER"] = "4s,1h",
        });
    }

    public async ValueTask DisposeAsync()
    {
        await _host!.DisposeAsync();
        await Receiver.DisposeAsync();
        await Flaky.DisposeAsync();
        await _inner!.DisposeAsync();
    }

    internal Tenant NewTenant() => new(_host!, $"n{Interlocked.Increment(ref _tenants)}");
}
