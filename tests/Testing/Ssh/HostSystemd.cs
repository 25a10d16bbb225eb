using System.Diagnostics;

namespace Cavra.Actors.Testing.Ssh;

/// <summary>A real systemd in the root folder and the network of a test host. Disposing it kills all of its processes at once.</summary>
public sealed class HostSystemd : IAsyncDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);
    private readonly Process _process;
    private readonly string _root;
    private string _pid = "";

    private HostSystemd(SshHostFixture hosts, string name)
    {
        _root = hosts[name].Root;
        var script = Path.Combine(WorkingCopy.Root, "tests/WorkerAgent.Tests/Sandbox/Units/service-manager.sh");
        _process = Process.Start(new ProcessStartInfo("/bin/sh", [script, _root])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["JOIN_NETWORK"] = hosts.GetNetworkNamespace(name) },
        })!;
    }

    public static bool IsAvailable => File.Exists("/lib/systemd/systemd") && HasControlGroups;

    /// <summary>Whether the machine has control groups of version 1 or 2.</summary>
    public static bool HasControlGroups => Directory.Exists("/sys/fs/cgroup/systemd") || File.Exists("/sys/fs/cgroup/cgroup.controllers");

    public static async Task<HostSystemd> BootAsync(SshHostFixture hosts, string name)
    {
        var systemd = new HostSystemd(hosts, name);
        systemd._pid = (await systemd._process.StandardOutput.ReadLineAsync().WaitAsync(WaitTimeout))!.Trim();
        return systemd;
    }

    /// <summary>Runs a script as root, as on the host's console.</summary>
    public async Task<string> RunAsync(string script) =>
        (await SetupProgramRunner.RunAsync("/", "nsenter", "-t", _pid, "-m", "-p", "-n", "chroot", _root, "sh", "-c", script)).Trim();

    public async ValueTask DisposeAsync()
    {
        _process.StandardInput.Close();
        await _process.WaitForExitAsync().WaitAsync(WaitTimeout);
        _process.Dispose();
    }
}
