using System.Text.RegularExpressions;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Recognizes the changes on hosts whose command or diff may have lines of a file.</summary>
internal static class HostContentDetector
{
    public static bool MayShowContent(PlannedStep step)
    {
        if (step.Hosts.IsDefaultOrEmpty || !step.IsChange) return false;
        if (step.Undo is not null) return true;
        // An editor's patch has no preview. The host reports on the file when it is opened.
        if (FileEditCommand.Parse(step.Command.ToString()) is not null) return false;

        var effects = HostCommandAnalyzer.AnalyzeSaved(step, step.Command);
        if (effects.Operations.Any(operation => operation.Kind is HostOperationKind.Write or HostOperationKind.Edit)) return true;
        if (effects.Problem is not null && WriteRegex.IsMatch(step.Command.ToString())) return true;

        var hasDiff = step is { Preview: not null, HostChange.Probe: null } or { Inspection.Items.IsDefaultOrEmpty: false };
        return hasDiff && effects.Operations.Any(ReplacesContent);
    }

    private static bool ReplacesContent(HostOperation operation) =>
        operation.Kind is HostOperationKind.Copy or HostOperationKind.Install or HostOperationKind.Move or HostOperationKind.HardLink;

    /// <summary>Matches a redirection, tee or an in-place edit in a command whose files are unknown.</summary>
    private static BoundedRegex WriteRegex => field ??= new(
        @">(?![>&]|\s*/dev/null)|\btee\b|\b(sed|perl)\b[^\n|]{0,1000}?\s-(\w{0,8}i|-in-place)", RegexOptions.ExplicitCapture, limitMs: 5000);
}
