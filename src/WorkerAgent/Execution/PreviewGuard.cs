using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>
/// Reruns a step's preview immediately before the step, to verify that it still matches what was approved. If the result differs, the step
/// does not start, and both results are available in the output.
/// </summary>
internal sealed class PreviewGuard(CommandProcess commands, StepRun step, IStepObserver observer, OutputPump pump, TimeProvider time)
{
    private readonly PlannedPreview? _preview = step.IsRollback ? null : step.Planned?.Preview;

    /// <summary>Reruns the preview of a step that runs on the worker. Returns the failure result, or null if the step may start.</summary>
    internal async Task<StepEnd?> Change(Func<Task> starting, CancellationToken cancellationToken)
    {
        if (_preview is null)
            return null;
        await using var quiet = Quiet(1, cancellationToken);
        return await Compare(null, await commands.Run(Preview(), null, starting, observer.AwaitLease, quiet, cancellationToken));
    }

    /// <summary>Reruns the preview on one host. Returns the failure result, or null if the step may start.</summary>
    internal async Task<StepEnd?> Change(PlannedHost host, Func<Task> starting, CancellationToken cancellationToken)
    {
        if (_preview is null)
            return null;
        await using var quiet = Quiet(1, cancellationToken);
        return await Compare(host.Name, await commands.Run(Preview(), host, starting, observer.AwaitLease, quiet, cancellationToken));
    }

    /// <summary>
    /// Reruns the preview for hosts that share one process. If it changed on any host, returns a failure for every host; otherwise null.
    /// </summary>
    internal async Task<IReadOnlyDictionary<string, StepEnd>?> Change(
        ImmutableArray<PlannedHost> hosts, Func<Task> starting, CancellationToken cancellationToken)
    {
        if (_preview is null)
            return null;
        await using var quiet = Quiet(hosts.Length, cancellationToken);
        var ends = await commands.RunTogether(Preview(), hosts, starting, observer.AwaitLease, quiet, cancellationToken);
        var changed = new Dictionary<string, StepEnd>(StringComparer.Ordinal);
        foreach (var host in hosts)
        {
            if (await Compare(host.Name, ends[host.Name]) is { } change)
                changed.Add(host.Name, change);
        }

        return changed.Count == 0 ? null : hosts.ToDictionary(
            h => h.Name,
            h => changed.GetValueOrDefault(h.Name)
                ?? StepEnd.NotRun(StepReason.DigestMismatch, $"not started because the preview changed on {changed.Keys.First()}"),
            StringComparer.Ordinal);
    }

    private OutputPump Quiet(int hosts, CancellationToken cancellationToken) =>
        new(static (_, _) => ValueTask.CompletedTask, time, OutputPump.DefaultLimitBytes, cancellationToken, hosts);

    private StepRun Preview() => step with
    {
        Command = _preview!.Command,
        IsPreview = true,
        Keeper = null,
        Expect = new StepExpectation(0, null),
        Planned = PreviewCall.Of(step.Planned!),
    };

    private async Task<StepEnd?> Compare(string? host, StepEnd now)
    {
        if (now.Outcome != StepOutcome.Succeeded)
        {
            var end = StepEnd.NotRun(now.Reason ?? StepReason.ExitCode, $"not started because its preview failed: {now.Detail}");
            return end with { TreeGone = now.TreeGone };
        }

        var planned = step.Planned!;
        var seen = host is not null && !planned.HostValues.IsDefault ? planned.HostValues.First(v => v.Host == host).Values : planned.Values;
        if (seen.First(v => v.Name == _preview!.Found).Value == now.Outputs.Single().Value)
            return null;
        await pump.Say($"what would change now{(host is null ? "" : " on " + host)}:\n{now.StdoutTail.TrimEnd('\n')}\n");
        return StepEnd.NotRun(
            StepReason.DigestMismatch,
                "the preview has changed since it was approved; to see the approved version, check the output of the preceding preview step");
    }
}
