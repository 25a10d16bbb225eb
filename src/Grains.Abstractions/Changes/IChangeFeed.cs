using Cavra.Actors.Identity;

namespace Cavra.Actors.Changes;

/// <summary>
/// Forwards changes to the API servers that observe this grain, keyed by tenant. Used only while some servers do not support streams
/// (<see cref="Streams.EventStreamRules.UsesStreams"/>). The grain stores nothing; readers recover lost changes from the database.
/// </summary>
[Alias("cavra.IChangeFeed")]
public interface IChangeFeed : IGrainWithStringKey
{
    /// <summary>Subscribes to the tenant's changes for one minute. Subscribers must renew before the subscription expires.</summary>
    [Alias("Follow")]
    Task SubscribeAsync(IChangeFollower follower);

    /// <summary>Forwards change notifications to all subscribers.</summary>
    [Alias("Tell"), OneWay]
    Task PublishChangesAsync(ImmutableArray<Change> changes);
}

/// <summary>An observer on an API server that has clients reading the change feed.</summary>
[Alias("cavra.IChangeFollower")]
public interface IChangeFollower : IGrainObserver
{
    /// <summary>Called when some of the tenant's resources have changed.</summary>
    [Alias("Changed"), OneWay]
    Task OnChangesAsync(TenantId tenant, ImmutableArray<Change> changes);
}
