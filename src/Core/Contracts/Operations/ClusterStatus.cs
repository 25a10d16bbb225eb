using System.Text.Json.Serialization;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Operations;

/// <summary>The data format of the cluster, and its members.</summary>
/// <param name="Format">The format of the cluster's data.</param>
/// <param name="Newest">The data format of the responding server, which is the same.</param>
/// <param name="Members">The servers and workers.</param>
/// <param name="MissingServers">The servers of the cluster that have not reported for a minute. Omitted if there are none.</param>
public sealed record ClusterStatus(
    int Format, int Newest, ImmutableArray<FormatMember> Members,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] ImmutableArray<string>? MissingServers = null);

/// <summary>A server or worker in the cluster.</summary>
/// <param name="Kind"><c>host</c> for a server, or <c>worker</c>.</param>
/// <param name="Name">
/// The member's name. For a server whose release reports no name, the address from which it connects to the database.
/// </param>
/// <param name="Release">The member's version; null if it is not reported.</param>
/// <param name="Format">The member's data format.</param>
public sealed record FormatMember(string Kind, string Name, string? Release, int Format)
{
    /// <summary>The tenants that a worker serves; empty if it serves all tenants.</summary>
    [JsonIgnore]
    public ImmutableArray<TenantId> Tenants { get; init; } = [];
}
