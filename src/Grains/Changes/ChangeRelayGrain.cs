using Cavra.Actors.Changes;
using Cavra.Actors.Streams;

namespace Cavra.Actors.Grains.Changes;

/// <summary>A stateless worker runs on the caller's gateway, so publishing does not depend on any other silo.</summary>
[GrainType("changerelay")]
[StatelessWorker(maxLocalWorkers: 1)]
internal sealed class ChangeRelayGrain(IEventPublisher publisher) : Grain, IChangeRelay
{
    public Task PublishAsync(ImmutableArray<Change> changes) => publisher.PublishChangesAsync(new(this.GetPrimaryKeyString()), changes);
}
