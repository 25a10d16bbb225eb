using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>Reads approval tasks from the database.</summary>
public interface IApprovalReader
{
    /// <summary>
    /// Returns a page of the approval inbox, ordered by remaining time. Open approvals include the output of the preceding steps. The
    /// caller must compute eligibility.
    /// </summary>
    Task<Page<ApprovalItem>> ListInboxAsync(TenantId tenant, ApprovalFilter filter, int limit, string? cursor, CancellationToken cancellationToken);

    /// <summary>Returns a session's approval tasks in creation order.</summary>
    Task<IReadOnlyList<ApprovalItem>> ListBySessionAsync(TenantId tenant, SessionId session, CancellationToken cancellationToken);
}

/// <summary>Filters a list of approvals.</summary>
/// <param name="State"><c>open</c>, <c>decided</c> or <c>all</c>.</param>
/// <param name="Session">The session to filter by, or null for all sessions.</param>
/// <param name="IncludeFindings">Whether to include the output of the preceding steps.</param>
public sealed record ApprovalFilter(string State = "open", SessionId? Session = null, bool IncludeFindings = true)
{
    /// <summary>The IDs of the access scopes whose runs the caller may view, or null for all runs.</summary>
    public IReadOnlyList<long>? VisibleScopes { get; init; }

    /// <summary>Whether the findings keep private output. The caller must then check who gets it.</summary>
    public bool IncludesPrivateOutput { get; init; }

    /// <summary>The only approval to return. It applies unless the state is <c>open</c>.</summary>
    public ApprovalId? Approval { get; init; }
}
