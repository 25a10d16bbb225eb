using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Clouds.Terraform;
using Cavra.Actors.Sessions;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans.Admission;

/// <summary>Determines who can approve each gate of a plan and whether each quorum can be met.</summary>
public static class PlanApproverResolver
{
    /// <summary>
    /// Builds the reply to a plan request. Reports <c>quorum_unsatisfiable</c> if the users in the directory, excluding the requester,
    /// cannot meet a gate's quorum. People who chose a value in a notebook do not count either.
    /// Auto-approved gates need no approvers.
    /// </summary>
    public static PlanReply BuildPlanReply(CompiledPlan compiled, string requester, IReadOnlyCollection<Subject> directory)
    {
        if (compiled.Plan is not { } plan)
            return new PlanReply { Problems = compiled.Problems };
        var suppliers = plan.GetValueSuppliers(plan.Gates.SelectMany(g => g.StepNumbers)).ToList();
        if (suppliers.Count > 0)
            directory = [.. directory.Where(subject => !suppliers.Exists(s => s.Person == (subject.Owner ?? subject.Name)))];
        var quorums = plan.Gates.Select(g => QuorumExpression.Parse(g.Quorum)).ToList();
        var unmetGates = plan.Gates.Select((gate, i) => (Gate: gate, Quorum: quorums[i]))
            .Where(g => IsNeededInAdvance(plan, g.Gate) && !QuorumEvaluator.IsSatisfiable(g.Quorum, directory, requester)).ToList();
        return new PlanReply
        {
            Plan = plan,
            Problems =
                unmetGates.Count == 0
                    ? compiled.Problems
                    : compiled.Problems.Add(CreateUnmetQuorumRefusal(unmetGates[0].Gate, unmetGates[0].Quorum, requester, directory, suppliers)),
            EligiblePerGate = [.. quorums.Select(q => QuorumEvaluator.GetEligibleApprovers(q, directory, requester))],
            Controls = EnvironmentProfileCatalog.GetRules(plan.EnvironmentProfile).Controls,
            InputsDigest = compiled.InputsDigest,
            Definition = compiled.Definition,
            Hosts = compiled.Hosts,
            Warnings = compiled.Warnings,
            Estimates = compiled.Estimates,
        };
    }

    /// <summary>Most Terraform plans destroy nothing, and one that does has changed nothing when it asks for its second approver.</summary>
    private static bool IsNeededInAdvance(SessionPlan plan, PlannedGate gate)
    {
        var first = plan.Steps.ElementAtOrDefault(gate.BeforeStep - 1);
        return !gate.Automatic && !(first is { Destructive: true } && TerraformSteps.AppliesPlan(first));
    }

    private static Refusal CreateUnmetQuorumRefusal(
        PlannedGate gate, QuorumExpression quorum, string requester, IReadOnlyCollection<Subject> directory, List<ValueSupplier> suppliers)
    {
        var eligible = QuorumEvaluator.GetEligibleApprovers(quorum, directory, requester);
        var explanation = eligible.IsEmpty ? "no one else is eligible" : $"besides you, only {string.Join(", ", eligible)} can approve";
        var others = suppliers.Where(s => s.Person != requester).DistinctBy(s => s.Person, StringComparer.Ordinal).ToList();
        if (others.Count > 0)
            explanation += $". Whoever chose a value cannot approve its use: {string.Join(", ", others.Select(s => $"{s.Person} chose {s.Name}"))}. "
                + "Enter another value, or reset the shell state and set the variables yourself";
        return Refusal
            .Create(ApiError.QuorumUnsatisfiable,
                $"Approval of step {string.Join(", ", gate.StepNumbers)} requires {quorum.Text}, which cannot be met: {explanation}.")
            .WithExtra("quorum", quorum.Text);
    }
}
