using Cavra.Actors.Hosts.Guards;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Failures;

/// <summary>Leaves the failure of a wrapped command to its caller, to whom an exit code can be an answer. A lockout is still reverted.</summary>
internal static class WrappedCommandRule
{
    public static void Apply(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        if (!request.IsWrapped)
            return;
        var plan = steps.ConvertAll(entry => entry.Planned);
        foreach (var step in plan.Where(step => !GuardUnits.Contain(plan, step.Number)))
        {
            var changed = step.Guard is { } guard
                ? step with { Guard = guard with { IgnoresExitCode = true } }
                : step with { OnFailure = OnFailure.Fail, RequiresRollback = false };
            changed = TargetKinds.Find<IWrappedCommandRules>(step)?.MarkWrapped(changed) ?? changed;
            steps[step.Number - 1] = (changed, steps[step.Number - 1].Step);
        }
    }
}
