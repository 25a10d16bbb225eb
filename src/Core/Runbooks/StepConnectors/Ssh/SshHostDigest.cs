using System.Security.Cryptography;
using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>
/// Hashes the SSH client configuration for a host and its jump hosts. The server compares a worker's hash with the inventory's to detect
/// that the host of an open login has changed.
/// </summary>
public static class SshHostDigest
{
    public static string ForPlannedHost(PlannedHost host)
    {
        var files = host.ConnectionChain.SelectMany(hop => SshClientConfigBuilder.BuildSingleHostFiles(hop)).Select(file => file.Text);
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', files))));
    }

    /// <summary>Returns the hash for an inventory host, or null if a run in the environment can no longer connect to that host.</summary>
    public static string? ForInventoryHost(string name, IReadOnlyDictionary<string, InventoryHost> inventory, TargetEnvironment environment)
    {
        if (inventory.GetValueOrDefault(name) is not { MissingSince: null } host || host.Environment != environment)
            return null;
        var visited = new HashSet<string>(StringComparer.Ordinal) { name };
        for (var jump = host.JumpHost; jump is not null; jump = inventory[jump].JumpHost)
        {
            if (!inventory.ContainsKey(jump) || !visited.Add(jump)) return null;
        }

        string? problem = null;
        return new StepHostResolver(inventory, environment).ToPlannedHost(host, ref problem) is { } planned ? ForPlannedHost(planned) : null;
    }
}
