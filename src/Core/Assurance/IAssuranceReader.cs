using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Assurance;

/// <summary>A row of evidence: a document with what it is found by.</summary>
/// <param name="Kind">Its <c>metadata_kind</c>.</param>
/// <param name="Id">Its <c>session_id</c>; unique within its kind.</param>
/// <param name="Providers">Every provider that it is about.</param>
/// <param name="Pending">Plans: providers that have to acknowledge. Deliveries: providers that did not take it.</param>
/// <param name="Json">The whole row.</param>
public sealed record EvidenceRow(
    string Kind,
    string Id,
    DateTimeOffset At,
    ImmutableArray<string> Providers,
    ImmutableArray<string> Pending,
    string Json
);

/// <summary>Which rows; null does not narrow.</summary>
public sealed record EvidenceFilter
{
    /// <summary>One of these kinds.</summary>
    public ImmutableArray<string>? Kinds { get; init; }

    /// <summary>These rows by id.</summary>
    public ImmutableArray<string>? Ids { get; init; }

    /// <summary>About this provider.</summary>
    public string? Provider { get; init; }

    /// <summary>Fields of the row that have a column of their own, by name, with their text (<see cref="Columns"/>).</summary>
    public ImmutableSortedDictionary<string, string> Fields { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Only rows about the worker's health.</summary>
    public bool OfHealth { get; init; }

    /// <summary>Whether the row's plan suppressed somebody.</summary>
    public bool? Suppressed { get; init; }

    /// <summary>What <see cref="Fields"/> may name.</summary>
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

/// <summary>Rows of a page, newest first, and how many there are in all.</summary>
public sealed record EvidencePage(ImmutableArray<string> Rows, int Total);

/// <summary>How many rows there are of a kind.</summary>
/// <param name="Source">Deliveries: what they were about.</param>
/// <param name="Failed">Deliveries: providers did not take it, and nothing later made it good.</param>
public sealed record EvidenceCount(string Kind, string? Source, bool Failed, int Count);

/// <summary>A provider that was told and has not acknowledged.</summary>
public sealed record OutstandingAcknowledgement(string About, string Provider, string PlanId);

/// <summary>Reads of a tenant's release assurance.</summary>
public interface IAssuranceReader
{
    /// <summary>Rows, newest first.</summary>
    Task<EvidencePage> List(TenantId tenant, EvidenceFilter filter, int limit, int offset, CancellationToken cancellationToken);

    /// <summary>How many rows there are of each kind.</summary>
    Task<ImmutableArray<EvidenceCount>> Counts(TenantId tenant, CancellationToken cancellationToken);

    /// <summary>Who has to acknowledge still, of the newest plan of this kind for each schedule or health state that told somebody.</summary>
    /// <param name="planKind">A <c>metadata_kind</c>.</param>
    /// <param name="acknowledgementKind">That of its acknowledgements.</param>
    Task<ImmutableArray<OutstandingAcknowledgement>> Outstanding(
        TenantId tenant,
        string planKind,
        string acknowledgementKind,
        CancellationToken cancellationToken
    );

    /// <summary>Of each schedule or health state the newest plan of this kind that told somebody.</summary>
    Task<ImmutableArray<string>> NewestPlans(TenantId tenant, string planKind, CancellationToken cancellationToken);

    /// <summary>Of each schedule or health state, and of each provider, the newest acknowledgement of this kind.</summary>
    Task<ImmutableArray<string>> NewestAcknowledgements(TenantId tenant, string acknowledgementKind, CancellationToken cancellationToken);

    /// <summary>A state that still changes, as JSON; null when the tenant has none of this kind and name.</summary>
    Task<string?> State(TenantId tenant, string kind, string name, CancellationToken cancellationToken);

    /// <summary>Live states of a kind, newest first.</summary>
    Task<Page<string>> States(TenantId tenant, string kind, int limit, string? cursor, CancellationToken cancellationToken);
}
