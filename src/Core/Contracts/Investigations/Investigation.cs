using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Investigations;

/// <summary>
/// An ad hoc investigation of a ticket that has no suitable runbook. Each command is a child run, so several people can work at the same
/// time and every command has its own approval, locks and evidence.
/// </summary>
public sealed record Investigation
{
    /// <summary>The maximum length of the attached Markdown runbook, the same as for any runbook.</summary>
    public const int MaxPageLength = 256 * 1024;

    public const int MaxPageNameLength = 200;

    /// <summary>The maximum length of the reason and of the outcome.</summary>
    public const int MaxReasonLength = SessionOrigin.MaxReasonLength;

    /// <summary>The maximum number of participants listed. More people can take part.</summary>
    public const int MaxListedParticipants = 50;

    /// <summary>
    /// The investigation's ID, from the same sequence as run IDs. It is the <c>parent_id</c> of the investigation's commands.
    /// </summary>
    public required SessionId InvestigationId { get; init; }

    /// <summary>The ticket under investigation. A ticket can have only one open investigation.</summary>
    public required string TicketId { get; init; }

    /// <summary>The environment profile that the commands run under.</summary>
    public required EnvironmentProfile EnvironmentProfile { get; init; }

    /// <summary>The Kubernetes cluster for commands that name neither hosts nor a cluster; absent if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Cluster { get; init; }

    /// <summary>A description of the problem.</summary>
    public string? Reason { get; init; }

    /// <summary>The user who opened the investigation.</summary>
    public required string OpenedBy { get; init; }

    /// <summary>When the investigation was opened.</summary>
    public required DateTimeOffset OpenedAt { get; init; }

    /// <summary>The participants, in the order in which they joined.</summary>
    public required ImmutableArray<string> People { get; init; }

    /// <summary>Where and when the participants who only named the ticket in a command have used it. It is stored, but never sent.</summary>
    [JsonIgnore] public ImmutableArray<TicketVisit> Visits { get => field.IsDefault ? [] : field; init; }

    /// <summary>
    /// In lists, true if you only named the ticket in a command, from another terminal or over an hour ago, so that <c>use_joined</c> skips it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public bool? Lapsed { get; init; }

    /// <summary>The name of the attached Markdown runbook.</summary>
    public string? PageName { get; init; }

    /// <summary>The text of the attached Markdown runbook, with secrets masked; absent in lists.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Page { get; init; }

    /// <summary>The user who closed the investigation.</summary>
    public string? ClosedBy { get; init; }

    /// <summary>When the investigation was closed.</summary>
    public DateTimeOffset? ClosedAt { get; init; }

    /// <summary>A summary of the result.</summary>
    public string? Outcome { get; init; }

    /// <summary>Returns the view for a participant from another team, who can run commands under the ticket but not read the notes.</summary>
    public Investigation WithoutNotes() => this with { Reason = null, PageName = null, Page = null, Outcome = null, Cluster = null };
}

/// <summary>The latest use of a ticket from one terminal or script.</summary>
/// <param name="Terminal">A digest of the caller's name for the terminal.</param>
public sealed record TicketVisit(string Subject, string Terminal, DateTimeOffset UsedAt);

/// <summary>An investigation with its row version.</summary>
/// <param name="Version">The version that an update must supply for optimistic concurrency.</param>
public sealed record StoredInvestigation(Investigation Investigation, int Version)
{
    /// <summary>What users have entered in guided mode.</summary>
    public NotebookProgress Notebook { get; init; } = new();

    /// <summary>The number of commands. Only <see cref="IInvestigationStore.FindOpenByTicketAsync"/> counts them.</summary>
    public int CommandCount { get; init; }
}

/// <summary>Persists investigations. Methods throw <see cref="StoreUnavailableException"/> when the database is unavailable.</summary>
public interface IInvestigationStore
{
    /// <summary>Returns a page of investigations, newest first, without the text of their Markdown runbooks.</summary>
    /// <param name="includesImplicit">Whether to include the investigations that have a generated ticket.</param>
    Task<Page<Investigation>> ListInvestigationsAsync(
        TenantId tenant, string? ticket, bool? isOpen, bool includesImplicit, int limit, string? cursor, CancellationToken cancellationToken);

    /// <summary>Returns the investigation with this ID, or null if there is none.</summary>
    Task<StoredInvestigation?> FindByIdAsync(TenantId tenant, SessionId id, CancellationToken cancellationToken);

    /// <summary>Returns the ticket's open investigation, or null if there is none.</summary>
    Task<StoredInvestigation?> FindOpenByTicketAsync(TenantId tenant, string ticket, CancellationToken cancellationToken);

    /// <summary>Returns those of the given IDs that belong to an open investigation.</summary>
    Task<IReadOnlyList<SessionId>> FindOpenIdsAsync(TenantId tenant, ImmutableArray<SessionId> ids, CancellationToken cancellationToken);

    /// <summary>Saves a new investigation. Returns false if the ticket already has an open investigation.</summary>
    Task<bool> TryAddAsync(Investigation investigation, AuditEntry audit);

    /// <summary>Updates an open investigation. Returns false if it was modified or closed concurrently.</summary>
    Task<bool> TryUpdateAsync(TenantId tenant, StoredInvestigation updated, AuditEntry? audit);
}
