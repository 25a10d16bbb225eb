using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Hosts.Preview;

namespace Cavra.Actors.WorkerAgent.Hosts.Inspections;

/// <summary>Reads from an inspection's report whether a change can run, and whether it can be undone.</summary>
/// <param name="earlier">The run's changes on the same host that have yet to run before this one.</param>
internal sealed class InspectionVerdict(HostReport report, PlannedStep step, PlannedHost host, List<PlannedStep> earlier)
{
    /// <summary>Returns why sudo will refuse the command, or null.</summary>
    internal string? FindSudoDenial()
    {
        if (FindMissingUser() is { } missing)
            return missing;
        if (report.GetLines("denied").FirstOrDefault() is not [var position, var reason, ..])
            return null;
        if (SudoCall.List(step, host).ElementAtOrDefault((int)HostReport.ParseNumber(position)) is not { } call)
            return null;
        var subject = call.IsShell ? "a shell" : $"`{ShellQuoting.FormatCommand(call.Words)}`";
        var denial = $"{host.User} may not run {subject} as {call.Account} ({reason})";
        if (reason.Contains("password", StringComparison.Ordinal))
            return $"{denial}. Store the right password, and set it with `cavra host edit {host.Name} --become-credential ID`";
        return call.IsShell ? $"{denial}. Use the commands that `sudo -l` lists instead, each with its own sudo" : denial;
    }

    /// <summary>Returns why the host cannot save what the command changes, or null.</summary>
    /// <param name="expected">The refusal that the diff predicts, for when the host's own answer is missing or out of date.</param>
    internal string? FindUndoObstacle(PreviewException? expected)
    {
        if (!step.SavesChanges)
            return null;
        if (report.GetValue("unavailable") is { } unavailable)
            return unavailable;
        if (step.Inspection!.ChecksUndo && !earlier.Exists(PreparesPaths))
            return report.GetValue("unsaved");
        return expected is { IsUndoRefusal: true } && !IsOffered(expected) ? expected.Cause ?? expected.Message : null;
    }

    /// <summary>Returns whether a change without an obstacle is saved only for a requested undo.</summary>
    internal bool IsUndoOffered(PreviewException? expected) => report.Has("offered") || (expected is not null && IsOffered(expected));

    /// <summary>Returns why the command would fail on the host, or null. An earlier change may still remove the cause.</summary>
    internal string? FindObjection() => earlier.Count == 0 ? report.GetValue("refuse") : null;

    /// <summary>Returns why nobody should be asked about the command, apart from sudo, or null.</summary>
    internal string? FindRefusal(string? undoObstacle)
    {
        if (FindObjection() is { } objection)
            return objection;
        if (step.Guard is { IsOptional: false } && (report.GetValue("unguarded") ?? undoObstacle) is { } unguarded)
            return $"the change could lock Cavra out, and cannot be guarded: {unguarded}. To run it unguarded, pass --no-rollback REASON";
        if (undoObstacle is null || step.HostChange!.IsUndoOptional)
            return null;
        return $"the command has {UndoChecker.FormatRefusal(undoObstacle)}. Pass --rollback COMMAND or --no-rollback REASON";
    }

    private bool IsOffered(PreviewException expected) => expected.IsInSharedDirectory && HostChangeScript.CanSaveShared(step)
        && HostCommandAnalyzer.AnalyzeSaved(step, step.Command).Operations
            .All(operation => operation.Kind is not (HostOperationKind.ChangeMode or HostOperationKind.ChangeOwner or HostOperationKind.HardLink));

    /// <summary>An earlier command may create the user.</summary>
    private string? FindMissingUser() => earlier.Count == 0 && report.GetValue("nouser") is { } user ? $"the user {user} does not exist" : null;

    /// <summary>Returns whether an earlier command may create, remove or hand over a path of this one, or one of its parents.</summary>
    private bool PreparesPaths(PlannedStep other)
    {
        var effects = HostCommandAnalyzer.AnalyzeSaved(other, other.Command);
        var paths = step.HostChange!.Items.SelectMany(item => new[] { item.Target, item.Source })
            .Select(path => HostPaths.RemoveParents(path) + "/").ToList();
        if (effects.Problem is not null)
            return !step.HostChange.IsUndoOptional;
        return effects.Operations
            .Where(operation => operation.Kind is not (HostOperationKind.Write or HostOperationKind.Edit or HostOperationKind.Service))
            .Where(operation => operation.Kind != HostOperationKind.EnterDirectory)
            .SelectMany(operation => operation.Kind == HostOperationKind.Move ? [operation.Source, operation.Target] : new[] { operation.Target })
            .Any(prepared => paths.Exists(path => path.StartsWith(HostPaths.RemoveParents(prepared) + "/", StringComparison.Ordinal)));
    }
}
