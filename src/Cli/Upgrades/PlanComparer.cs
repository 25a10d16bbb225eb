using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;
using PreviewSheet = Cavra.Actors.Client.Models.PreviewSheet;
using SessionView = Cavra.Actors.Client.Models.SessionView;
using StepStateValues = Cavra.Actors.Client.Models.StepStateValues;
using StepView = Cavra.Actors.Client.Models.StepView;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Compares what the server decided, in a preview or a stored run, with a plan of this release.</summary>
internal static class PlanComparer
{
    internal const string Advice = "If that is not what you want, change the step or the policy.";

    private const string NoApproval = "no approval";

    /// <summary>The refusals that the planner decides by itself. Others depend on the server's workers, credentials or users.</summary>
    private static readonly ApiError[] PlannerErrors =
    [
        ApiError.PolicyDenied, ApiError.RollbackRequired, ApiError.ConditionInvalid,
        .. TargetErrorCodes.All,
        ApiError.ConditionTooCostly, ApiError.ValidationModeNotAllowed, ApiError.InputsInvalid,
    ];

    /// <summary>Returns whether the environment has none of the runbook's hosts or clusters, so that it cannot run there in any release.</summary>
    internal static bool LacksTargets(PreviewSheet preview) =>
        preview.Problems.Any(problem => TargetErrorCodes.All.Any(code => problem.Code == code));

    /// <param name="isOnlyStricter">Whether a more lenient result can only come from something that the server alone evaluates.</param>
    internal static IEnumerable<UpgradeFinding> CompareWithPreview(PreviewSheet preview, CompiledPlan compiled, bool isOnlyStricter)
    {
        var wasRefused = preview.Problems.Any(problem => IsPlannerError(problem.Code));
        if (compiled.Problems.FirstOrDefault(problem => IsPlannerError(problem.Code)) is { } refusal)
        {
            if (!wasRefused) yield return new("newly_denied", $"Will be refused. {refusal.Detail} Change the runbook or the policy.");
            yield break;
        }

        if (compiled.Plan is not { } plan) yield break;
        if (wasRefused)
        {
            var approvals = string.Join(" or ", plan.Steps.Select(step => GetApproval(plan, step)).Where(a => a != NoApproval)
                .Distinct(StringComparer.Ordinal));
            if (!isOnlyStricter)
            {
                yield return new("newly_allowed", $"Is refused now, but will run with {(approvals.Length > 0 ? approvals : NoApproval)}. "
                    + "To keep it from running, archive it or add a deny rule to the policy.");
            }

            yield break;
        }

        var byName = plan.Steps.ToLookup(step => step.Name, StringComparer.Ordinal);
        foreach (var old in preview.Steps)
        {
            if (FindStep(plan, byName, old.Name, old.StepNumber) is not { } step) continue;
            var before = old.Gate is { Quorum.Length: > 0, Automatic: false } ? old.Gate.Quorum : NoApproval;
            var after = GetApproval(plan, step);
            if (before != after && (!isOnlyStricter || IsStricter(before, plan, step)))
                yield return new("approval_changed", $"{FormatStep(step)} will need {after} instead of {before}. {GetReason(step)} {Advice}");

            if (FindTypedVariables(old.Command.Items.Count, step) is { } typed) yield return typed;
        }
    }

    /// <summary>Typed inputs are passed in further arguments, which the command of an earlier release lacks.</summary>
    internal static UpgradeFinding? FindTypedVariables(int oldArgumentCount, PlannedStep step)
    {
        if (step.Connector != "ansible" || oldArgumentCount >= step.GetDisplayCommand().Argv.Length) return null;
        return new("typed_variables", $"{FormatStep(step)} will pass Boolean and numeric inputs to its playbook with their types. "
            + "Check that the playbook does not treat them as strings.");
    }

    /// <summary>Describes the first step that this release treats more strictly than the run's plan. A run never gets more lenient.</summary>
    internal static UpgradeFinding? FindStricterStep(SessionView run, IEnumerable<(StepView Old, PlannedStep Step)> steps, SessionPlan plan)
    {
        foreach (var (old, step) in steps)
        {
            if (step.Decision.Verdict == Verdict.Deny) return new("newly_denied", $"{FormatStep(step)} is denied. {step.Decision.Reason}");
            if (step.RollbackDecision is { Verdict: Verdict.Deny } rollback)
                return new("newly_denied", $"{FormatStep(step)} has a rollback that is denied. {rollback.Reason}");
            var before = old.ApprovalPolicy is "none" or "automatic" ? NoApproval : old.ApprovalPolicy;
            // An emergency change has no approvals to compare. An approval lists an allowed read only for information.
            if (run.BreakGlass.Length == 0 && step.Decision.Verdict != Verdict.Allow && IsStricter(before, plan, step))
                return new("approval_changed", $"{FormatStep(step)} needs {GetApproval(plan, step)} instead of {before}. {GetReason(step)}");
        }

        return null;
    }

    /// <summary>Pairs the steps of a run with those of the plan. Skipped steps are left out.</summary>
    internal static IEnumerable<(StepView Old, PlannedStep Step)> PairSteps(SessionView run, SessionPlan plan)
    {
        var byName = plan.Steps.ToLookup(step => step.Name, StringComparer.Ordinal);
        foreach (var old in run.Steps.Where(step => step.State != StepStateValues.Skipped))
            if (FindStep(plan, byName, old.Name, old.StepNumber) is { } step)
                yield return (old, step);
    }

    internal static string FormatStep(PlannedStep step) => $"Step '{step.Name}'";

    // Numbers differ if a rolling update has other hosts by now. A preview lists a repeated step once, without its hosts in the name.
    private static PlannedStep? FindStep(SessionPlan plan, ILookup<string, PlannedStep> byName, string name, long number)
    {
        var step = plan.Steps.ElementAtOrDefault((int)number - 1) is { } same && same.Name.StartsWith(name, StringComparison.Ordinal)
            ? same
            : byName[name].FirstOrDefault();
        return step is { Omitted: null, Ask: null } ? step : null;
    }

    private static bool IsPlannerError(string code) => PlannerErrors.Any(error => code == error);

    private static string GetApproval(SessionPlan plan, PlannedStep step) =>
        plan.Gates.FirstOrDefault(gate => gate.StepNumbers.Contains(step.Number)) is { Automatic: false } found ? found.Quorum : NoApproval;

    /// <summary>The decision's own reason may only say where the run waits.</summary>
    private static string GetReason(PlannedStep step) =>
        step.Decision.Rules.FirstOrDefault(rule => !ApprovalReasonFormatter.IsPlacementRule(rule.Id))?.Reason ?? step.Decision.Reason;

    private static bool IsStricter(string before, SessionPlan plan, PlannedStep step) => before == NoApproval
        ? GetApproval(plan, step) != NoApproval
        : step.Decision.TwoKey && before.Split(' ') is ["1", "of", _];
}
