using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Hosts;

/// <summary>
/// A host with its own network, on which systemd runs the distribution's <c>ssh.service</c>. It is in the inventory as <c>gate</c> with a key,
/// and as <c>gate-signed</c> with certificates. It starts on first use. Only the nightly run enables its <c>ufw</c>.
/// </summary>
public sealed class LockoutHost : IAsyncDisposable
{
    internal const string Password = "gate-Pw-4711";
    private const string Name = "gate";
    private SshHostFixture? _hosts;
    private HostSystemd? _systemd;
    private bool _usesSocket;

    /// <summary>The file that exists until a guard has finished, as a path on this machine.</summary>
    internal string BootUnitPath => Path.Combine(Root, "etc/systemd/system/cavra-guard-boot.service");

    private string Root => _hosts![Name].Root;

    /// <summary>Starts the host if necessary, and returns its state.</summary>
    /// <param name="usesSocket">Whether systemd listens for sshd, on the port that a generator reads from its configuration.</param>
    internal async Task<string> PrepareAsync(NginxHostFixture site, bool usesSocket = false)
    {
        Assert.SkipUnless(File.Exists("/lib/systemd/system/ssh.service"), "needs Debian's ssh.service");
        if (_hosts is null)
            await StartAsync(site);
        if (usesSocket != _usesSocket)
            await RunAsync($"/lockout listen {(usesSocket ? "socket" : "service")}");
        _usesSocket = usesSocket;
        return await ReadStateAsync();
    }

    /// <summary>Lists the access files, the network rules and the traces of guards.</summary>
    internal Task<string> ReadStateAsync() => RunAsync("/lockout state");

    /// <summary>Runs a script as root, as on the host's console.</summary>
    internal Task<string> RunAsync(string script) => _systemd!.RunAsync(script);

    /// <summary>Returns a command's output from a new login with the OpenSSH client, or an empty string if that fails.</summary>
    internal async Task<string> LogInAsync(string command = "sudo -n whoami")
    {
        const string Script = "ssh -F \"$1\" -p 2222 -o ControlPath=none -o ConnectTimeout=5 \"$2\" \"$3\" </dev/null 2>/dev/null || true";
        return (await SetupProgramRunner.RunAsync("/", "sh", "-c", Script, "sh", _hosts!.SshConfigPath, Name, command)).Trim();
    }

    /// <summary>Kills every process at once, and boots again. Network rules stay, like rules that a host loads when it starts.</summary>
    internal async Task CutPowerAsync()
    {
        await StopAsync();
        File.Delete(Path.Combine(Root, "started"));
        await BootAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await (_hosts?.DisposeAsync() ?? default);
    }

    private async Task StartAsync(NginxHostFixture site)
    {
        _hosts = await SshHostFixture.StartAsync(
            new SshHostOptions(Name) { Password = Password, Sudoers = "Defaults !fqdn\ndeploy ALL=(ALL) NOPASSWD: ALL" });
        var script = Path.Combine(WorkingCopy.Root, "tests/System/Hosts/lockout-host.sh");
        await SetupProgramRunner.RunAsync(Root, script, "install", await site.RunOnWebAsync("cat /etc/ssh/ca.pub"));
        await SetupProgramRunner.RunAsync(Root, script, "firewalls");
        await BootAsync();
        if (NightlyRun.IsActive)
            await RunAsync("ufw default allow incoming && ufw --force enable && iptables -F ufw-track-input");
        string[] add = ["host", "add", "--user", "deploy", "--env", "prod", "--yes", "--port", "2222"];
        await site.RunCliAsync([.. add, $"{Name}={_hosts[Name].Address}", "--key-file", _hosts.KeyFile]);
        await site.RunCliAsync([.. add, $"{Name}-signed={_hosts[Name].Address}", "--certificate"]);
    }

    private async Task BootAsync() => _systemd = await HostSystemd.BootAsync(_hosts!, Name);

    private async Task StopAsync()
    {
        await (_systemd?.DisposeAsync() ?? default);
        _systemd = null;
    }
}
