using Cavra.Actors.Identity;

namespace Cavra.Actors.Approvals;

/// <summary>Decrypts the shell state in the steps of a stored approval.</summary>
public interface IApprovalStepDecryptor
{
    /// <summary>Returns approval steps as an approver sees them. Secrets remain masked.</summary>
    Task<ImmutableArray<ApprovalStep>> DecryptStepsAsync(TenantId tenant, ImmutableArray<ApprovalStep> steps);
}
