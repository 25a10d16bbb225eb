using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Compares what the server decided, in a preview or a stored run, with a plan of this release.</summary>
internal static class PlanComparer
{
    internal const string Advice = "If that is not what you want, change the step or the policy.";

    private const string NoApproval = "no approval";

    /// <summary>The refusals that the planner decides by itself. Others depend on the server's workers, credentials or users.</summary>
    private static readonly ApiError[] PlannerErrors =
    [
        ApiError.HostsInvalid, ApiError.KubeClusterInvalid, ApiError.PolicyDenied, ApiError.RollbackRequired, ApiError.ConditionInvalid,
        ApiError.ConditionTooCostly, ApiError.ValidationModeNotAllowed, ApiError.InputsInvalid,
    ];

    /// <summary>Returns whether the environment has none of the runbook's hosts or clusters, so that it cannot run there in any release.</summary>
    internal static bool LacksTargets(JsonElement preview) =>
        preview.GetItems("problems").Any(p => p.GetText("code") == ApiError.HostsInvalid || p.GetText("code") == ApiError.KubeClusterInvalid);

    /// <param name="isOnlyStricter">Whether a more lenient result can only come from something that the server alone evaluates.</param>
    internal static IEnumerable<UpgradeFinding> CompareWithPreview(JsonElement preview, CompiledPlan compiled, bool isOnlyStricter)
    {
        var wasRefused = preview.GetItems("problems").Any(problem => IsPlannerError(problem.GetText("code")));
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

        foreach (var (old, step) in PairSteps(preview, plan))
        {
            var before = old.GetText("gate.quorum") is { Length: > 0 } quorum && !old.IsTrue("gate.automatic") ? quorum : NoApproval;
            var after = GetApproval(plan, step);
            if (before != after && (!isOnlyStricter || IsStricter(before, plan, step)))
                yield return new("approval_changed", $"{FormatStep(step)} will need {after} instead of {before}. {step.Decision.Reason} {Advice}");

            if (step.Connector == "ansible" && old.GetItems("command").Count() < step.GetDisplayCommand().Argv.Length)
            {
                yield return new("typed_variables", $"{FormatStep(step)} will pass Boolean and numeric inputs to its playbook with their types. "
                    + "Check that the playbook does not treat them as strings.");
            }
        }
    }

    /// <summary>Describes the first step that this release treats more strictly than the run's plan. A run never gets more lenient.</summary>
    internal static UpgradeFinding? FindStricterStep(JsonElement run, IEnumerable<(JsonElement Old, PlannedStep Step)> steps, SessionPlan plan)
    {
        foreach (var (old, step) in steps)
        {
            if (step.Decision.Verdict == Verdict.Deny) return new("newly_denied", $"{FormatStep(step)} is denied. {step.Decision.Reason}");
            if (step.RollbackDecision is { Verdict: Verdict.Deny } rollback)
                return new("newly_denied", $"{FormatStep(step)} has a rollback that is denied. {rollback.Reason}");
            var before = old.GetText("approval_policy") is not ("none" or "automatic") and var quorum ? quorum : NoApproval;
            // An emergency change has no approvals to compare.
            if (run.GetText("break_glass").Length == 0 && IsStricter(before, plan, step))
                return new("approval_changed", $"{FormatStep(step)} needs {GetApproval(plan, step)} instead of {before}. {step.Decision.Reason}");
        }

        return null;
    }

    /// <summary>Pairs the steps of a preview or run with those of the plan. Skipped steps are left out.</summary>
    internal static IEnumerable<(JsonElement Old, PlannedStep Step)> PairSteps(JsonElement source, SessionPlan plan)
    {
        // Numbers differ if a rolling update has other hosts by now. A preview lists a repeated step once, without its hosts in the name.
        var byName = plan.Steps.ToLookup(step => step.Name, StringComparer.Ordinal);
        foreach (var old in source.GetItems("steps").Where(step => step.GetText("state") != "skipped"))
        {
            var (name, number) = (old.GetText("name"), (int)(old.GetInt64OrNull("step_number") ?? 0));
            var step = plan.Steps.ElementAtOrDefault(number - 1) is { } same && same.Name.StartsWith(name, StringComparison.Ordinal)
                ? same : byName[name].FirstOrDefault();
            if (step is { Omitted: null, Ask: null }) yield return (old, step);
        }
    }

    internal static string FormatStep(PlannedStep step) => $"Step '{step.Name}'";

    private static bool IsPlannerError(string code) => PlannerErrors.Any(error => code == error);

    private static string GetApproval(SessionPlan plan, PlannedStep step) =>
        plan.Gates.FirstOrDefault(gate => gate.StepNumbers.Contains(step.Number)) is { Automatic: false } found ? found.Quorum : NoApproval;

    private static bool IsStricter(string before, SessionPlan plan, PlannedStep step) => before == NoApproval
        ? GetApproval(plan, step) != NoApproval
        : step.Decision.TwoKey && before.Split(' ') is ["1", "of", _];
}
