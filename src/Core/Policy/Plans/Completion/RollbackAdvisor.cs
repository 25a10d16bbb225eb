using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Completion;

/// <summary>Tells authors where <c>rollback: auto</c> would work.</summary>
internal static class RollbackAdvisor
{
    private const int MaxListedSteps = 10;

    /// <summary>Returns a sentence with a leading space for a refusal, or an empty string.</summary>
    public static string AdviseOnMissingRollbacks(List<PlannedStep> steps, CompileRequest request)
    {
        if (TargetKinds.Find<IMissingUndoRules>(steps[0])?.Advise(steps[0], request) is not { } advice)
            return "";
        return steps.Count == 1 ? $" {advice}" : $" Step {steps[0].LineNumber}: {advice}";
    }

    /// <summary>Names the steps that are declared irreversible, or whose rollback does nothing, although Cavra could restore them.</summary>
    public static IEnumerable<string> ListWarnings(SessionPlan plan, CompileRequest request)
    {
        var numbers = plan.Steps
            .Where(step => step is { Irreversible: true, OfferedUndo: null } or { Rollback.Command.Argv: ["true" or "/bin/true" or "echo", ..] })
            .Take(MaxListedSteps)
            .Where(step => CanInferRollback(step with { Irreversible = false, Rollback = null }, request))
            .Select(step => step.Number).ToList();
        return numbers.Count == 0 || plan.Environment != TargetEnvironment.Prod
            ? []
            : [$"rollback: auto would work for step {string.Join(", ", numbers)}."];
    }

    private static bool CanInferRollback(PlannedStep step, CompileRequest request) =>
        TargetKinds.Find<IRollbackInferrer>(step)?.CanInferRollback(step, request) == true;
}
