using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Policy plans one approval for deleting a pod. Unless the cluster confirms a spare replica, the request asks two people.</summary>
internal static class ReplicaDeletionRules
{
    private static readonly RuleHit Unconfirmed =
        new("two-key.only-replica", "Deleting a pod needs two approvals, unless Cavra has seen another ready replica of its Deployment.");

    public static bool NeedsTwoApprovals(Session session, PlannedStep step) =>
        KubeStepRules.NeedsSpareReplica(step)
        && session.Steps[step.Number - 1].Inspection?.Findings is not { IsSpareReplica: true };

    public static (string Quorum, ImmutableArray<RuleHit> Rules) Apply(
        Session session, ImmutableArray<int> steps, string quorum, ImmutableArray<RuleHit> rules)
    {
        if (rules.Contains(Unconfirmed) || !steps.Any(number => NeedsTwoApprovals(session, session.Plan.Steps[number - 1])))
            return (quorum, rules);
        var required = quorum == QuorumExpression.OneApprover.Text ? QuorumExpression.TwoKeys : QuorumExpression.Parse(quorum).WithTwoKeys();
        return (required.Text, [Unconfirmed, .. rules]);
    }
}
