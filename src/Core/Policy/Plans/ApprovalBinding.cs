using Cavra.Actors.Digests;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Binds an approval to one tenant, session, worker, step, attempt, step digest and policy revision. A token is invalid for any other
/// combination.
/// </summary>
public static class ApprovalBinding
{
    /// <summary>
    /// Computes a command's <c>approval_token</c>: <c>appr-</c> followed by a digest. The worker recomputes the digest from the step that
    /// it is about to run.
    /// </summary>
    public static string ComputeToken(
        TenantId tenant,
        SessionId session,
        WorkerId worker,
        int stepNumber,
        int attempt,
        string stepDigest,
        string policyRevision
    )
    {
        using var digest = new DigestWriter("cavra.approval-token.v2");
        digest.WriteString(tenant.Value).WriteNumber(session.Value).WriteString(worker.Value).WriteNumber(stepNumber).WriteNumber(attempt);
        return "appr-" + digest.WriteString(stepDigest).WriteString(policyRevision).ComputeDigest();
    }
}
