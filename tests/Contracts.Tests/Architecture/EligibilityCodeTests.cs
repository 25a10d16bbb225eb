namespace Cavra.Actors.Contracts.Architecture;

/// <summary>
/// Who may decide an approval is said by src/Core/Runbooks/Approvals/ApprovalEligibilityEvaluator.cs alone, so that no list promises what a
/// vote is refused.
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
