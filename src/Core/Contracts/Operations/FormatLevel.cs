using System.Text.Json.Serialization;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Operations;

/// <summary>
/// Version numbers for the data that releases store and exchange. Each server and worker reports the newest level that it supports. The
/// cluster uses the lowest reported level (<see cref="IClusterFormat"/>), so older members never receive data that they cannot read.
/// </summary>
/// <remarks>Code does not compare against these numbers. It names the <see cref="FormatFeature"/> that it needs.</remarks>
public static class FormatLevel
{
    /// <summary>The level assumed for servers and workers that report none, which covers the first two releases.</summary>
    public const int Unreported = 2;

    /// <summary>Adds step descriptions, host-by-host step groups and per-environment values to runbooks, and policy facts to runs.</summary>
    public const int Third = 3;

    /// <summary>Allows a run to belong to an investigation or another run, and allows quorums to refer to on-call schedules.</summary>
    public const int Fourth = 4;

    /// <summary>Allows a run that has only read its targets to release their locks while it waits for approval.</summary>
    public const int Fifth = 5;

    /// <summary>Servers of that release write session heads and shared event rows, which the database now converts (docs/adr/0034).</summary>
    public const int Sixth = 6;

    /// <summary>Steps and events carry the additional data that the read-only, approval and rollback checks need.</summary>
    public const int Seventh = 7;

    /// <summary>Runs and steps carry the data that binds an approval to what happens when the step runs.</summary>
    public const int Eighth = 8;

    /// <summary>Rollbacks reverse only what happened, and a waiting run can take over the locks of a paused run.</summary>
    public const int Ninth = 9;

    /// <summary>Plans and results carry the data that keeps a rollback, an undo or a failover from doing harm.</summary>
    public const int Tenth = 10;

    /// <summary>Plans carry the order, privacy and failure rules that make a run do what its approval says.</summary>
    public const int Eleventh = 11;

    /// <summary>Plans and results say what is unknown, and carry what a whole undo of a checkout and a secret parameter need.</summary>
    public const int Twelfth = 12;

    /// <summary>Plans and events say which output is private, and runs can have secret inputs.</summary>
    public const int Thirteenth = 13;

    /// <summary>The newest level that this release supports.</summary>
    public const int Newest = Thirteenth;

    /// <summary>The label in which a worker reports its newest level. A label is used because every release accepts labels.</summary>
    public const string Label = "format";
}

/// <summary>Reports the format level that the whole cluster supports.</summary>
public interface IClusterFormat
{
    /// <summary>The highest level that every server and worker supports. The value is cached in memory and never decreases.</summary>
    int Level { get; }

    /// <summary>Returns the servers and workers that currently determine the level.</summary>
    Task<ImmutableArray<FormatMember>> GetMembersAsync(CancellationToken cancellationToken);
}

/// <summary>Asks the cluster about a <see cref="FormatFeature"/>.</summary>
public static class ClusterFormatExtensions
{
    /// <summary>Returns whether every server and worker knows the <see cref="FormatFeature"/>.</summary>
    public static bool Supports(this IClusterFormat format, int feature) => format.Level >= feature;
}

/// <summary>The members of the cluster and the format level that they support.</summary>
/// <param name="Format">The highest format level that all members support.</param>
/// <param name="Newest">The newest format level that the responding server supports.</param>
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
/// <param name="Format">The newest format level that the member supports.</param>
public sealed record FormatMember(string Kind, string Name, string? Release, int Format)
{
    /// <summary>The tenants that a worker serves; empty if it serves all tenants.</summary>
    [JsonIgnore]
    public ImmutableArray<TenantId> Tenants { get; init; } = [];
}
