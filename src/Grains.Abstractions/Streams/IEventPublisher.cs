using Cavra.Actors.Changes;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Streams;

/// <summary>
/// Publishes to the Orleans streams that API hosts subscribe to. Only silos have a publisher. A call completes when the message is queued: it does
/// not confirm delivery, and readers find lost messages in the database.
/// </summary>
public interface IEventPublisher
{
    /// <summary>Publishes to the tenant's change stream.</summary>
    Task PublishChangesAsync(TenantId tenant, ImmutableArray<Change> changes);

    /// <summary>Publishes a run's new events to the inbox of one API host.</summary>
    Task PublishRunUpdateAsync(string inbox, RunUpdate update);
}
