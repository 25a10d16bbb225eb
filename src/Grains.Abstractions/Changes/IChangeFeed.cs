using Cavra.Actors.Identity;

namespace Cavra.Actors.Changes;

/// <summary>
/// Passes changes to API hosts that observe it, while the cluster has servers without streams (<see cref="Streams.EventStreams.UsesStreams"/>).
/// The key is the tenant. It stores nothing: readers find lost changes in the database.
/// </summary>
[Alias("cavra.IChangeFeed")]
public interface IChangeFeed : IGrainWithStringKey
{
    /// <summary>Follows the tenant's changes for a minute; who still reads asks again before.</summary>
    [Alias("Follow")]
    Task Follow(IChangeFollower follower);

    /// <summary>Passes hints on.</summary>
    [Alias("Tell"), OneWay]
    Task Tell(ImmutableArray<Change> changes);
}

/// <summary>An API host with readers.</summary>
[Alias("cavra.IChangeFollower")]
public interface IChangeFollower : IGrainObserver
{
    /// <summary>Something of the tenant changed.</summary>
    [Alias("Changed"), OneWay]
    Task Changed(TenantId tenant, ImmutableArray<Change> changes);
}
