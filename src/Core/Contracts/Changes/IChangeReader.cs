using Cavra.Actors.Identity;

namespace Cavra.Actors.Changes;

/// <summary>Reads recent changes from the database, to recover lost notifications and to catch up reconnecting clients.</summary>
public interface IChangeReader
{
    /// <summary>Returns the tenant's changes made after the given time.</summary>
    Task<RecentChanges> GetChangesSinceAsync(TenantId tenant, DateTimeOffset after, CancellationToken cancellationToken);
}

/// <summary>An unordered set of recent changes.</summary>
/// <param name="IsComplete">False if there were more changes than a single read returns.</param>
public sealed record RecentChanges(ImmutableArray<Change> Changes, bool IsComplete);
