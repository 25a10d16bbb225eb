using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Policy plans one approval for deleting pods. Unless the cluster confirms a spare replica, or that all of them have ended, the request asks two
/// people.
/// </summary>
internal static class ReplicaDeletionRules
{
    private static readonly RuleHit OnlyReplica =
        new("two-key.only-replica", "Deleting a pod needs two approvals, unless Cavra has seen another ready replica of its Deployment.");

    private static readonly RuleHit RunningPods =
        new("two-key.running-pods", "Deleting pods needs two approvals, unless Cavra has seen that all of them have ended.");

    public static bool NeedsTwoApprovals(Session session, PlannedStep step) =>
        (KubeStepRules.NeedsSpareReplica(step) || KubeStepRules.NeedsEndedPods(step))
        && session.Steps[step.Number - 1].Inspection?.Findings is not ({ IsSpareReplica: true } or { HasOnlyEndedPods: true });

    public static (string Quorum, ImmutableArray<RuleHit> Rules) Apply(
        Session session, ImmutableArray<int> steps, string quorum, ImmutableArray<RuleHit> rules)
    {
        var unconfirmed = steps.Select(number => session.Plan.Steps[number - 1]).FirstOrDefault(step => NeedsTwoApprovals(session, step));
        if (unconfirmed is null || rules.Contains(OnlyReplica) || rules.Contains(RunningPods))
            return (quorum, rules);
        var required = quorum == QuorumExpression.OneApprover.Text ? QuorumExpression.TwoKeys : QuorumExpression.Parse(quorum).WithTwoKeys();
        return (required.Text, [KubeStepRules.NeedsSpareReplica(unconfirmed) ? OnlyReplica : RunningPods, .. rules]);
    }
}
