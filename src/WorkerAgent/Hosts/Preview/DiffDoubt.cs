using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.WorkerAgent.Execution.Commands;

namespace Cavra.Actors.WorkerAgent.Hosts.Preview;

/// <summary>Tells approvers that a diff describes files which may be rewritten before the command uses them.</summary>
internal static class DiffDoubt
{
    /// <summary>Returns the warning, or null if the diff is exact.</summary>
    internal static string? Find(CommandInvocation preview, bool isBinding)
    {
        var pending = new PendingChanges(preview.Step, preview.Host!.Name);
        if (!isBinding && DiffOperations.HasUnknownPart(pending.Change))
            return "Warning: other parts of the command are not previewed, so its result is not known yet. This preview is an estimate.\n";
        if (!isBinding || !preview.Step.Planned!.Outputs[0].Ignore.IsDefaultOrEmpty)
            return Format(EstimateCause.ForDiff(pending.Change, preview.Step.LaterSteps));
        return pending.MayServiceWrite ? Format("a service may write these files as it stops") : null;
    }

    private static string Format(string cause) => $"Warning: the result is not known yet, because {cause}. This preview is an estimate.\n";
}
