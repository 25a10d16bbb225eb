using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Compose;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.SystemTests.Upgrades;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Docker;
using Cavra.Actors.Testing.Kubernetes;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Tests.Execution;

namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>
/// A server under <c>team</c>, and one prod target of each kind. A scenario adds its target under a name of its own, so that scenarios
/// share no lock. With <c>CAVRA_FORMER</c>, the server and worker are those of another build.
/// </summary>
public sealed class ScenarioTargets : IAsyncLifetime
{
    internal const string ClusterName = "prod-eu";
    internal const int MaxConcurrentScenarios = 6;

    /// <summary>Two hosts without systemd, for changes to the same path on both.</summary>
    internal static readonly string[] PlainHosts = ["one", "two"];

    private const string WebHost = "web";

    private const string AddUnits = """
        mkdir -p etc/systemd/system/started.service.wants; cd etc/systemd/system
        printf '[Unit]\nBefore=started.service\n[Service]\nType=notify\nRuntimeDirectory=sshd\nExecStart=/usr/sbin/sshd -D -p 2222\n' >login.service
        printf '[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStartPre=/bin/grep -qv broken /home/deploy/%%i/version\n' >app@.service
        printf 'ExecStartPre=/bin/cp /home/deploy/%%i/version /run/%%i\nExecStart=/bin/sleep infinity\n' >>app@.service
        ln -s ../login.service started.service.wants/
        ln -s /dev/null systemd-tmpfiles-setup.service
        """;

    private const string FillHome = """
        cd; printf '#!/bin/sh\necho applied >>migrations.log\nexit $1\n' >migrate; chmod +x migrate
        for setting in user.name=dev user.email=dev@example.org init.defaultBranch=main pull.rebase=false protocol.file.allow=always; do
          git config --global "${setting%=*}" "${setting#*=}"
        done
        git init -q theme; cd theme
        for version in 1 2; do echo $version >style; git add .; git commit -qm "Theme $version"; done
        """;

    private readonly MariaDbServer _mariaDb = new();
    private SshHostFixture? _hosts;
    private HostSystemd? _systemd;
    private DockerHost? _docker;
    private TargetPostgresServer? _postgres;
    private UnixSocketTcpProxy? _mariaDbProxy;
    private RealKubernetesFixture _cluster = null!;
    private JsonObject _dockerEntry = null!;

    internal static string? SkipReason { get; } = ComposeFixture.SkipReason ?? MariaDbServer.SkipReason ?? KubernetesPrograms.SkipReason
        ?? (HostSystemd.IsAvailable ? null : "needs systemd and control groups");

    internal RunningInstallation Installation { get; private set; } = null!;

    internal RetryingSessionClient Client { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        if (SkipReason is not null)
            return;
        await Task.WhenAll(StartCavraAsync(), StartWebHostAsync(), StartDockerAsync(), StartDatabasesAsync(), StartClusterAsync());
        await _docker!.AddToAsync(Installation);
        using var admin = Installation.CreateClient("admin");
        _dockerEntry = (await admin.GetFromJsonAsync<JsonObject>($"/api/v1/hosts/{DockerHost.Name}"))!;
        await PutCredentialAsync("cred-web", await File.ReadAllTextAsync(_hosts!.KeyFile));
        await PutCredentialAsync("cred-read", _postgres!.Password);
        await PutCredentialAsync("cred-write", _postgres.Password);
        var kubeconfig = Path.Combine(Installation.Data.Root, "kubeconfig");
        await File.WriteAllTextAsync(kubeconfig, _cluster.CreateKubeconfig(_cluster.AdminToken));
        await SystemTestCliRunner.RunSuccessfulCommandAsync(
            Installation, Installation.Data.Root, "kube", "add", ClusterName, "--environment", "prod", "--kubeconfig", kubeconfig);
    }

    public async ValueTask DisposeAsync()
    {
        Client?.Dispose();
        _mariaDbProxy?.Dispose();
        foreach (var part in new IAsyncDisposable?[] { Installation, _systemd, _hosts, _docker, _postgres, _mariaDb })
            await (part?.DisposeAsync() ?? default);
    }

    internal Task AddHostAsync(string name, bool hasDocker) => PutAsync($"hosts/{name}", new JsonObject
    {
        ["environment"] = "prod",
        ["address"] = hasDocker ? _docker!.Address : _hosts![WebHost].Address,
        ["port"] = 2222,
        ["user"] = "deploy",
        ["key_credential"] = hasDocker ? "cred-key" : "cred-web",
        ["host_keys"] = hasDocker ? _dockerEntry["host_keys"]!.DeepClone() : new JsonArray(_hosts![WebHost].HostKey),
    });

    internal Task AddPlainHostAsync(string name, string host) => PutAsync($"hosts/{name}", new JsonObject
    {
        ["environment"] = "prod",
        ["address"] = _hosts![host].Address,
        ["user"] = "deploy",
        ["key_credential"] = "cred-web",
        ["host_keys"] = new JsonArray(_hosts[host].HostKey),
    });

    internal async Task<string> RunOnPlainHostAsync(string host, string script) => (await _hosts!.RunCommandAsync(host, $"set -e; {script}")).Output;

    internal Task AddDatabaseAsync(string name, bool isPostgres) => PutAsync($"databases/{name}", new JsonObject
    {
        ["environment"] = "prod",
        ["url"] = isPostgres ? $"postgresql://127.0.0.1:{_postgres!.Port}/postgres" : $"mariadb://127.0.0.1:{_mariaDbProxy!.Port}/{name}",
        ["read_user"] = $"{name}read",
        ["read_credential"] = "cred-read",
        ["write_user"] = $"{name}write",
        ["write_credential"] = "cred-write",
        ["allow_previews"] = true,
    });

    internal string FormatCreateUsers(bool isPostgres, params string[] users) =>
        string.Concat(users.Select(user => $"CREATE USER {user} {(isPostgres ? "PASSWORD" : "IDENTIFIED BY")} '{_postgres!.Password}';\n"));

    internal Task<string> RunOnHostAsync(string script, bool hasDocker) => hasDocker ? _docker!.RunAsync(script) : _systemd!.RunAsync($"""
        umask 022; setpriv --reuid=deploy --regid=$(id -g deploy) --init-groups env -i HOME=/home/deploy PATH=/usr/bin sh -es <<'SCRIPT'
        {script}
        SCRIPT
        """);

    /// <summary>Runs statements as the administrator, and returns the rows with tabs between their values.</summary>
    internal Task<string> RunSqlAsync(string sql, bool isPostgres) => isPostgres
        ? SetupProgramRunner.RunAsync(
            "/", "env", $"PGPASSWORD={_postgres!.Password}", "psql", "-XqAt", "-F", "\t", "-P", "null=NULL", "-h", "127.0.0.1",
            "-p", $"{_postgres.Port}", "-U", "owner", "-c", sql, "postgres")
        : SetupProgramRunner.RunAsync("/", "mariadb", "--no-defaults", "-NB", "-S", _mariaDb.SocketPath, "-u", _mariaDb.User, "-e", sql);

    internal Task<string> RunInNamespaceAsync(string script, string name) => SetupProgramRunner.RunAsync(
        "/", "env", $"HOME={_cluster.Folder}", $"KUBECONFIG={_cluster.AdminKubeconfigFile}", "sh", "-ec",
        $"kubectl() {{ '{KubernetesPrograms.Folder}/kubectl' -n {name} \"$@\"; }}\n{script}");

    private async Task StartCavraAsync()
    {
        var settings = new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_SANDBOX__NETWORK_ALLOW"] = "127.0.0.1",
            ["PATH"] = $"{KubernetesPrograms.Folder}:{Environment.GetEnvironmentVariable("PATH")}",
        };
        Installation = await RunningInstallation.StartAsync(
            FormerVersionFactAttribute.Programs ?? RunningCluster.BinariesRoot, Directory.CreateTempSubdirectory("cavra-").FullName,
            workerCount: 1, startedWorkerCount: 1, settings, "--policy", "team", "--max-concurrency", $"{MaxConcurrentScenarios}");
        Client = new(Installation);
    }

    private async Task StartWebHostAsync()
    {
        _hosts = await SshHostFixture.StartAsync(
        [
            new SshHostOptions(WebHost) { Sudoers = "Defaults !fqdn\ndeploy ALL=(ALL) NOPASSWD: ALL" },
            .. PlainHosts.Select(name => new SshHostOptions(name)),
        ]);
        await SetupProgramRunner.RunAsync(_hosts[WebHost].Root, "sh", "-ec", AddUnits);
        _systemd = await HostSystemd.BootAsync(_hosts, WebHost);
        await RunOnHostAsync(FillHome, hasDocker: false);
    }

    private async Task StartDockerAsync()
    {
        _docker = await DockerHost.StartAsync();
        await _docker.RunAsync("""
            /opt/release shop:1 1; /opt/release shop:2 2; /opt/release shop:4 4 crashing
            for tag in 1 2 4; do docker pull -q 127.0.0.1:5000/shop:$tag; done
            """);
    }

    private async Task StartDatabasesAsync()
    {
        _postgres = await TargetPostgresServer.StartAsync();
        await _mariaDb.InitializeAsync();
        _mariaDbProxy = new(_mariaDb.SocketPath);
    }

    private async Task StartClusterAsync()
    {
        _cluster = await RealKubernetesFixture.GetSharedAsync();
        await _cluster.StartControllerManagerAsync();
    }

    private async Task PutCredentialAsync(string id, string value)
    {
        using var content = new ByteArrayContent(Encoding.UTF8.GetBytes(value));
        content.Headers.ContentType = new("application/octet-stream");
        await PutAsync($"credentials/{id}?scope=prod", content);
    }

    private async Task PutAsync(string path, JsonObject body)
    {
        using var content = JsonContent.Create(body);
        await PutAsync(path, content);
    }

    private async Task PutAsync(string path, HttpContent content)
    {
        using var admin = Installation.CreateClient("admin");
        using var response = await admin.PutAsync(new Uri($"/api/v1/{path}", UriKind.Relative), content);
        response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
    }
}
