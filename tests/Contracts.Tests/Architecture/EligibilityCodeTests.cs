namespace Cavra.Actors.Contracts.Architecture;

/// <summary>
/// Only <c>ApprovalEligibilityEvaluator</c> may determine who can vote on an approval, so that approval lists never offer a vote
/// that would be refused.
/// </summary>
public class EligibilityCodeTests
{
    private static readonly string[] Homes = ["src/Core/Runbooks/Approvals/", "src/Core/Policy/Plans/"];

    [Fact]
    public void Quorums_AreJudgedInPolicyOnly() =>
        SourceTree.Mentions(
            SourceTree.Files("src").Where(f => !Homes.Any(home => f.StartsWith(home, StringComparison.Ordinal))),
            "QuorumEvaluator.CanAdvanceQuorum", "QuorumEvaluator.HasQualifyingRole", "QuorumEvaluator.IsMet", "QuorumEvaluator.GetEligibleApprovers")
            .ShouldBeEmpty("use ApprovalEligibilityEvaluator");
}
