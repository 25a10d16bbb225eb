using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Hosts.Preview;

/// <summary>A previewed change, and the changes that have yet to run before it on one host.</summary>
internal sealed class PendingChanges
{
    internal PendingChanges(StepExecution step, string host)
    {
        var scope = step.ChangeScope!;
        var onHost = step.LaterSteps.Where(other => !other.Hosts.IsDefault && other.Hosts.Any(each => each.Name == host)).ToList();
        Change = step.PreviewedStep ?? onHost.Find(later => later.Preview?.PreviewStepId == step.Planned!.StepId) ?? step.Planned!;
        AreApprovedTogether = scope.NextStep > 0;
        Earlier = onHost
            .Where(other => other.Number >= scope.NextStep && other.Number < Change.Number)
            .Where(other => other is { IsProvenReadOnly: false, IsDryRun: false, Omitted: null })
            .Where(other => other.HostChange is null || scope.Steps.Contains(other.Number))
            .ToList();
    }

    internal PlannedStep Change { get; }

    internal List<PlannedStep> Earlier { get; }

    /// <summary>Whether the approval covers the differences that the earlier changes cause.</summary>
    internal bool AreApprovedTogether { get; }

    /// <inheritdoc cref="HostProgress.FollowsStop"/>
    internal bool FollowsStop => AreApprovedTogether && CanBeRechecked && Earlier.Exists(step => ServiceStopAnalyzer.IsStopFor(step, Change));

    /// <summary>Whether a service may write the files of the diff as it stops.</summary>
    internal bool MayServiceWrite => DiffOperations.List(Change) is var operations
        && (ServiceStopAnalyzer.ChangesFilesAfterStop(operations) || (operations.Any(operation => operation.ChangesFiles) && FollowsStop));

    // A runbook's step reads only its own files, so it cannot simulate an earlier step that combines them with others.
    private bool CanBeRechecked => Change.Inspection?.IsBinding
        ?? (Change is { Undo: null, HostChange: { } own } && (own.Probe is not null || Earlier.TrueForAll(step => IsWithinOrApart(step, own))));

    private static bool IsWithinOrApart(PlannedStep step, PlannedHostChange own)
    {
        var items = step.HostChange?.Items ?? [];
        return !items.Except(own.Items).Any() || !items.Any(item => item.IsChangedPath && own.Items.Any(other => Overlap(item.Target, other.Target)));
    }

    private static bool Overlap(string first, string second)
    {
        first = HostPaths.RemoveParents(first);
        second = HostPaths.RemoveParents(second);
        return first.StartsWith(second, StringComparison.Ordinal) || second.StartsWith(first, StringComparison.Ordinal);
    }
}
