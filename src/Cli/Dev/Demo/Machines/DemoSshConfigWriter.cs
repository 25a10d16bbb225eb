namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>
/// Writes the <c>ssh_config</c> and <c>known_hosts</c> files that let users log in to demo hosts with
/// <c>ssh -F FOLDER/ssh_config web-1</c>.
/// </summary>
internal static class DemoSshConfigWriter
{
    internal static string GetConfigPath(string folder) => Path.Combine(folder, "ssh_config");

    internal static async Task WriteAsync(string folder, string gateway, IReadOnlyList<RunningDemoHost> machines, CancellationToken cancellationToken)
    {
        var knownHosts = Path.Combine(folder, "known_hosts");
        await File.WriteAllLinesAsync(knownHosts, machines.Select(m => $"{m.Address} {m.HostKey}"), cancellationToken);
        // Bind to the bridge's address so that, if the bridge is gone, ssh fails locally instead of connecting through another network.
        await File.WriteAllTextAsync(GetConfigPath(folder), $"""
            {string.Concat(machines.Select(m => $"Host {m.Name}\n  HostName {m.Address}\n"))}
            Host *
              User {RunningDemoHost.User}
              BindAddress {gateway}
              IdentityFile "{machines[0].KeyFile}"
              IdentitiesOnly yes
              UserKnownHostsFile "{knownHosts}"
              StrictHostKeyChecking yes

            """, cancellationToken);
    }
}
