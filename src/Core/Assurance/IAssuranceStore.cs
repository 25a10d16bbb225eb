using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Assurance;

/// <summary>Evidence, which is only ever added, and states with a version, which is the fence.</summary>
public interface IAssuranceStore
{
    /// <summary>A state; null when the tenant has none of this kind and name.</summary>
    Task<StoredState?> Load(TenantId tenant, string kind, string name);

    /// <summary>States of a kind that are live, and those that changed since; at most 1,000, the longest unchanged first.</summary>
    Task<ImmutableArray<string>> Live(TenantId tenant, string kind, DateTimeOffset since);

    /// <summary>Writes a state if the stored version is one less (0: none), with rows of evidence and the audit's in one transaction.</summary>
    ValueTask<AppendOutcome> Save(StoredState state, IReadOnlyList<EvidenceRow> evidence, AuditEntry audit);

    /// <summary>Adds rows of evidence with the audit's, all or none: none when the first one's id is there already.</summary>
    ValueTask<AppendOutcome> Add(IReadOnlyList<EvidenceRow> evidence, AuditEntry audit);
}

/// <summary>A state as it is stored; its tenant is that of the audit row.</summary>
/// <param name="IsLive">Whether something may still happen to it by itself.</param>
public sealed record StoredState(string Kind, string Name, long Version, bool IsLive, string Json)
{
    /// <summary>Kinds of states.</summary>
    public const string DrillSchedule = "drill-schedule", AuditDelivery = "audit-delivery", Handoff = "handoff";
}
