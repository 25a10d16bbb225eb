using System.Text.Json.Serialization;
using Cavra.Actors.Databases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Access;

/// <summary>The facts about a host, cluster or database that decide who has access to it.</summary>
/// <param name="Kind">One of <see cref="Kinds"/>.</param>
/// <param name="Labels">The labels, including <c>environment</c>.</param>
/// <param name="Identities">Values that identify the system behind the name, such as its address and host keys.</param>
public sealed record AccessTarget(string Kind, string Name, ImmutableSortedDictionary<string, string> Labels, ImmutableArray<string> Identities)
{
    public const string HostKind = "host";
    public const string ClusterKind = "cluster";
    public const string DatabaseKind = "database";

    public static readonly ImmutableArray<string> Kinds = [HostKind, ClusterKind, DatabaseKind];

    /// <summary>The target's name in an <see cref="AccessScope"/>.</summary>
    [JsonIgnore]
    public string Key => CreateKey(Kind, Name);

    public static string CreateKey(string kind, string name) => $"{kind} {name}";

    /// <summary>Describes a target of which only the key is known.</summary>
    public static AccessTarget FromKey(string key)
    {
        var parts = key.Split(' ', 2);
        return new(parts[0], parts[1], ImmutableSortedDictionary<string, string>.Empty, []);
    }

    public static AccessTarget FromInventory(IInventoryTarget target)
    {
        var labels = target.Labels.SetItem("environment", target.Environment.ToWireName());
        return target switch
        {
            InventoryHost host => new(HostKind, host.Name, labels, [FormatEndpoint(host), .. host.HostKeyFingerprints]),
            KubernetesCluster cluster => new(ClusterKind, cluster.Name, labels, [$"{cluster.Server} {cluster.Credential ?? cluster.Name}"]),
            InventoryDatabase database => new(DatabaseKind, database.Name, labels, [$"{database.Url} {database.JumpHost}"]),
            _ => throw new ArgumentException($"{target.GetType().Name} has no access rules.", nameof(target)),
        };
    }

    /// <summary>Describes a deleted target. A host keeps only its keys, because another machine can get its address.</summary>
    public static AccessTarget ForRemoved(IInventoryTarget target) =>
        target is InventoryHost host ? FromInventory(host) with { Identities = host.HostKeyFingerprints } : FromInventory(target);

    private static string FormatEndpoint(InventoryHost host) =>
        string.Create(CultureInfo.InvariantCulture, $"{host.Address.ToLowerInvariant()} {host.Port} {host.JumpHost}");
}
