using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Hosts.Preview;

namespace Cavra.Actors.WorkerAgent.Hosts.Compose;

/// <summary>The changes that have yet to run on a host before a step's Compose commands.</summary>
internal sealed class ComposeQueue(PendingChanges pending, QueuedEdits? edits)
{
    private readonly PlannedStep _change = pending.Change;
    private readonly List<PlannedStep> _earlier = pending.Earlier;

    internal QueuedEdits? Edits => edits;

    /// <inheritdoc cref="PendingChanges.AreApprovedTogether"/>
    internal bool IsApprovedTogether => pending.AreApprovedTogether;

    internal string TypedText => string.Join('\n', _earlier.Append(_change).SelectMany(step => step.Command.Argv));

    /// <summary>Whether an earlier step may change the project in a way that the list does not include.</summary>
    internal bool HasUnknownSteps => !_earlier.TrueForAll(IsCalculated);

    /// <summary>Whether the step's own command changes files, and <see cref="Edits"/> has all of them.</summary>
    internal bool AreOwnChangesKnown
    {
        get
        {
            var effects = HostCommandAnalyzer.AnalyzeWithTrees(_change);
            var changes = effects.Operations.Count(each => each.ChangesFiles);
            return Edits is not null && effects.Problem is null && changes == DiffOperations.List(_change).Length;
        }
    }

    /// <summary>Lists the calls of earlier steps that use the same project.</summary>
    internal IEnumerable<ComposeCall> ListEarlierCalls(ProbeCall call) =>
        from step in _earlier
        where step.WorkingDirectory == _change.WorkingDirectory && step.HostChange?.Probe is not null
        from other in HostCommandAnalyzer.ReadMatches(step.HostChange!.Probe!).Calls
        where other.Compose?.Project == call.Compose!.Project && other.Directory == call.Directory
        select other.Compose;

    /// <summary>Returns whether known commands change the project's containers in a way that the simulation does not follow.</summary>
    internal bool HasUnsimulatedServices(ProbeCall call)
    {
        var own = HostCommandAnalyzer.ListKnownOperations(_change).ToList();
        var earlier = _earlier.SelectMany(step => HostCommandAnalyzer.ListKnownOperations(step)).ToList();
        var before = earlier.Concat(own.Take(own.FindLastIndex(operation => operation.IsContainer))).ToList();

        // A unit can wrap the project, or be Docker itself.
        if (before.Exists(operation => operation is { Kind: HostOperationKind.Service, IsContainer: false, Name: "start" or "stop" or "restart" }))
            return true;

        // The host renders only the last version of the files.
        if (before.SkipWhile(operation => operation is not { IsContainer: true, Source: "up" or "up orphans" }).Any(each => each.ChangesFiles))
            return true;
        var ownCalls = HostCommandAnalyzer.ReadMatches(_change.Command).Calls.TakeWhile(other => other.Compose?.Project != call.Compose!.Project);
        return ownCalls.Any(other => MayBeAlias(_change, other, call))
            || _earlier.Exists(step => HostCommandAnalyzer.ReadMatches(step.Command).Calls.Any(other => MayBeAlias(step, other, call)));
    }

    /// <summary>Other options or variables can select the same containers, as in <c>--profile tools down</c> before a plain <c>up</c>.</summary>
    private bool MayBeAlias(PlannedStep step, ProbeCall other, ProbeCall call) =>
        other.Compose is { } compose && compose.Project != call.Compose!.Project
        && step.WorkingDirectory == _change.WorkingDirectory && other.Directory == call.Directory;

    private bool IsCalculated(PlannedStep step)
    {
        if (step.HostChange?.Probe is { ListsContainers: true } probe)
            return HostCommandAnalyzer.ReadMatches(probe) is { HasOtherChanges: false } command
                && command.Calls.All(call => call.Compose is not null);
        var effects = HostCommandAnalyzer.Analyze(step, step.Command);
        var hasEdits = Edits is not null && step.HostChange is not null;
        return effects.PreviewProblem is null && (hasEdits || !effects.Operations.Any(operation => operation.ChangesFiles));
    }
}
