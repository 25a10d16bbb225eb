using Cavra.Actors.BreakGlass;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Domain.BreakGlass;

/// <summary>Break-glasses as rows with a version; the version is the fence.</summary>
public interface IBreakGlassStore
{
    /// <summary>A tenant's, those that are closed left out.</summary>
    Task<IReadOnlyList<StoredBreakGlass>> Open(TenantId tenant);

    /// <summary>One of any state; null when the tenant has none of this id.</summary>
    Task<StoredBreakGlass?> Load(TenantId tenant, string id);

    /// <summary>Writes it if the stored version is one less (0: none). Audit and outbox rows go in the same transaction.</summary>
    ValueTask<AppendOutcome> Save(StoredBreakGlass row, IReadOnlyList<AuditEntry> audit, IReadOnlyList<OutboxRow> outbox);
}

/// <summary>A row.</summary>
public sealed record StoredBreakGlass(BreakGlassItem Item, long Version)
{
    /// <summary>Whether anything can still happen to it: closed rows are left out of <see cref="IBreakGlassStore.Open"/>.</summary>
    public bool IsOpen => Item.State is BreakGlassState.Requested or BreakGlassState.Active || Item.ReviewOpen;
}
