namespace Cavra.Actors.Contracts.Architecture;

/// <summary>
/// Only <c>ApprovalEligibilityEvaluator</c> may determine who can vote on an approval, so that approval lists never offer a vote
/// that would be refused.
/// </summary>
public class ApprovalEligibilityCodeTests
{
    private static readonly string[] AllowedFolders = ["src/Core/Runbooks/Approvals/", "src/Core/Policy/Plans/"];

    [Fact]
    public void QuorumEvaluation_OutsideAllowedFolders_IsNotCalled() =>
        SourceTree.FindOccurrences(
            SourceTree.ListFiles("src").Where(f => !AllowedFolders.Any(folder => f.StartsWith(folder, StringComparison.Ordinal))),
            "QuorumEvaluator.CanAdvanceQuorum", "QuorumEvaluator.HasQualifyingRole", "QuorumEvaluator.IsMet", "QuorumEvaluator.GetEligibleApprovers")
            .ShouldBeEmpty("use ApprovalEligibilityEvaluator");
}
