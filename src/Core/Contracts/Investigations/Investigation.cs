using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Investigations;

/// <summary>
/// What people look into for a ticket without a runbook that fits. Each command that they give is a run below it, so that several people can work
/// at once and every command has its own approval, locks and evidence.
/// </summary>
public sealed record Investigation
{
    /// <summary>Longest text of a page, as of a runbook.</summary>
    public const int MaxPage = 256 * 1024;

    /// <summary>Longest name of a page.</summary>
    public const int MaxPageName = 200;

    /// <summary>Longest reason and outcome.</summary>
    public const int MaxReason = SessionOrigin.MaxReason;

    /// <summary>Most people that are named; more may take part.</summary>
    public const int MaxPeople = 50;

    /// <summary>Its number, of the same series as those of runs: the <c>parent_id</c> of its commands.</summary>
    public required SessionId InvestigationId { get; init; }

    /// <summary>The ticket. At most one investigation of a ticket is open.</summary>
    public required string TicketId { get; init; }

    /// <summary>The profile under which its commands run.</summary>
    public required EnvironmentProfile EnvironmentProfile { get; init; }

    /// <summary>What is wrong.</summary>
    public string? Reason { get; init; }

    /// <summary>Who opened it.</summary>
    public required string OpenedBy { get; init; }

    /// <summary>When.</summary>
    public required DateTimeOffset OpenedAt { get; init; }

    /// <summary>Who takes part, in the order in which they came.</summary>
    public required ImmutableArray<string> People { get; init; }

    /// <summary>The name of the page that lies beside it.</summary>
    public string? PageName { get; init; }

    /// <summary>The page's text, with secrets masked; absent in lists.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Page { get; init; }

    /// <summary>Who closed it.</summary>
    public string? ClosedBy { get; init; }

    /// <summary>When.</summary>
    public DateTimeOffset? ClosedAt { get; init; }

    /// <summary>What came of it.</summary>
    public string? Outcome { get; init; }
}

/// <summary>An investigation as it is stored.</summary>
/// <param name="Investigation">The investigation.</param>
/// <param name="Version">A change names the version that it was made from.</param>
public sealed record StoredInvestigation(Investigation Investigation, int Version);

/// <summary>Investigations, stored. Calls throw <see cref="StoreUnavailableException"/> when the database is away.</summary>
public interface IInvestigations
{
    /// <summary>A page of them without their pages' texts, the newest first.</summary>
    Task<Page<Investigation>> List(
        TenantId tenant, string? ticket, bool? isOpen, int limit, string? cursor, CancellationToken cancellationToken);

    /// <summary>One; null when there is none.</summary>
    Task<StoredInvestigation?> Find(TenantId tenant, SessionId id, CancellationToken cancellationToken);

    /// <summary>The open one of a ticket; null when there is none.</summary>
    Task<StoredInvestigation?> Open(TenantId tenant, string ticket, CancellationToken cancellationToken);

    /// <summary>Keeps a new one; false when the ticket has an open one.</summary>
    Task<bool> Add(Investigation investigation, AuditEntry audit);

    /// <summary>Replaces an open one; false when it was changed or closed meanwhile.</summary>
    Task<bool> Change(TenantId tenant, StoredInvestigation changed, AuditEntry? audit);
}
