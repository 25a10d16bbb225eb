using System.Text.Json.Serialization;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Operations;

/// <summary>
/// Numbers for what a release writes, sends or expects differently from the one before it. Each host and worker says the newest that it knows, and
/// the lowest of them counts for the cluster (<see cref="IClusterFormat"/>): no older member meets what it cannot read.
/// </summary>
public static class FormatLevel
{
    /// <summary>Of hosts and workers that say none: all releases up to the second.</summary>
    public const int Unsaid = 2;

    /// <summary>
    /// Runbooks have descriptions of steps, steps for one host after the other, and values by environment. Runs have facts for policy.
    /// </summary>
    public const int Third = 3;

    /// <summary>Runs may belong to an investigation or to another run. Quorums name those who are on call.</summary>
    public const int Fourth = 4;

    /// <summary>Runs that only looked at their targets give them back while people decide.</summary>
    public const int Fifth = 5;

    /// <summary>Hosts of that release write session heads and shared event rows, which the database now converts (docs/adr/0034).</summary>
    public const int Sixth = 6;

    /// <summary>Steps and events carry the additional data that the read-only, approval and rollback checks need.</summary>
    public const int Seventh = 7;

    /// <summary>The newest that this release knows.</summary>
    public const int Newest = Seventh;

    /// <summary>The label by which a worker says its newest: every release takes labels.</summary>
    public const string Label = "format";
}

/// <summary>What the cluster may use of what this release knows.</summary>
public interface IClusterFormat
{
    /// <summary>The level that every host and worker knows. It only rises. Read from memory.</summary>
    int Level { get; }

    /// <summary>Everybody who counts, as they are now.</summary>
    Task<ImmutableArray<FormatMember>> Members(CancellationToken cancellationToken);
}

/// <summary>Who makes up the cluster.</summary>
/// <param name="Format">The format level that all of them know.</param>
/// <param name="Newest">The newest that the answering host knows.</param>
/// <param name="Members">Hosts and workers.</param>
public sealed record ClusterStatus(int Format, int Newest, ImmutableArray<FormatMember> Members);

/// <summary>A host or worker.</summary>
/// <param name="Kind"><c>host</c> or <c>worker</c>.</param>
/// <param name="Name">Its name; of a host whose release says none, the address from which it uses the database.</param>
/// <param name="Release">Its version; null when it does not say.</param>
/// <param name="Format">The newest level that it knows.</param>
public sealed record FormatMember(string Kind, string Name, string? Release, int Format)
{
    /// <summary>Tenants that a worker serves; empty for every tenant.</summary>
    [JsonIgnore]
    public ImmutableArray<TenantId> Tenants { get; init; } = [];
}
