using Cavra.Actors.BreakGlass;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Domain.BreakGlass;

/// <summary>Stores break-glass items. A row version fences out stale writers.</summary>
public interface IBreakGlassStore
{
    /// <summary>Returns the tenant's items that are not closed.</summary>
    Task<IReadOnlyList<StoredBreakGlass>> ListOpenItemsAsync(TenantId tenant);

    /// <summary>Returns the item in any state, or null if the tenant has no item with this ID.</summary>
    Task<StoredBreakGlass?> LoadItemAsync(TenantId tenant, string id);

    /// <summary>
    /// Saves the row if the stored version is one less than the row's version (0 means no stored row). Writes the audit and outbox rows in
    /// the same transaction.
    /// </summary>
    ValueTask<AppendOutcome> SaveItemAsync(StoredBreakGlass row, IReadOnlyList<AuditEntry> audit, IReadOnlyList<OutboxRow> outbox);
}

/// <summary>A break-glass item with its row version.</summary>
public sealed record StoredBreakGlass(BreakGlassItem Item, long Version)
{
    /// <summary>Whether the item can still change. <see cref="IBreakGlassStore.ListOpenItemsAsync"/> omits closed items.</summary>
    public bool IsOpen => Item.State is BreakGlassState.Requested or BreakGlassState.Active || Item.IsAwaitingReview;
}
