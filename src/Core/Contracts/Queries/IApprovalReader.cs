using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>Reads approval tasks from their table.</summary>
public interface IApprovalReader
{
    /// <summary>The inbox by time left, open approvals with what was found before them. Eligibility is left to the caller.</summary>
    Task<Page<ApprovalItem>> List(TenantId tenant, ApprovalFilter filter, int limit, string? cursor, CancellationToken cancellationToken);

    /// <summary>A session's tasks in order of their ordinal.</summary>
    Task<IReadOnlyList<ApprovalItem>> OfSession(TenantId tenant, SessionId session, CancellationToken cancellationToken);
}

/// <summary>Which approvals are asked for.</summary>
/// <param name="State">open, decided or all.</param>
/// <param name="Session">Only those of one session.</param>
/// <param name="WithFindings">Whether the output of earlier steps is read too.</param>
public sealed record ApprovalFilter(string State = "open", SessionId? Session = null, bool WithFindings = true);
