using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Guards;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Hosts.TrailingReads;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Failures;

/// <summary>Decides what the failure of a queued line does. Guards and failed tests act by themselves, and otherwise a person decides.</summary>
internal static class QueueFailureRule
{
    public static void Apply(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        if (!request.PausesOnFailure && steps.TrueForAll(entry => entry.Step.Prompt is null))
            return;
        var plan = steps.ConvertAll(entry => entry.Planned);
        foreach (var step in plan.Where(step => step is { StepId: null, Guard: null } && !GuardUnits.Contain(plan, step.Number)))
        {
            var source = steps[step.Number - 1].Step;
            var action = SelectAction(request, plan, step, source);
            var changed = step with { OnFailure = action, RequiresRollback = action == OnFailure.Rollback && step.Rollback is not null };
            if (action == OnFailure.Continue && step.Rollout is { } rollout)
                changed = changed with { Rollout = rollout with { StopAfter = step.Hosts.Length } };
            steps[step.Number - 1] = (changed, source);
        }
    }

    private static OnFailure SelectAction(CompileRequest request, List<PlannedStep> plan, PlannedStep step, RunbookStep source)
    {
        var earlier = plan[(step.Number - step.LineNumber)..step.Number];
        var canRollBack = step.Terminal?.Line is not null && earlier.Exists(other => other.Rollback is not null);
        if (canRollBack && ServiceIntent.ListStarted(step.HostChange?.Items ?? []).Count > 0)
            return OnFailure.Rollback;
        if (plan.ElementAtOrDefault(step.Number) is { Terminal.Line: { Status: null, ReadsStatus: true } } next
            && step.Terminal is { Line.Prediction.StopsOnError: false } && PromptScript.TestsStatus(PromptScript.GetTypedText(next.Command)))
            return OnFailure.Continue;
        if (canRollBack && step.Action is StepAction.Run && TestsService(step, earlier))
            return OnFailure.Rollback;
        if (!request.PausesOnFailure || source.Rollback is { IsDefault: false, IsAutomatic: false } || step.Action is StepAction.Edit)
            return step.OnFailure;
        return plan.Skip(step.Number - 1).All(later => later.IsProvenReadOnly) ? OnFailure.Fail : OnFailure.Pause;
    }

    private static bool TestsService(PlannedStep step, List<PlannedStep> earlier)
    {
        var started = ServiceIntent.ListStarted(earlier.SelectMany(other => other.HostChange?.Items ?? []));
        return CommandAnalyzer.Analyze(step.Command, isOnHosts: true).Commands.Any(call => TestCommandCatalog.IsServiceTest(call, started));
    }
}
