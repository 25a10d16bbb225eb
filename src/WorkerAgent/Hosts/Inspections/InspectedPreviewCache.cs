using System.Collections.Concurrent;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Preview;

namespace Cavra.Actors.WorkerAgent.Hosts.Inspections;

/// <summary>
/// Keeps the diffs that await approval, without their content. Saving reports each file's state anyway, so a command whose files are still the
/// inspected ones needs no second inspection.
/// </summary>
internal sealed class InspectedPreviewCache
{
    private const int MaxEntries = 1000;

    private readonly ConcurrentDictionary<(string WorkFolder, int Step, string Host), StepExecutionResult> _results = [];

    /// <summary>Returns whether other hosts make the same change. A queue or rolling update has a separate step for each of them.</summary>
    internal static bool MayShareStorage(PlannedStep change) =>
        change is { Hosts: { IsDefault: false, Length: > 1 } } or { Repeat: not null };

    internal void Replace(CommandInvocation inspection, PlannedStep change, StepExecutionResult result)
    {
        var key = (inspection.Step.WorkFolder, change.Number, inspection.Host!.Name);
        _results.TryRemove(key, out _);
        if (result is not { Preview: HostPreview { Before: { } before, After: { } after } preview, HasPreviewGap: false, IsUndoRefused: false })
            return;
        var isSufficient = CanReplaceInspection(change, before);
        // Hosts that share storage need the approved result in any case.
        if (!isSufficient && !MayShareStorage(change))
            return;
        if (_results.Count >= MaxEntries)
            _results.Clear();
        var states = preview with { Text = "", FormatEstimate = null, Before = RemoveContent(before), After = RemoveContent(after) };
        _results[key] = result with { Preview = states with { IsCached = isSufficient }, StdoutTail = "" };
    }

    /// <summary>Returns the result of the command's inspection once, or null. A command that may run unsaved has nothing to compare.</summary>
    internal StepExecutionResult? Take(CommandInvocation command)
    {
        _results.TryRemove((command.Step.WorkFolder, command.Step.Planned!.Number, command.Host!.Name), out var result);
        return command.Step.ChangeScope is { CanRunUnsaved: true } ? null : result;
    }

    // Saving sees neither what an earlier command will write, nor the target of a link that sed replaces.
    private static bool CanReplaceInspection(PlannedStep change, Dictionary<string, HostFile> before) =>
        change is { SavesChanges: true, Inspection.ChecksUndo: true }
        && DiffOperations.List(change).All(UsesOnlySavedFiles)
        && before.Values.All(file => file.Kind != HostFileKind.Link)
        && !change.Inspection.Items.Except(change.HostChange!.Items).Any();

    private static bool UsesOnlySavedFiles(HostOperation operation) =>
        operation is { Kind: HostOperationKind.Edit } or { Kind: HostOperationKind.Write, Content.Files: [] }
            or { Kind: HostOperationKind.Service, IsLeadingStop: false };

    private static Dictionary<string, HostFile> RemoveContent(Dictionary<string, HostFile> files) =>
        files.ToDictionary(entry => entry.Key, entry => entry.Value with { Content = null }, StringComparer.Ordinal);
}
