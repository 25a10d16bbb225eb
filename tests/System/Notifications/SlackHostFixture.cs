using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Receivers;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Notifications;

/// <summary>A prod host, a Slack app with buttons, and an incoming webhook. Both channels show details.</summary>
public sealed class SlackHostFixture : IAsyncLifetime
{
    internal static string? SkipReason { get; } = new SshHostsFactAttribute().Skip;

    internal SshHostFixture Hosts { get; private set; } = null!;

    internal SlackStandIn Slack { get; private set; } = null!;

    internal NotificationProviderStandIn Webhook { get; private set; } = null!;

    internal RunningInstallation Installation { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        if (SkipReason is not null) return;
        Hosts = await SshHostFixture.StartAsync([new SshHostOptions("web-1") { Sudoers = "Defaults !fqdn\ndeploy ALL=(ALL) NOPASSWD: ALL" }]);
        Slack = await SlackStandIn.StartAsync();
        Webhook = await NotificationProviderStandIn.StartAsync();
        var settings = new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_CONNECTORS__ALLOW_PRIVATE"] = $"{Slack.Target},{Webhook.Target}",
            ["CAVRA_CONNECTORS__HOOK__TYPE"] = "slack",
            ["CAVRA_CONNECTORS__HOOK__URL"] = Webhook.Address + "/slack",
            ["CAVRA_CONNECTORS__HOOK__DETAILS"] = "true",
        };
        Installation = await RunningInstallation.StartAsync(workerCount: 1, settings, "--policy", "team");
        await new SlackSetup(Installation.CreateClient).AddAppWithButtonsAsync(Slack);
        await RunCliAsync("host", "add", $"web-1={Hosts["web-1"].Address}", "--user", "deploy", "--env", "prod", "--yes", "--key-file", Hosts.KeyFile);
    }

    public async ValueTask DisposeAsync()
    {
        await (Installation?.DisposeAsync() ?? default);
        await (Webhook?.DisposeAsync() ?? default);
        await (Slack?.DisposeAsync() ?? default);
        await (Hosts?.DisposeAsync() ?? default);
    }

    internal Task<string> RunCliAsync(params string[] arguments) =>
        SystemTestCliRunner.RunSuccessfulCommandAsync(Installation, Installation.Data.Root, arguments);
}
