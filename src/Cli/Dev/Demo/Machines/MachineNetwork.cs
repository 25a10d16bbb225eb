namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>
/// A Linux bridge with its own /24 subnet, to which demo hosts attach. The owning directory is stored in the bridge's alias, so finding the
/// bridge needs no state file that could become stale.
/// </summary>
/// <param name="Number">The network's index, which determines the bridge name and the subnet.</param>
internal sealed record MachineNetwork(int Number)
{
    private const string Devices = "/sys/class/net";
    private const string BridgePrefix = "cavra";
    private const string LockFile = "/run/cavra-networks.lock";
    private const int PerRange = 100;

    // Two ranges, because a company network may route all of 10.0.0.0/8.
    private static readonly string[] Ranges = ["10.213.", "172.29."];

    /// <summary>
    /// This machine's address on the bridge. Connections bind to this address so that they cannot leave through another interface.
    /// </summary>
    internal string Gateway => AddressOf(1);

    private string Bridge => $"{BridgePrefix}{Number}";

    internal string AddressOf(int host) => $"{Ranges[Number / PerRange]}{77 + (Number % PerRange)}.{host}";

    /// <summary>Returns the network that belongs to a directory, or null if there is none.</summary>
    internal static MachineNetwork? Find(string folder) => All().FirstOrDefault(n => n.Folder() == folder);

    /// <summary>Returns the network that contains an IP address, or null if there is none.</summary>
    internal static MachineNetwork? Around(string address) =>
        All().FirstOrDefault(n => address[..address.LastIndexOf('.')] == n.Gateway[..n.Gateway.LastIndexOf('.')]);

    /// <summary>Creates a network on a subnet that this machine neither uses nor routes to.</summary>
    internal static async Task<MachineNetwork> CreateAsync(string folder, CancellationToken cancellationToken)
    {
        // Hold the lock so that no other process sees the bridge before its alias is set.
        using var held = await MachineLock.TakeAsync(LockFile, cancellationToken);
        await SweepAsync(cancellationToken);
        var taken = All().Select(n => n.Number).ToHashSet();
        foreach (var network in Enumerable.Range(0, PerRange * Ranges.Length).Where(n => !taken.Contains(n)).Select(n => new MachineNetwork(n)))
        {
            if (await network.IsRoutedAsync(cancellationToken)) continue;
            await Ip(cancellationToken, "link", "add", "name", network.Bridge, "type", "bridge");
            await Ip(cancellationToken, "address", "add", network.Gateway + "/24", "dev", network.Bridge);
            await Ip(cancellationToken, "link", "set", "dev", network.Bridge, "up");
            // Set the alias last, so that lookups find only fully configured networks. A bridge without an alias is cleaned up later.
            await Ip(cancellationToken, "link", "set", "dev", network.Bridge, "alias", folder);
            return network;
        }

        var ranges = string.Join(" and ", Ranges.Select(r => r + "0.0/16"));
        throw new MachineException("demo_no_network", $"No subnet is free for the demo hosts. This machine already uses or routes to {ranges}.");
    }

    /// <summary>
    /// Adds an <c>eth0</c> interface, connected to the bridge, to a process's network namespace. The interface is deleted with the
    /// namespace.
    /// </summary>
    internal async Task AttachAsync(int process, int host, CancellationToken cancellationToken)
    {
        var port = $"{Bridge}-{host}";
        await DeletePortAsync(port, cancellationToken);
        // Reuse the MAC address across restarts. Otherwise, peers would keep sending to the old address for up to a minute.
        var hardware = $"02:ca:0a:00:{Number:x2}:{host:x2}";
        string[] peer = ["type", "veth", "peer", "name", "eth0", "address", hardware, "netns", $"{process}"];
        await Ip(cancellationToken, ["link", "add", "name", port, "master", Bridge, "up", .. peer]);
    }

    // The kernel deletes a stopped host's bridge port only after a delay, but a restarting host needs the port name now.
    private static async Task DeletePortAsync(string port, CancellationToken cancellationToken)
    {
        try
        {
            if (Directory.Exists(Path.Combine(Devices, port))) await Ip(cancellationToken, "link", "delete", "dev", port);
        }
        catch (MachineException) when (!Directory.Exists(Path.Combine(Devices, port)))
        {
            // The kernel deleted the port in the meantime.
        }
    }

    internal Task RemoveAsync(CancellationToken cancellationToken) => Ip(cancellationToken, "link", "delete", "dev", Bridge);

    // Removes networks whose directory was deleted, or whose creator died before setting the alias.
    private static async Task SweepAsync(CancellationToken cancellationToken)
    {
        foreach (var network in All())
        {
            var folder = network.Folder();
            if (Directory.Exists(folder)) continue;
            if (folder.Length > 0) await MachineProcess.EndAllAsync(folder, cancellationToken);
            // Keep a bridge that still has hosts attached. They belong to a container that shares this network but has a different file
            // system.
            var ports = Directory.GetFileSystemEntries(Path.Combine(Devices, network.Bridge, "brif"));
            if (ports.Length == 0) await network.RemoveAsync(cancellationToken);
        }
    }

    private static IEnumerable<MachineNetwork> All() =>
        from device in Directory.GetFileSystemEntries(Devices, BridgePrefix + "*")
        where Directory.Exists(Path.Combine(device, "bridge"))
        let number = Path.GetFileName(device)[BridgePrefix.Length..]
        where int.TryParse(number, out var value) && value < PerRange * Ranges.Length
        select new MachineNetwork(int.Parse(number));

    private string Folder()
    {
        try
        {
            return File.ReadAllText(Path.Combine(Devices, Bridge, "ifalias")).Trim();
        }
        catch (IOException)
        {
            // The bridge was removed in the meantime.
            return "";
        }
    }

    private async Task<bool> IsRoutedAsync(CancellationToken cancellationToken)
    {
        var network = AddressOf(0) + "/24";
        // Check routes that contain the subnet, then routes within the subnet.
        var around = await Ip(cancellationToken, "-4", "route", "show", "table", "all", "to", "match", network);
        var inside = await Ip(cancellationToken, "-4", "route", "show", "table", "all", "to", "root", network);
        return (around + inside).Split('\n').Any(route => route.Length > 0 && !route.StartsWith("default", StringComparison.Ordinal));
    }

    private static Task<string> Ip(CancellationToken cancellationToken, params string[] arguments) =>
        SystemProgram.RunAsync("ip", arguments, cancellationToken);
}
