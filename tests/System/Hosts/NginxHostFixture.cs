using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Receivers;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>Shares the hosts among classes that leave the policy and the worker alone, and work in directories of their own.</summary>
[CollectionDefinition(Name)]
public sealed class NginxHostCollection : ICollectionFixture<NginxHostFixture>
{
    internal const string Name = "one nginx host";
}

/// <summary>
/// A server under the <c>team</c> preset, and a prod host on which a real systemd runs sshd and nginx. The host is in the inventory as
/// <c>web-1</c> with a key, and as <c>signed</c> with certificates. The other hosts have no systemd.
/// </summary>
public sealed class NginxHostFixture : IAsyncLifetime
{
    // The health check passes only while the running nginx has read the original limit.
    private const string Configure = """
        mkdir -p etc/nginx etc/systemd/system/started.service.wants var/log/nginx var/lib/nginx
        echo 'user nobody nogroup; pid /run/nginx.pid;
        events { worker_connections 768; }
        http { server { listen 80; set $limit "worker_connections 768"; if ($limit !~ 768) { return 500; } return 200 $limit; } }' >etc/nginx/nginx.conf
        echo "$1" >etc/ssh/ca.pub
        echo '127.0.0.1 localhost' >>etc/hosts
        cd etc/systemd/system
        printf '[Unit]\nBefore=started.service\n[Service]\nType=notify\nRuntimeDirectory=sshd\nExecStart=/usr/sbin/sshd -D -p 2222 -o TrustedUserCAKeys=/etc/ssh/ca.pub\n' >login.service
        printf '[Unit]\nBefore=started.service\n[Service]\nType=forking\nExecStart=/usr/sbin/nginx\nExecReload=/usr/sbin/nginx -s reload\n' >nginx.service
        printf '[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n' >queue.service
        printf '[Unit]\nRequires=queue.service\n[Service]\nExecStart=/bin/sleep infinity\n' >consumer.service
        ln -s ../login.service ../nginx.service ../queue.service ../consumer.service started.service.wants/
        ln -s /dev/null systemd-tmpfiles-setup.service
        """;

    private HostSystemd? _systemd;

    internal static string? SkipReason { get; } = new SshHostsFactAttribute().Skip
        ?? TestPrograms.GetUsrSkipReason("/usr/sbin/nginx")
        ?? (HostSystemd.IsAvailable ? null : "needs systemd and control groups");

    internal SshHostFixture Hosts { get; private set; } = null!;

    internal RunningInstallation Installation { get; private set; } = null!;

    internal RetryingSessionClient Client { get; private set; } = null!;

    /// <summary>Receives a notification for each failed run.</summary>
    internal NotificationProviderStandIn Failures { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        if (SkipReason is not null)
            return;
        Hosts = await SshHostFixture.StartAsync([.. "web-1 app-1 app-2 mixed job-1 job-2".Split().Select(
            name => new SshHostOptions(name) { HasWebServer = name != "web-1", Sudoers = "Defaults !fqdn\ndeploy ALL=(ALL) NOPASSWD: ALL" })]);
        Failures = await NotificationProviderStandIn.StartAsync();
        var settings = new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_SANDBOX__NETWORK_ALLOW"] = "127.0.0.1",
            ["CAVRA_CONNECTORS__ALLOW_PRIVATE"] = Failures.Target,
            ["CAVRA_CONNECTORS__HOOK__TYPE"] = "webhook",
            ["CAVRA_CONNECTORS__HOOK__URL"] = Failures.Address + "/hook",
            ["CAVRA_CONNECTORS__HOOK__EVENTS__0"] = "session.failed",
        };
        Installation = await RunningInstallation.StartAsync(workerCount: 1, settings, "--policy", "team");
        Client = new(Installation);
        await RunCliAsync("policy", "preset", "team");
        var authority = (await RunCliAsync("host", "ca")).Split('\n').First(line => line.Contains(" AAAA", StringComparison.Ordinal)).Trim();
        var web = Hosts["web-1"];
        await SetupProgramRunner.RunAsync(web.Root, "sh", "-ec", Configure, "sh", authority);
        _systemd = await HostSystemd.BootAsync(Hosts, "web-1");
        string[] add = ["host", "add", "--user", "deploy", "--env", "prod", "--yes"];
        await RunCliAsync([.. add, $"web-1={web.Address}", "--port", "2222", "--key-file", Hosts.KeyFile]);
        await RunCliAsync([.. add, $"signed={web.Address}", "--port", "2222", "--certificate"]);
        await RunCliAsync([.. add, .. Hosts.All.Skip(1).Select(host => $"{host.Name}={host.Address}"), "--key-file", Hosts.KeyFile]);
    }

    public async ValueTask DisposeAsync()
    {
        await (_systemd?.DisposeAsync() ?? default);
        Client?.Dispose();
        await (Installation?.DisposeAsync() ?? default);
        await (Failures?.DisposeAsync() ?? default);
        await (Hosts?.DisposeAsync() ?? default);
    }

    internal Task<string> RunCliAsync(params string[] arguments) =>
        SystemTestCliRunner.RunSuccessfulCommandAsync(Installation, Installation.Data.Root, arguments);

    /// <summary>Runs a script as root on the host with systemd.</summary>
    internal Task<string> RunOnWebAsync(string script) => _systemd!.RunAsync(script);

    internal async Task<long> StartAsync(string runbook)
    {
        var id = $"rb-{Guid.NewGuid():N}";
        await Client.PutRunbookAsync(id, runbook);
        return await Client.StartSessionAsync(id, id, "prod-standard");
    }

    internal async Task<long> UndoAsync(long run) =>
        JsonNode.Parse(await RunCliAsync("run", "undo", $"{run}", "-o", "json"))!["session_id"]!.GetValue<long>();

    /// <summary>Waits until the run ends or needs a person, and checks its state.</summary>
    internal async Task<JsonNode> WaitForAsync(long run, string state)
    {
        var session = await Client.WaitUntilSettledAsync(run);
        // The report is costly, so only the nightly run prints it for a run that went as expected.
        if (session["state"]!.ToString() != state || NightlyRun.IsActive)
        {
            var report = await RunCliAsync("run", "show", $"{run}") + await RunCliAsync("run", "logs", $"{run}");
            TestContext.Current.TestOutputHelper!.WriteLine(report);
        }

        session["state"]!.ToString().ShouldBe(state);
        return session;
    }

    /// <summary>Approves one request, after which the run must reach the state without asking again.</summary>
    internal async Task<JsonNode> ApproveAsync(long run, string state)
    {
        await ApproveWithoutWaitingAsync(run);
        return await WaitForAsync(run, state);
    }

    internal async Task ApproveWithoutWaitingAsync(long run) =>
        await Client.ApprovePendingRequestAsync(await WaitForAsync(run, "waiting_for_approval"));
}
