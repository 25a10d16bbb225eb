using System.Diagnostics;
using System.Net.Http.Json;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.Testing.Docker;

/// <summary>An SSH host with a real Docker Engine, Compose and a registry. <c>/opt/release</c> publishes images there.</summary>
/// <remarks><c>CAVRA_TEST_COMPOSE</c> names a <c>docker-compose</c> executable that replaces the unpacked one.</remarks>
public sealed class DockerHost : IAsyncDisposable
{
    public const string Name = "dock";
    private const int Port = 2222;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);
    private static readonly string Programs = Path.Combine(
        Environment.GetEnvironmentVariable("XDG_CACHE_HOME") ?? Path.Combine(Environment.GetEnvironmentVariable("HOME") ?? "", ".cache"),
        "cavra/docker");

    private readonly SshHostFixture _hosts;
    private readonly Process _process;

    private DockerHost(SshHostFixture hosts, string authority)
    {
        _hosts = hosts;
        var script = Path.Combine(WorkingCopy.Root, "tests/Testing/Docker/docker-host.sh");
        _process = Process.Start(new ProcessStartInfo("bash", [script, hosts[Name].Root, hosts.GetNetworkNamespace(Name), Programs, authority])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
    }

    public static bool IsInstalled => File.Exists(Path.Combine(Programs, "installed"));

    /// <param name="authority">The public key that signs login certificates.</param>
    public static async Task<DockerHost> StartAsync(string authority = "")
    {
        var hosts = await SshHostFixture.StartAsync(new SshHostOptions(Name) { Sudoers = "Defaults !fqdn\ndeploy ALL=(ALL) NOPASSWD: ALL" });
        var host = new DockerHost(hosts, authority);
        if (await host._process.StandardOutput.ReadLineAsync().WaitAsync(WaitTimeout) == "ready")
            return host;
        await host.DisposeAsync();
        throw new InvalidOperationException("Docker did not start. The test run's standard error has the reason");
    }

    public string Address => _hosts[Name].Address;

    /// <summary>Adds the host to prod, and selects the <c>team</c> preset.</summary>
    public async Task AddToAsync(RunningInstallation installation)
    {
        using var admin = installation.CreateClient("admin");
        using var key = new ByteArrayContent(await File.ReadAllBytesAsync(_hosts.KeyFile));
        key.Headers.ContentType = new("application/octet-stream");
        using var stored = await admin.PutAsync(new Uri("/api/v1/credentials/cred-key?scope=prod", UriKind.Relative), key);
        stored.EnsureSuccessStatusCode();
        string[] keys = [_hosts[Name].HostKey];
        var host = new { address = Address, port = Port, user = "deploy", environment = "prod", key_credential = "cred-key", host_keys = keys };
        using var added = await admin.PutAsJsonAsync($"/api/v1/hosts/{Name}", host);
        added.EnsureSuccessStatusCode();
        using var chosen = await admin.PostAsJsonAsync("/api/v1/policy/preset", new { preset = "team" });
        chosen.EnsureSuccessStatusCode();
    }

    /// <summary>Runs a script as <c>deploy</c> over a new <c>ssh</c> login, and returns its output.</summary>
    public async Task<string> RunAsync(string script) =>
        (await SetupProgramRunner.RunAsync("/", "ssh", "-n", "-F", _hosts.SshConfigPath, "-p", $"{Port}", Name, $"set -e\n{script}")).Trim();

    public async ValueTask DisposeAsync()
    {
        _process.StandardInput.Close();
        await _process.WaitForExitAsync().WaitAsync(WaitTimeout);
        _process.Dispose();
        await _hosts.DisposeAsync();
    }
}
