using System.Diagnostics;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox.Units;

/// <summary>
/// Runs a real systemd in separate namespaces, with units that tests can start. systemd stops on dispose or when this process exits.
/// </summary>
public sealed class SystemdFixture : IAsyncLifetime
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(120);
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-systemd-").FullName;
    private Process? _process;

    /// <summary>Why systemd tests cannot run on this machine, or null if they can.</summary>
    internal static string? SkipReason { get; } =
        !Environment.IsPrivilegedProcess ? "a systemd of its own needs root"
        : !File.Exists("/lib/systemd/systemd") ? "systemd is not installed"
        : Testing.Ssh.HostSystemd.HasControlGroups ? null
        : "this machine has no control groups for it";

    /// <summary>The path of a script that runs <c>systemctl</c> against this systemd instance.</summary>
    internal string SystemctlPath => Path.Combine(_folder, "systemctl");

    public async ValueTask InitializeAsync()
    {
        if (SkipReason is not null)
            return;
        var root = Path.Combine(_folder, "root");
        var units = Directory.CreateDirectory(Path.Combine(root, "etc/systemd/system")).FullName;
        const string service = "[Service]\nExecStart=/bin/sleep infinity\nExecReload=/bin/touch /reloaded\n";
        foreach (var name in new[] { "web", "db" })
            await File.WriteAllTextAsync(Path.Combine(units, name + ".service"), service);
        await File.WriteAllTextAsync(Path.Combine(units, "broken.service"), "[Service]\nType=oneshot\nExecStart=/bin/false\n");
        var script = Path.Combine(_folder, "service-manager.sh");
        await using (var source = typeof(SystemdFixture).Assembly.GetManifestResourceStream("service-manager.sh")!)
        await using (var file = File.Create(script))
            await source.CopyToAsync(file);
        _process = Process.Start(
            new ProcessStartInfo("/bin/sh", [script, root])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                UseShellExecute = false,
            }
        )!;
        var systemdPid = await _process.StandardOutput.ReadLineAsync().WaitAsync(WaitTimeout);
        systemdPid.ShouldNotBeNull("systemd did not start");
        await File.WriteAllTextAsync(SystemctlPath, $"#!/bin/sh\nexec nsenter -t {systemdPid} -m -p chroot {root} systemctl \"$@\"\n");
        File.SetUnixFileMode(SystemctlPath, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
        {
            _process.StandardInput.Close();
            await _process.WaitForExitAsync().WaitAsync(WaitTimeout);
            _process.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
    }
}

/// <summary>
/// Marks a test that uses a <see cref="SystemdFixture"/>. The test is skipped, with a reason, if systemd cannot run on this machine.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ServiceManagerFactAttribute : FactAttribute
{
    public ServiceManagerFactAttribute() => Skip = SystemdFixture.SkipReason;
}
