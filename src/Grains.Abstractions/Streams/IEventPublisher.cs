using Cavra.Actors.Changes;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Streams;

/// <summary>
/// Publishes to the Orleans streams that API servers subscribe to. Only silos have a publisher. A call completes when the message is queued
/// and does not confirm delivery; readers recover lost messages from the database.
/// </summary>
public interface IEventPublisher
{
    /// <summary>Publishes to the tenant's change stream.</summary>
    Task PublishChangesAsync(TenantId tenant, ImmutableArray<Change> changes);

    /// <summary>Publishes a session's new events to the inbox of one API server.</summary>
    Task PublishSessionUpdateAsync(string inbox, RunUpdate update);
}
