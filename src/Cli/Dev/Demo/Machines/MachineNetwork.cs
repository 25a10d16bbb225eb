namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>
/// A bridge with a /24 of its own, to which hosts are attached. The folder that it belongs to is kept in its alias, so that it is found again
/// without a file that could be outdated.
/// </summary>
/// <param name="Number">Which of the possible networks it is: fixes the bridge's name and the addresses.</param>
internal sealed record MachineNetwork(int Number)
{
    private const string Devices = "/sys/class/net";
    private const string BridgePrefix = "cavra";
    private const string LockFile = "/run/cavra-networks.lock";
    private const int PerRange = 100;

    // Two ranges, because a company network may route all of 10.0.0.0/8.
    private static readonly string[] Ranges = ["10.213.", "172.29."];

    /// <summary>Address of this machine on the bridge. Connections begin there, so that none leaves by another interface.</summary>
    internal string Gateway => AddressOf(1);

    private string Bridge => $"{BridgePrefix}{Number}";

    internal string AddressOf(int host) => $"{Ranges[Number / PerRange]}{77 + (Number % PerRange)}.{host}";

    /// <summary>The network of a folder; null when there is none.</summary>
    internal static MachineNetwork? Find(string folder) => All().FirstOrDefault(n => n.Folder() == folder);

    /// <summary>The network that an address is in; null when there is none.</summary>
    internal static MachineNetwork? Around(string address) =>
        All().FirstOrDefault(n => address[..address.LastIndexOf('.')] == n.Gateway[..n.Gateway.LastIndexOf('.')]);

    /// <summary>Makes a network with addresses that nothing on this machine uses or routes to.</summary>
    internal static async Task<MachineNetwork> CreateAsync(string folder, CancellationToken cancellationToken)
    {
        // Between the bridge's creation and its alias nobody else may look.
        using var held = await MachineLock.TakeAsync(LockFile, cancellationToken);
        await SweepAsync(cancellationToken);
        var taken = All().Select(n => n.Number).ToHashSet();
        foreach (var network in Enumerable.Range(0, PerRange * Ranges.Length).Where(n => !taken.Contains(n)).Select(n => new MachineNetwork(n)))
        {
            if (await network.IsRoutedAsync(cancellationToken)) continue;
            await Ip(cancellationToken, "link", "add", "name", network.Bridge, "type", "bridge");
            await Ip(cancellationToken, "address", "add", network.Gateway + "/24", "dev", network.Bridge);
            await Ip(cancellationToken, "link", "set", "dev", network.Bridge, "up");
            // Last, so that a network that is found is whole. One without an alias is swept away.
            await Ip(cancellationToken, "link", "set", "dev", network.Bridge, "alias", folder);
            return network;
        }

        var ranges = string.Join(" and ", Ranges.Select(r => r + "0.0/16"));
        throw new MachineException("demo_no_network", $"No subnet is free for the demo hosts. This machine already uses or routes to {ranges}.");
    }

    /// <summary>Gives a process's network namespace the interface <c>eth0</c>. It vanishes with the namespace.</summary>
    internal async Task AttachAsync(int process, int host, CancellationToken cancellationToken)
    {
        var port = $"{Bridge}-{host}";
        await DeletePortAsync(port, cancellationToken);
        // A host that starts again keeps its hardware address: others would go on sending to the former one for up to a minute.
        var hardware = $"02:ca:0a:00:{Number:x2}:{host:x2}";
        string[] peer = ["type", "veth", "peer", "name", "eth0", "address", hardware, "netns", $"{process}"];
        await Ip(cancellationToken, ["link", "add", "name", port, "master", Bridge, "up", .. peer]);
    }

    // The kernel clears up some time after a host's end, and one that starts again needs the name.
    private static async Task DeletePortAsync(string port, CancellationToken cancellationToken)
    {
        try
        {
            if (Directory.Exists(Path.Combine(Devices, port))) await Ip(cancellationToken, "link", "delete", "dev", port);
        }
        catch (MachineException) when (!Directory.Exists(Path.Combine(Devices, port)))
        {
            // Done by the kernel meanwhile.
        }
    }

    internal Task RemoveAsync(CancellationToken cancellationToken) => Ip(cancellationToken, "link", "delete", "dev", Bridge);

    // What is left of folders that somebody deleted, and of a maker that died before it could set the alias.
    private static async Task SweepAsync(CancellationToken cancellationToken)
    {
        foreach (var network in All())
        {
            var folder = network.Folder();
            if (Directory.Exists(folder)) continue;
            if (folder.Length > 0) await MachineProcess.EndAllAsync(folder, cancellationToken);
            // Hosts that are still attached belong to a container that shares this network and has other folders.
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
            // Removed meanwhile.
            return "";
        }
    }

    private async Task<bool> IsRoutedAsync(CancellationToken cancellationToken)
    {
        var network = AddressOf(0) + "/24";
        // Routes that contain the network, then routes inside it.
        var around = await Ip(cancellationToken, "-4", "route", "show", "table", "all", "to", "match", network);
        var inside = await Ip(cancellationToken, "-4", "route", "show", "table", "all", "to", "root", network);
        return (around + inside).Split('\n').Any(route => route.Length > 0 && !route.StartsWith("default", StringComparison.Ordinal));
    }

    private static Task<string> Ip(CancellationToken cancellationToken, params string[] arguments) =>
        SystemProgram.RunAsync("ip", arguments, cancellationToken);
}
