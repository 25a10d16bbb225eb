using System.Text.Json.Serialization;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Access;

/// <summary>The facts about a target that decide who has access to it.</summary>
/// <param name="Kind">The kind of target, such as <c>host</c>.</param>
/// <param name="Labels">The labels, including <c>environment</c>.</param>
/// <param name="Identities">Values that identify the system behind the name, such as its address and host keys.</param>
public sealed record AccessTarget(string Kind, string Name, ImmutableSortedDictionary<string, string> Labels, ImmutableArray<string> Identities)
{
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

    public static AccessTarget FromInventory(IInventoryTarget target) =>
        new(target.Kind, target.Name, target.Labels.SetItem("environment", target.Environment.ToWireName()), target.ListIdentities());

    /// <summary>Describes a deleted target.</summary>
    public static AccessTarget ForRemoved(IInventoryTarget target) => FromInventory(target) with { Identities = target.ListLastingIdentities() };
}
