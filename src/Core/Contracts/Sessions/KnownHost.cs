using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>A host whose details a step can read, captured when the plan was created. It includes no login details.</summary>
/// <param name="Name">The host's name in the inventory.</param>
/// <param name="Address">Hostname or IP address.</param>
/// <param name="Labels">The host's labels.</param>
[GenerateSerializer, Alias("cavra.known-host"), Immutable]
public sealed record KnownHost(string Name, string Address, ImmutableSortedDictionary<string, string> Labels)
{
    /// <summary>Whether another wave of the step's rolling update runs on this host.</summary>
    [Id(10), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsInOtherWave { get; init; }
}
