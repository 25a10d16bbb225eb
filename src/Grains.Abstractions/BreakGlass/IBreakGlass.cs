using Cavra.Actors.Identity;
using Orleans.CodeGeneration;

namespace Cavra.Actors.BreakGlass;

/// <summary>
/// Manages a tenant's break-glass grants, keyed by tenant. Two admins activate a grant for one ticket and at most four hours. While it is
/// active, an admin's vote replaces an unreachable quorum on that ticket's approvals.
/// </summary>
/// <remarks>
/// A grant never overrides a policy <c>deny</c> and never lets the requester approve their own session. An auditor must review each grant
/// before the next one can be opened.
/// </remarks>
[Alias("cavra.IBreakGlass"), Version(4)]
public interface IBreakGlass : IGrainWithStringKey
{
    /// <summary>Requests a grant as the first admin. If a grant with this ID already exists, returns that grant.</summary>
    [Alias("Ask")]
    Task<BreakGlassReply> RequestGrantAsync(Actor actor, string id, string ticketId, string reason, int hours, string? traceId);

    /// <summary>Activates a grant with a second admin's confirmation. Repeating the call as the same admin has no effect.</summary>
    [Alias("Confirm")]
    Task<BreakGlassReply> ConfirmGrantAsync(Actor actor, string id, string? traceId);

    /// <summary>Withdraws or rejects a request that is not confirmed yet. Repeating the call has no effect.</summary>
    [Alias("Decline")]
    Task<BreakGlassReply> DeclineGrantAsync(Actor actor, string id, string? traceId);

    /// <summary>
    /// Closes a grant with a review by an auditor, who must not be one of the two admins. Repeating the same review has no effect.
    /// </summary>
    [Alias("Review")]
    Task<BreakGlassReply> ReviewGrantAsync(Actor actor, string id, string notes, string? traceId);

    /// <summary>
    /// Records an emergency change that an on-call engineer makes without approval. The bypassed approvers are notified, and an auditor
    /// must review the change.
    /// </summary>
    [Alias("Declare")]
    Task<BreakGlassReply> DeclareEmergencyChangeAsync(
        Actor actor, SessionId session, string ticketId, string reason, ImmutableArray<string> bypassedApprovers, string? traceId);

    /// <summary>Records and announces an emergency login, which an auditor must review.</summary>
    [Alias("IssueLogin")]
    Task<BreakGlassReply> IssueLoginAsync(Actor person, string id, string reason, int hours, string? traceId);

    /// <summary>Closes the emergency change record of a session that did not start.</summary>
    [Alias("Withdraw")]
    Task<BreakGlassReply> WithdrawEmergencyChangeAsync(Actor actor, SessionId session, string? traceId);

    /// <summary>Ends the open grants that a removed admin requested or confirmed, and returns their IDs.</summary>
    [Alias("EndForRemovedAdmins")]
    Task<ImmutableArray<string>> EndForRemovedAdminsAsync();

    /// <summary>
    /// Returns the ID of the active grant for the ticket, or for any ticket if none is specified. Returns null if no grant is active.
    /// </summary>
    [Alias("ActiveFor"), AlwaysInterleave]
    Task<string?> FindActiveGrantIdAsync(string? ticketId);
}
