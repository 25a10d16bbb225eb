using Cavra.Actors.Identity;

namespace Cavra.Actors.Changes;

/// <summary>What changed lately, as the database says: for hints that were lost, and for readers that come back.</summary>
public interface IChangeReader
{
    /// <summary>The changes of a tenant that were decided after a time.</summary>
    Task<RecentChanges> Since(TenantId tenant, DateTimeOffset after, CancellationToken cancellationToken);
}

/// <summary>Changes, in no order.</summary>
/// <param name="IsWhole">False when there were more than are read at once.</param>
public sealed record RecentChanges(ImmutableArray<Change> Changes, bool IsWhole);
