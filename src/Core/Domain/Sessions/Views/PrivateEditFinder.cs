using System.Text.RegularExpressions;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Finds the steps whose command or diff may have lines of a private file. A file is public only if its host says so.</summary>
internal static partial class PrivateEditFinder
{
    /// <summary>Includes the previews of those steps, which a request for another step of their group shows too.</summary>
    public static IEnumerable<int> ListSteps(Session session)
    {
        var edits = session.Plan.Steps.Select(step => InspectionFold.WithEstimate(session, step))
            .Where(step => MayShowContent(step) && !IsReportedPublic(session, step))
            .ToList();
        var previewIds = edits.Select(step => step.Preview?.PreviewStepId).OfType<string>().ToHashSet(StringComparer.Ordinal);
        var previews = session.Plan.Steps.Where(step => step.StepId is { } id && previewIds.Contains(id));
        return previews.Concat(edits).Select(step => step.Number);
    }

    private static bool IsReportedPublic(Session session, PlannedStep step) =>
        InspectionFold.FindProgress(session, step) is { } preview
        && session.Plan.Steps[step.Number - 1].HostNames.All(host => preview.Hosts.GetValueOrDefault(host) is { HasOnlyPublicFiles: true });

    private static bool MayShowContent(PlannedStep step)
    {
        if (step.Hosts.IsDefaultOrEmpty || !step.IsChange) return false;
        if (step.Undo is not null) return true;
        // An editor's patch has no preview. The host reports on the file when it is opened.
        if (FileEditCommand.Parse(step.Command.ToString()) is not null) return false;

        var effects = HostCommandAnalyzer.AnalyzeSaved(step, step.Command);
        if (effects.Operations.Any(operation => operation.Kind is HostOperationKind.Write or HostOperationKind.Edit)) return true;
        if (effects.Problem is not null && WriteRegex().IsMatch(step.Command.ToString())) return true;

        var hasDiff = step is { Preview: not null, HostChange.Probe: null } or { Inspection.Items.IsDefaultOrEmpty: false };
        return hasDiff && effects.Operations.Any(ReplacesContent);
    }

    private static bool ReplacesContent(HostOperation operation) =>
        operation.Kind is HostOperationKind.Copy or HostOperationKind.Install or HostOperationKind.Move or HostOperationKind.HardLink;

    /// <summary>Matches a redirection, tee or an in-place edit in a command whose files are unknown.</summary>
    [GeneratedRegex(
        @">(?![>&]|\s*/dev/null)|\btee\b|\b(sed|perl)\b[^\n|]{0,1000}?\s-(\w{0,8}i|-in-place)", RegexOptions.ExplicitCapture, 5000)]
    private static partial Regex WriteRegex();
}
