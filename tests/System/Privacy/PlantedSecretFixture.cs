using System.Text.Json.Nodes;
using Cavra.Actors.Policy;
using Cavra.Actors.SystemTests.Notifications;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Receivers;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Privacy;

/// <summary>
/// A host whose private files and rows contain <see cref="Word"/>, which no redaction rule recognizes, and a channel of each chat kind. The host
/// is <c>web-1</c> and <c>web-2</c> in prod, and <c>stage</c> in staging, where requests are overdue after seconds.
/// </summary>
public sealed partial class PlantedSecretFixture : IAsyncLifetime
{
    internal const string Word = "walrus";

    internal static readonly string[] Providers = ["slack", "teams", "google_chat", "webhook"];

    private const string Setup = """
        set -e; sudo install -d -o deploy /srv/shop; cd /srv/shop
        printf 'RELAY=walrus-mail\nexport PARTNER=https://example.org/walrus-path\n' >.env
        seq 70 | sed 's/.*/OPTION_&=choice-&/' >>.env
        chmod 600 .env
        echo 'export REGION=walrus-region' >settings; echo old >app.conf
        echo walrus-licence | sudo tee licence >/dev/null; sudo chmod 600 licence
        printf '#!/bin/sh\necho using $* $RELAY $REGION >&2; echo using $* $RELAY $REGION | tee -a /srv/shop/used\n' >migrate; chmod +x migrate
        PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH
        initdb --no-sync data
        pg_ctl -D data -l log -o "-k /tmp -h ''" start
        psql -h /tmp postgres -c "create table people as values (1, 'walrus-ann'), (2, 'walrus-bob')"
        """;

    private string? _policy;

    internal static string? SkipReason { get; } = new SshHostsFactAttribute().Skip;

    internal SshHostFixture Hosts { get; private set; } = null!;

    internal SlackStandIn Slack { get; private set; } = null!;

    internal NotificationProviderStandIn Receiver { get; private set; } = null!;

    internal RunningInstallation Installation { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        if (SkipReason is not null) return;
        Hosts = await SshHostFixture.StartAsync([new SshHostOptions("web-1") { Sudoers = "Defaults !fqdn\ndeploy ALL=(ALL) NOPASSWD: ALL" }]);
        var planted = await Hosts.RunCommandAsync("web-1", Setup);
        planted.ExitCode.ShouldBe(0, planted.Error);
        Slack = await SlackStandIn.StartAsync();
        Receiver = await NotificationProviderStandIn.StartAsync();
        var settings = new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_CONNECTORS__ALLOW_PRIVATE"] = $"{Slack.Target},{Receiver.Target}",
            ["CAVRA_SANDBOX__NETWORK_ALLOW"] = "127.0.0.1",
            ["PATH"] = SearchPath,
            ["CAVRA_APPROVALS__SLA__STAGING"] = "4s",
            ["CAVRA_APPROVALS__REMIND_BEFORE"] = "2s",
        };
        foreach (var (index, provider) in Providers.Index())
        {
            settings[$"CAVRA_CONNECTORS__C{index}__TYPE"] = provider;
            settings[$"CAVRA_CONNECTORS__C{index}__URL"] = $"{Receiver.Address}/any/{provider}";
            if (provider != "webhook") settings[$"CAVRA_CONNECTORS__C{index}__DETAILS"] = "true";
        }

        Installation = await RunningInstallation.StartAsync(workerCount: 1, settings, "--policy", "team");
        await AcceptPolicyAsync(null);
        await SendAsync("admin", "PUT notification-channels/slack", Slack.CreateChannelRequest(SlackSetup.Channel));
        var address = Hosts["web-1"].Address;
        string[] add = ["host", "add", "--user", "deploy", "--yes", "--key-file", Hosts.KeyFile];
        await RunCliAsync([.. add, $"web-1={address}", $"web-2={address}", "--env", "prod"]);
        await RunCliAsync([.. add, $"stage={address}", "--env", "staging"]);
    }

    public async ValueTask DisposeAsync()
    {
        await (Installation?.DisposeAsync() ?? default);
        await (_kubelet?.DisposeAsync() ?? default);
        await (Receiver?.DisposeAsync() ?? default);
        await (Slack?.DisposeAsync() ?? default);
        await (Hosts?.DisposeAsync() ?? default);
    }

    /// <param name="text">Null stands for the policy that the tests start with.</param>
    internal async Task AcceptPolicyAsync(string? text)
    {
        text ??= WrittenPresetSettings.TeamPolicyText;
        if (text == _policy) return;
        var proposal = await SendAsync("admin", "POST policy/proposals", new { data = text, reason = "test" });
        await SendAsync("admin2", $"POST policy/proposals/{proposal["proposal_id"]}/accept", new { });
        _policy = text;
    }

    internal Task<JsonNode> SendAsync(string user, string route, object body) =>
        new SlackSetup(Installation.CreateClient).SendAsync(user, route, body);

    internal Task<string> RunCliAsync(params string[] arguments) =>
        SystemTestCliRunner.RunSuccessfulCommandAsync(Installation, Installation.Data.Root, arguments);
}
