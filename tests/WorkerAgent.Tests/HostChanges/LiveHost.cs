using System.Diagnostics;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>An SSH host on which a real systemd runs the services of <c>live-services.sh</c>. It starts on first use.</summary>
public sealed class LiveHost : IAsyncDisposable
{
    internal const string AllUp = "store front app blue nginx edge lazy";
    internal const string EveryPlace = "/srv/live /var/lib/cavra-saved/kept-*";
    private const string Name = "live";
    private const int Port = 2222;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);
    private SshHostFixture? _hosts;
    private Process? _systemd;
    private string _systemdPid = "";

    /// <summary>Resets the host's files and services.</summary>
    internal async Task<HostChangeRig> CreateRigAsync(SandboxFixture sandbox)
    {
        Assert.SkipUnless(HostSystemd.IsAvailable, "needs systemd and control groups");
        TestPrograms.RequireInUsr("/usr/sbin/nginx");
        TestPrograms.RequireInUsr("/usr/bin/dbus-daemon");
        if (_hosts is null)
            await StartAsync();
        await RunAsync("/live reset");
        return new(sandbox, _hosts!, Name) { Port = Port };
    }

    /// <summary>Runs a script as root on the host.</summary>
    internal async Task<string> RunAsync(string script) => (await SetupProgramRunner.RunAsync(
        "/", "nsenter", "-t", _systemdPid, "-m", "-p", "-n", "chroot", _hosts![Name].Root, "sh", "-ec", script)).Trim();

    internal async Task<string> ListRunningAsync() => (await RunAsync("/live running")).ReplaceLineEndings(" ");

    /// <summary>Runs a command as root with the OpenSSH client, and returns its exit code.</summary>
    internal async Task<int> RunWithSshAsync(string command)
    {
        var output = await SetupProgramRunner.RunAsync(
            "/", "ssh", "-F", _hosts!.SshConfigPath, "-p", $"{Port}", Name, $"sudo bash -euc '{command}' >/dev/null 2>&1; echo $?");
        return int.Parse(output, CultureInfo.InvariantCulture);
    }

    public async ValueTask DisposeAsync()
    {
        if (_systemd is not null)
        {
            _systemd.StandardInput.Close();
            await _systemd.WaitForExitAsync().WaitAsync(WaitTimeout);
            _systemd.Dispose();
        }

        await (_hosts?.DisposeAsync() ?? default);
    }

    private async Task StartAsync()
    {
        _hosts = await SshHostFixture.StartAsync(new SshHostOptions(Name) { Sudoers = "Defaults !fqdn\ndeploy ALL=(ALL) NOPASSWD: ALL" });
        var tests = Path.Combine(WorkingCopy.Root, "tests/WorkerAgent.Tests");
        await SetupProgramRunner.RunAsync(_hosts[Name].Root, "bash", $"{tests}/HostChanges/live-services.sh", "install");
        _systemd = Process.Start(new ProcessStartInfo("/bin/sh", [$"{tests}/Sandbox/Units/service-manager.sh", _hosts[Name].Root])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["JOIN_NETWORK"] = _hosts.GetNetworkNamespace(Name) },
        })!;
        _systemdPid = (await _systemd.StandardOutput.ReadLineAsync().WaitAsync(WaitTimeout))!.Trim();
    }
}
