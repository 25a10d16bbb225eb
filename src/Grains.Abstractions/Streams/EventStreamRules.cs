using Cavra.Actors.Changes;

namespace Cavra.Actors.Streams;

/// <summary>Rules shared by the publishers and subscribers of event streams.</summary>
public static class EventStreamRules
{
    /// <summary>
    /// The age at which an API server stops using an inbox. Silos rely on this limit when they delete the stored subscriptions of much
    /// older inboxes.
    /// </summary>
    public static readonly TimeSpan MaxInboxAge = TimeSpan.FromDays(7);
}

/// <summary>A message in a tenant's change stream.</summary>
[GenerateSerializer, Alias("cavra.change-batch"), Immutable]
public sealed record ChangeBatch(ImmutableArray<Change> Changes);
