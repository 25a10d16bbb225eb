using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Assurance;

/// <summary>A stored evidence document with the fields used to query it.</summary>
/// <param name="Kind">The row's <c>metadata_kind</c>.</param>
/// <param name="Id">The row's <c>session_id</c>, unique within its kind.</param>
/// <param name="Providers">All providers that the document refers to.</param>
/// <param name="PendingProviders">For a plan, the providers that must acknowledge it. For a delivery, the providers that failed.</param>
/// <param name="Json">The complete row as JSON.</param>
public sealed record EvidenceRow(
    string Kind,
    string Id,
    DateTimeOffset CreatedAt,
    ImmutableArray<string> Providers,
    ImmutableArray<string> PendingProviders,
    string Json
);

/// <summary>Filters evidence rows. A null property matches all rows.</summary>
public sealed record EvidenceFilter
{
    /// <summary>The document kinds to match.</summary>
    public ImmutableArray<string>? Kinds { get; init; }

    /// <summary>The row IDs to match.</summary>
    public ImmutableArray<string>? Ids { get; init; }

    /// <summary>The provider that a row must refer to.</summary>
    public string? Provider { get; init; }

    /// <summary>The required values of fields that have their own database column, by name. See <see cref="Columns"/>.</summary>
    public ImmutableSortedDictionary<string, string> Fields { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Whether to match only rows about the retry worker's health.</summary>
    public bool HealthOnly { get; init; }

    /// <summary>Whether the row's plan must have suppressed a provider.</summary>
    public bool? Suppressed { get; init; }

    /// <summary>The field names allowed in <see cref="Fields"/>.</summary>
    public static readonly ImmutableArray<string> Columns =
    [
        "schedule_id",
        "health_id",
        "audit_id",
        "delivery_id",
        "acknowledgement_state",
        "alert_level",
        "cadence",
        "connector_delivery_source",
        "delivery_success",
        "dry_run",
    ];
}

/// <summary>A page of JSON rows, newest first, with the total number of matching rows.</summary>
public sealed record EvidencePage(ImmutableArray<string> Rows, int Total);

/// <summary>The number of evidence rows of one kind.</summary>
/// <param name="Source">For deliveries, the <c>connector_delivery_source</c>.</param>
/// <param name="Failed">For deliveries, whether they failed and no later delivery succeeded.</param>
public sealed record EvidenceCount(string Kind, string? Source, bool Failed, int Count);

/// <summary>A provider that was notified and has not acknowledged the notification.</summary>
public sealed record OutstandingAcknowledgement(string SubjectId, string Provider, string PlanId);

/// <summary>Reads a tenant's release assurance evidence and state.</summary>
public interface IAssuranceReader
{
    /// <summary>Returns a page of matching evidence rows, newest first.</summary>
    Task<EvidencePage> ListEvidenceAsync(TenantId tenant, EvidenceFilter filter, int limit, int offset, CancellationToken cancellationToken);

    Task<ImmutableArray<EvidenceCount>> CountEvidenceByKindAsync(TenantId tenant, CancellationToken cancellationToken);

    /// <summary>
    /// Returns the providers that have yet to acknowledge. For each schedule or health state, only the newest plan that notified a provider
    /// is considered.
    /// </summary>
    /// <param name="planKind">The <c>metadata_kind</c> of the plans.</param>
    /// <param name="acknowledgementKind">The <c>metadata_kind</c> of their acknowledgements.</param>
    Task<ImmutableArray<OutstandingAcknowledgement>> GetOutstandingAcknowledgementsAsync(
        TenantId tenant,
        string planKind,
        string acknowledgementKind,
        CancellationToken cancellationToken
    );

    /// <summary>Returns, for each schedule or health state, the newest plan of this kind that notified a provider.</summary>
    Task<ImmutableArray<string>> GetNewestPlansAsync(TenantId tenant, string planKind, CancellationToken cancellationToken);

    /// <summary>Returns the newest acknowledgement of this kind for each combination of provider and schedule or health state.</summary>
    Task<ImmutableArray<string>> GetNewestAcknowledgementsAsync(TenantId tenant, string acknowledgementKind, CancellationToken cancellationToken);

    /// <summary>Returns a mutable state document as JSON, or null if the tenant has none with this kind and name.</summary>
    Task<string?> FindStateAsync(TenantId tenant, string kind, string name, CancellationToken cancellationToken);

    /// <summary>Returns a page of the active states of a kind, newest first.</summary>
    Task<Page<string>> ListActiveStatesAsync(TenantId tenant, string kind, int limit, string? cursor, CancellationToken cancellationToken);
}
