using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Assurance;

/// <summary>Persists append-only evidence and versioned state. The state's version acts as a fencing token.</summary>
public interface IAssuranceStore
{
    /// <summary>Returns the stored state, or null if the tenant has none with this kind and name.</summary>
    Task<StoredAssuranceState?> LoadStateAsync(TenantId tenant, string kind, string name);

    /// <summary>Returns up to 1,000 states of a kind that are active or changed since the given time, least recently changed first.</summary>
    Task<ImmutableArray<string>> ListActiveOrChangedStatesAsync(TenantId tenant, string kind, DateTimeOffset since);

    /// <summary>
    /// Saves a state, its evidence rows and an audit row in one transaction. The stored version must be one less than the new version,
    /// where 0 means that none is stored.
    /// </summary>
    ValueTask<AppendOutcome> SaveStateAsync(StoredAssuranceState state, IReadOnlyList<EvidenceRow> evidence, AuditEntry audit);

    /// <summary>Appends evidence rows and an audit row atomically. Writes nothing if the first row's ID already exists.</summary>
    ValueTask<AppendOutcome> AppendEvidenceAsync(IReadOnlyList<EvidenceRow> evidence, AuditEntry audit);
}

/// <summary>A stored assurance state. Its tenant is taken from the accompanying audit row.</summary>
/// <param name="IsActive">Whether the state can still change without a user action.</param>
public sealed record StoredAssuranceState(string Kind, string Name, long Version, bool IsActive, string Json)
{
    /// <summary>The valid state kinds.</summary>
    public const string DrillSchedule = "drill-schedule", AuditDelivery = "audit-delivery", Handoff = "handoff";
}
