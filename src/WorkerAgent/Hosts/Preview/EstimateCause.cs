using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Hosts.Preview;

/// <summary>Tells approvers why the plan does not hold a step to its preview. Each result is a clause.</summary>
internal static class EstimateCause
{
    internal static string ForList(ProbeCall call, PendingChanges pending)
    {
        var step = pending.Change;
        if (call.IsDisturbed)
            return "an earlier part of the command may change the list";
        var earlier = pending.Earlier.Find(other => call.IsAlsoCompared ? call.DependsOnStep(other) : call.IsChangedByStep(other, step));
        if (earlier is not null)
            return $"`{earlier.Name}` runs first, and may change the list";
        return step switch
        {
            { Loop: not null } => "a loop is not held to its lists",
            { IsCleanup: true } => "a cleanup runs whatever has happened before it",
            _ when call.Enforcement == MatchEnforcement.Estimate => "Cavra cannot limit the command in this form to a list",
            { Guard: not null } => "the lockout guard must run the command as typed",
            { Files.IsDefaultOrEmpty: false } when call.IsDeletion => "a step with input files or a folder deletes as typed",
            _ when step.Credentials.Any(use => use.SealedValue is not null) => "a step with a secret input is not held to its lists",
            { Inspection.IsEstimate: true } => "the run has more previews than Cavra can enforce, or this step is a check",
            _ => "an earlier step may change the list",
        };
    }

    internal static string ForDiff(PlannedStep step, IEnumerable<PlannedStep> remainingSteps)
    {
        if (step.MaxRetries > 0)
            return "a retry finds the files as the failed attempt has left them";
        if (remainingSteps.Any(other => other.Number < step.Number && other.Ask is not null))
            return "a person may change the same files in an earlier step";
        return "an earlier command or another program may change the same files";
    }
}
