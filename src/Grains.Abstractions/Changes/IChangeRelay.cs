namespace Cavra.Actors.Changes;

/// <summary>Publishes changes for a process that is not a silo and so has no stream queue. The key is the tenant.</summary>
[Alias("cavra.IChangeRelay")]
public interface IChangeRelay : IGrainWithStringKey
{
    /// <summary>Publishes to the tenant's change stream.</summary>
    [Alias("Publish"), AlwaysInterleave]
    Task PublishAsync(ImmutableArray<Change> changes);
}
