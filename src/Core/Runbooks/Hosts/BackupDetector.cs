using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Tells the changes on hosts that copy data from those that only edit files, links and services.</summary>
internal static class BackupDetector
{
    private static readonly string[] BackupMarks = ["bak", "old", "orig", "save", "backup", "~"];

    public static bool MayWriteCopy(PlannedStep step)
    {
        // The requester has the original of an upload, and the run has the text of an edit.
        if (step.Action is StepAction.Edit or StepAction.Copy)
            return false;
        return step.HostChange is not { IsPartial: false } || HostCommandAnalyzer.AnalyzeSaved(step, step.Command).Operations.Any(WritesCopy);
    }

    public static bool HaveCommonPath(PlannedStep step, PlannedStep other)
    {
        var paths = ListPaths(other).ToList();
        return ListPaths(step).Any(path => paths.Exists(each => IsWithin(path, each) || IsWithin(each, path)));
    }

    private static bool WritesCopy(HostOperation operation) => operation.Kind switch
    {
        HostOperationKind.Copy or HostOperationKind.Install or HostOperationKind.HardLink => !InstallsSettings(operation),
        HostOperationKind.Write => operation is { Edit: null, Content: not { Files: [] } } && !InstallsSettings(operation),
        HostOperationKind.Extract => true,
        _ => false,
    };

    private static bool InstallsSettings(HostOperation operation)
    {
        var target = HostPaths.RemoveParents(operation.Target);
        if (!HostPaths.IsBelow(target, "/etc") && !HostPaths.IsBelow(target, "/usr"))
            return false;
        var extendsSource = operation.Source.Length > 0 && target.StartsWith(operation.Source, StringComparison.Ordinal);
        return !extendsSource && !BackupMarks.Any(mark => target.Contains(mark, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>A file that is placed in a directory has that directory as its target, and may have any name in it.</summary>
    private static IEnumerable<string> ListPaths(PlannedStep step) =>
        HostUndoRules.ListRestoredPaths(step).Select(path => HostPaths.RemoveParents(path).Split('*', '?', '[')[0].TrimEnd('/'));

    private static bool IsWithin(string path, string directory) => (path + "/").StartsWith(directory + "/", StringComparison.Ordinal);
}
