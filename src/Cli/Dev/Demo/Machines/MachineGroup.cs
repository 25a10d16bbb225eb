using System.Collections.Concurrent;
using System.Diagnostics;

namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>Starts and stops a group of demo hosts that share one network and one directory.</summary>
/// <param name="folder">The absolute path of the directory that holds each host's root directory and the shared SSH client key.</param>
internal sealed class MachineGroup(string folder)
{
    private static readonly string[] Programs =
        ["ip", "unshare", "setsid", "setpriv", "pivot_root", "sshd", "ssh-keygen", "openssl", "service", "start-stop-daemon"];
    private readonly ConcurrentDictionary<string, Process> _tied = [];
    private IReadOnlyList<MachineSetup> _setups = [];
    private MachineNetwork? _network;

    /// <summary>Whether the hosts stop when the current process exits.</summary>
    internal bool IsTied { get; init; }

    /// <summary>The path of the private key that logs in as <see cref="Machine.User"/> on every host.</summary>
    internal string KeyFile => Path.Combine(folder, "key");

    /// <summary>Verifies that the process runs as root, which starting and stopping hosts requires.</summary>
    /// <exception cref="MachineException">The process is not running as root.</exception>
    internal static void CheckRoot()
    {
        if (!Environment.IsPrivilegedProcess)
            throw new MachineException("demo_needs_root", "Demo hosts require root to create network interfaces and file systems.");
    }

    /// <summary>Verifies that the process runs as root and that all required programs are installed.</summary>
    /// <exception cref="MachineException">A prerequisite is not met.</exception>
    internal static void CheckNeeds()
    {
        CheckRoot();
        foreach (var program in Programs) SystemProgram.Find(program);
    }

    internal string Root(string name) => Path.Combine(folder, name);

    /// <summary>Starts each host that is not already running and responsive. Returns when all hosts accept SSH connections.</summary>
    /// <exception cref="MachineException">A host could not be started.</exception>
    internal async Task<IReadOnlyList<Machine>> StartAsync(IReadOnlyList<MachineSetup> setups, CancellationToken cancellationToken)
    {
        CheckNeeds();
        Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        await File.WriteAllTextAsync(Path.Combine(folder, "boot.sh"), MachineText.Read("boot.sh"), cancellationToken);
        if (!File.Exists(KeyFile + ".pub"))
        {
            File.Delete(KeyFile);
            await SystemProgram.RunAsync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "cavra-demo", "-f", KeyFile], cancellationToken);
        }

        _setups = setups;
        _network = MachineNetwork.Find(folder);
        if (_network is null)
        {
            // Stop any hosts left from a deleted network, because they can no longer be reached.
            await MachineProcess.EndAllAsync(folder, cancellationToken);
            _network = await MachineNetwork.CreateAsync(folder, cancellationToken);
        }

        await Task.WhenAll(setups.Select(s => EnsureAsync(_network, s, cancellationToken)));
        Machine[] machines =
            [.. setups.Select(s => new Machine(s.Name, _network.AddressOf(s.Number), MachineFiles.HostKeyOf(Root(s.Name)), KeyFile))];
        await MachineLogin.WriteAsync(folder, _network.Gateway, machines, cancellationToken);
        return machines;
    }

    /// <summary>Kills a host immediately and keeps its files.</summary>
    internal async Task EndAsync(string name, CancellationToken cancellationToken)
    {
        await MachineProcess.EndAsync(Root(name), cancellationToken);
        if (_tied.TryRemove(name, out var process)) process.Dispose();
    }

    /// <summary>Restarts a host that was killed.</summary>
    internal Task RestartAsync(string name, CancellationToken cancellationToken) =>
        EnsureAsync(_network!, _setups.Single(s => s.Name == name), cancellationToken);

    /// <summary>Stops all hosts and removes their network. Their files, including keys, are kept.</summary>
    /// <returns>Whether the group had a network.</returns>
    internal async Task<bool> StopAsync(CancellationToken cancellationToken)
    {
        // The directory may have been renamed since the network was created, so fall back to a lookup by host address.
        var network = MachineNetwork.Find(folder) ?? (MachineProcess.AddressIn(folder) is { } address ? MachineNetwork.Around(address) : null);
        if (network is null && !Directory.Exists(folder)) return false;
        await MachineProcess.EndAllAsync(folder, cancellationToken);
        foreach (var process in _tied.Values) process.Dispose();
        _tied.Clear();
        if (network is not null) await network.RemoveAsync(cancellationToken);
        return network is not null;
    }

    /// <summary>Stops all hosts and deletes their network and files.</summary>
    /// <returns>Whether there was anything to remove.</returns>
    internal async Task<bool> RemoveAsync(CancellationToken cancellationToken)
    {
        var ran = await StopAsync(cancellationToken);
        if (!Directory.Exists(folder)) return ran;
        Directory.Delete(folder, recursive: true);
        return true;
    }

    private async Task EnsureAsync(MachineNetwork network, MachineSetup setup, CancellationToken cancellationToken)
    {
        var root = Root(setup.Name);
        if (await MachineProbe.StillAnswersAsync(network, setup.Number, () => MachineProcess.Find(root) != 0, cancellationToken)) return;
        await MachineProcess.EndAsync(root, cancellationToken);
        if (!Directory.Exists(root))
            await MachineFiles.CreateAsync(root, setup, await File.ReadAllTextAsync(KeyFile + ".pub", cancellationToken), cancellationToken);
        // Rewrite `/etc/hosts` on every start, because the subnet may have changed.
        var names = string.Concat(_setups.Select(s => $"{network.AddressOf(s.Number)} {s.Name}\n"));
        await File.WriteAllTextAsync(Path.Combine(root, "etc/hosts"), "127.0.0.1 localhost\n" + names, cancellationToken);

        var process = await MachineProcess.StartAsync(
            root, network.AddressOf(setup.Number) + "/24", id => network.AttachAsync(id, setup.Number, cancellationToken), IsTied, cancellationToken);
        var answers = await MachineProbe.WaitAsync(network, setup.Number, () => !process.HasExited, cancellationToken);
        if (answers && IsTied)
        {
            _tied[setup.Name] = process;
            return;
        }

        process.Dispose();
        if (answers) return;
        await MachineProcess.EndAsync(root, cancellationToken);
        throw new MachineException("demo_host_failed", $"The SSH server on {setup.Name} is not responding. See {root}/var/log/auth.log");
    }
}
