using Cavra.Actors.Approvals;

namespace Cavra.Actors.Grants;

/// <summary>Records an approval that precedes its run's start window as a grant, so that approvers can find and revoke it.</summary>
internal static class WindowGrantFactory
{
    public static Grant? Create(Approval approval)
    {
        if (approval is not { State: ApprovalState.Approved, Request.Origin.Window: { } window, ResolvedAt: { } approvedAt, Votes: [_, ..] })
            return null;
        if (approvedAt >= window.StartAt) return null;
        var request = approval.Request;
        return new()
        {
            GrantId = Grant.GetIdFor(approval),
            Scope = new()
            {
                Kind = GrantKind.Window,
                Holder = request.RequestedBy,
                Environment = request.Environment,
                Targets = [],
                PolicyRevision = "",
                Run = new(request.Session, request.RunbookId, window),
            },
            SessionId = request.Session,
            Votes = [.. approval.Votes.Select(vote => vote with { Mark = null })],
            GrantedAt = approvedAt,
            ExpiresAt = window.StartBy,
        };
    }
}
