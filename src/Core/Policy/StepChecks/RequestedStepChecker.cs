using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.StepChecks;

/// <summary>Checks that the steps of an approval request still have their targets and credentials.</summary>
public static class RequestedStepChecker
{
    /// <summary>Returns the denial of the next step if one of the requested steps can no longer run, or null.</summary>
    public static StepCheckResult.Denied? Check(StepCheckRequest request, IEnumerable<int> requestedSteps, int nextStep)
    {
        foreach (var step in requestedSteps.Where(request.Progress.IsAhead).Select(number => request.Plan.Steps[number - 1]))
        {
            var isOptional = step.Number != nextStep && step.Condition is not null;
            if (isOptional || step.Omitted is not null || FindCause(request, step) is not var (rule, advice))
                continue;
            var prefix = step.Number == nextStep ? "" : $"Its approval also covers step {step.Number}, which can no longer run. ";
            var reason = $"{prefix}{rule.Reason} {advice}";
            return new(new() { Verdict = Verdict.Deny, Reason = reason, Rules = [rule], Revision = request.Policy.DecisionRevision });
        }

        return null;
    }

    private static (RuleHit Rule, string Advice)? FindCause(StepCheckRequest request, PlannedStep step)
    {
        if (InventoryRechecker.FindChange(request, step, isRollback: false) is { } change)
            return (change, "Start a new run to use the current inventory.");
        if (request.HasCredential is not { } hasCredential || step.OnFailure == OnFailure.Continue)
            return null;
        if (step.Credentials.FirstOrDefault(use => use.SealedValue is null && !hasCredential(use.Id)) is not { } removed)
            return null;
        return (new RuleHit("inventory.credential-removed", $"The credential {removed.Id} was removed."), "Set it again, and retry the step.");
    }
}
