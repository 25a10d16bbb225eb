using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Digests;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Binds a decision to one use: tenant, session, worker, step, attempt, what runs and under which policy. The same token on another step, session,
/// attempt or worker does not fit.
/// </summary>
public static class ApprovalBinding
{
    /// <summary>
    /// The <c>approval_token</c> of a command: <c>appr-</c> and a digest that the worker computes again from what it is about to run.
    /// </summary>
    public static string Token(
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
        digest.Text(tenant.Value).Number(session.Value).Text(worker.Value).Number(stepNumber).Number(attempt);
        return "appr-" + digest.Text(stepDigest).Text(policyRevision).Finish();
    }
}
