using System.Collections.Concurrent;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Queues;

/// <summary>
/// Passes the objects of each step's dry run to the estimates of the later steps. They stay in memory, and only until the last of those steps
/// has been inspected. An estimate that misses an effect says that its result is not known yet.
/// </summary>
internal sealed class DryRunEffectCache(TimeProvider time)
{
    private const long MaxBytes = 128 * 1024 * 1024;
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<(string WorkFolder, int Step), Effect> _effects = [];

    internal EarlierChanges FindEarlier(StepExecution inspection)
    {
        var planned = inspection.Planned!;
        var isIndependent = planned.Inspection!.IsBinding;
        // A binding preview is repeated after the earlier steps, and must then give the same text.
        if (planned.Inspection is { IsBinding: true, IsEstimate: false } || inspection.ChangeScope is not { NextStep: > 0 and var first })
            return new([], isIndependent);

        var objects = new List<PretendedObject>();
        var areKnown = true;
        foreach (var step in inspection.LaterSteps.Where(step => step.Number >= first && step.Number < planned.Number && MayAffect(step, planned)))
        {
            // A step with a condition may not run.
            var effect = step.Template is null ? _effects.GetValueOrDefault((inspection.WorkFolder, step.Number)) : null;
            objects.AddRange(effect?.Objects ?? []);
            areKnown &= effect is { IsComplete: true };
        }

        return new([.. objects], areKnown || isIndependent);
    }

    /// <summary>Replaces the effect of the step that a dry run was for.</summary>
    internal void Store(StepExecution dryRun, KubernetesPreviewRecorder preview, StepExecutionResult result)
    {
        var change = dryRun.PreviewedStep ?? dryRun.Planned!.FindPreviewed(dryRun.LaterSteps);
        if (dryRun.IsPreview || change is null)
            return;

        var isNeeded = dryRun.LaterSteps.Any(step => step.Number > change.Number && step.IsChange && step.Cluster?.Name == change.Cluster?.Name);
        Remove((key, effect) => time.GetElapsedTime(effect.StoredAt) > Lifetime
            || (key.WorkFolder == dryRun.WorkFolder && (key.Step == change.Number || (!isNeeded && effect.Cluster == change.Cluster?.Name))));
        if (!isNeeded || _effects.Values.SelectMany(effect => effect.Objects).Sum(item => (long?)item.Response?.Body.Length) > MaxBytes)
            return;

        var isComplete = result is { Outcome: StepOutcome.Succeeded, HasPreviewGap: false } && preview.IsEffectKnown;
        _effects[(dryRun.WorkFolder, change.Number)] = new(change.Cluster?.Name, [.. preview.Changes], isComplete, time.GetTimestamp());
    }

    internal void Forget(string workFolder) => Remove((key, _) => key.WorkFolder == workFolder);

    /// <summary>A step on a host or on the worker can reach the cluster by its own means, or write a file that a later step applies.</summary>
    private static bool MayAffect(PlannedStep earlier, PlannedStep step) =>
        earlier is { IsChange: true, Omitted: null } && (earlier.Cluster is null || earlier.Cluster.Name == step.Cluster?.Name);

    private void Remove(Func<(string WorkFolder, int Step), Effect, bool> isSelected)
    {
        foreach (var (key, _) in _effects.Where(entry => isSelected(entry.Key, entry.Value)))
            _effects.TryRemove(key, out _);
    }

    private sealed record Effect(string? Cluster, ImmutableArray<PretendedObject> Objects, bool IsComplete, long StoredAt);
}
