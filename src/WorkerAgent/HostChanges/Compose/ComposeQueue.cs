using Cavra.Actors.Runbooks.HostChanges;
using Cavra.Actors.Runbooks.HostChanges.Containers;
using Cavra.Actors.Runbooks.HostChanges.Inspections;
using Cavra.Actors.Runbooks.HostChanges.Probes;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.HostChanges.Compose;

/// <summary>The changes that have yet to run on a host before a step's Compose commands.</summary>
internal sealed class ComposeQueue
{
    private readonly PlannedStep _change;
    private readonly List<PlannedStep> _earlier;

    internal ComposeQueue(StepExecution step, string host, QueuedEdits? edits)
    {
        Edits = edits;
        _change = step.PreviewedStep ?? step.LaterSteps.First(later => later.Preview?.PreviewStepId == step.Planned!.StepId);
        _earlier = step.LaterSteps
            .Where(other => !step.IsPreview && other.Number < _change.Number)
            .Where(other => other is { IsProvenReadOnly: false, IsDryRun: false, Hosts.IsDefault: false })
            .Where(other => other.Hosts.Any(each => each.Name == host))
            .Where(other => other.HostChange is null || step.ChangeScope!.Steps.Contains(other.Number))
            .ToList();
    }

    internal QueuedEdits? Edits { get; }

    internal string TypedText => string.Join('\n', _earlier.Append(_change).SelectMany(step => step.Command.Argv));

    /// <summary>Whether an earlier step may change the project in a way that the list does not include.</summary>
    internal bool HasUnknownSteps => !_earlier.TrueForAll(IsCalculated);

    /// <summary>Whether the step's own command changes files, and <see cref="Edits"/> has all of them.</summary>
    internal bool AreOwnChangesKnown
    {
        get
        {
            var effects = HostCommandAnalyzer.AnalyzeWithTrees(_change);
            var changes = effects.Operations.Count(each => each.Kind is not (HostOperationKind.Service or HostOperationKind.EnterDirectory));
            return Edits is not null && effects.Problem is null && changes == DiffOperations.List(_change).Length;
        }
    }

    /// <summary>Lists the calls of earlier steps that use the same project.</summary>
    internal IEnumerable<ComposeCall> ListEarlierCalls(ProbeCall call) =>
        from step in _earlier
        where step.WorkingDirectory == _change.WorkingDirectory && step.HostChange?.Probe is not null
        from other in ProbeAnalyzer.Analyze(step.HostChange!.Probe!).Calls
        where other.Compose?.Project == call.Compose!.Project && other.Directory == call.Directory
        select other.Compose;

    private bool IsCalculated(PlannedStep step)
    {
        if (step.HostChange?.Probe is { ListsContainers: true } probe)
            return ProbeAnalyzer.Analyze(probe) is { HasOtherChanges: false } command && command.Calls.All(call => call.Compose is not null);
        return Edits is not null && step.HostChange is not null && HostCommandAnalyzer.Analyze(step, step.Command).PreviewProblem is null;
    }
}
