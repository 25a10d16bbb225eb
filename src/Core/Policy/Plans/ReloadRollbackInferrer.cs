using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.TrailingReads;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Makes a queued reload its own rollback. Otherwise, a rollback would restore the files before it and leave their change live.</summary>
internal static class ReloadRollbackInferrer
{
    /// <summary>Returns the runbook with the inferred rollbacks, or null if there are none.</summary>
    public static Runbook? AddRollbacks(Runbook runbook, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        if (runbook.RunbookId != AdHocCommand.RunbookId || !steps.Exists(entry => AppliesFiles(entry.Planned)))
            return null;
        return runbook with { Steps = [.. steps.Select(entry => AppliesFiles(entry.Planned) ? AddRollback(entry.Step) : entry.Step)] };

        bool AppliesFiles(PlannedStep step) => step is { Rollback: null, Irreversible: false, Hosts.IsDefaultOrEmpty: false }
            && steps.Take(step.Number - 1).Any(earlier => IsRestoredOnSameHost(earlier.Planned, step))
            && ReloadDetector.IsRepeatable(step)
            // A known service has an automatic rollback, unless it is protected.
            && HostCommandAnalyzer.Analyze(step, step.Command).Operations.All(operation => operation.Kind != HostOperationKind.Service)
            // A written rollback would also start if only that read failed.
            && !TrailingReadAnalyzer.HasTrailingRead(step.Command, []);
    }

    private static bool IsRestoredOnSameHost(PlannedStep earlier, PlannedStep step) =>
        earlier is { Rollback: not null, Hosts.IsDefault: false }
        && earlier.Hosts.IntersectBy(step.Hosts.Select(host => host.Name), host => host.Name, StringComparer.Ordinal).Any();

    private static RunbookStep AddRollback(RunbookStep step) =>
        step with { Rollback = new(step.Command, step.Timeout, ["failure"]) { Become = step.Become, IsDefault = true } };
}
