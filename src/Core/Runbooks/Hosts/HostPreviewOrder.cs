using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Previews;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Decides whether a preview on hosts can run before the changes that precede it.</summary>
internal static class HostPreviewOrder
{
    /// <summary>Returns null unless the preview is a list of matches.</summary>
    public static bool? CanListEarly(RunbookStep preview, PreviewScope scope)
    {
        if (scope.Analyze(preview) is null)
            return null;
        var command = scope.SubstituteInputs(preview);
        var probed = HostCommandAnalyzer.ReadMatches(command);
        if (!probed.NeedsList || !HostProbePlanner.PrefersList(HostCommandAnalyzer.Analyze(command, preview.Cwd, null, []), scope.Runbook))
            return null;
        return scope.Changes.All(LeavesListUnchanged);

        bool LeavesListUnchanged(RunbookStep step)
        {
            if (scope.Analyze(step) is null || !HostKind.IsOnHosts(step))
                return LeavesHostsPredictable(step, scope);
            return !HostCommandAnalyzer.ReadMatches(scope.SubstituteInputs(step)).Impacts
                .Any(impact => probed.Calls.Any(call => call.Compose is not null || call.IsDisturbedBy(impact)));
        }
    }

    /// <summary>Returns whether the step changes no files on hosts, or only in ways that a later preview can calculate.</summary>
    public static bool LeavesHostsPredictable(RunbookStep step, PreviewScope scope)
    {
        if (scope.Analyze(step) is not { } facts)
            return false;
        if (!HostKind.IsOnHosts(step))
            return step.Cluster is not null || facts.Commands.All(PreviewScope.IsRead);
        if (HostCommandAnalyzer.Analyze(scope.SubstituteInputs(step), step.Cwd, step.Become, []) is not { PreviewProblem: null } effects)
            return false;
        return effects.Operations.All(operation => operation.Kind == HostOperationKind.Service)
            || (HostChangeSteps.IsAutomatic(step) && step is { When: null, Terminal: null });
    }
}
