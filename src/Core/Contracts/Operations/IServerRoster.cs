namespace Cavra.Actors.Operations;

/// <summary>Lists the servers that belong to the cluster, whether they run or not.</summary>
public interface IServerRoster
{
    /// <summary>Returns no servers if this one is not in a cluster.</summary>
    Task<ImmutableArray<KnownServer>> ListAsync(CancellationToken cancellationToken);

    /// <summary>Returns the servers that are connected to the database, and the workers that are online.</summary>
    Task<ImmutableArray<FormatMember>> ListMembersAsync(CancellationToken cancellationToken);
}

/// <summary>A server that has run in the cluster.</summary>
/// <param name="Settings">The digest of each setting that servers must share, by its name.</param>
/// <param name="IsPermanent">Whether it is expected back until an admin removes it.</param>
public sealed record KnownServer(string Name, string Role, string Address, ImmutableSortedDictionary<string, string> Settings, bool IsPermanent)
{
    /// <summary>How often a server reports.</summary>
    public static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(15);

    /// <summary>The time since its last report.</summary>
    public TimeSpan Silence { get; init; }

    public bool IsMissing => Silence > 4 * ReportInterval;
}
