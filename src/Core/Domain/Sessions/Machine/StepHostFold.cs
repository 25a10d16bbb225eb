using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Tracks a step's per-host progress from its events and selects the hosts for its next command.</summary>
internal static class StepHostFold
{
    private const string RollbackFailed = "its rollback failed:";

    /// <summary>The progress of a step that has not started on any host.</summary>
    public static ImmutableSortedDictionary<string, HostProgress> None { get; } =
        ImmutableSortedDictionary.Create<string, HostProgress>(StringComparer.Ordinal);

    /// <summary>Applies the host progress that a worker reported.</summary>
    public static Session Told(Session session, StepHosts e) => session.WithStep(e.Step!.Value, s => s with
    {
        Hosts = s.Hosts.SetItems(e.Hosts.Select(told => KeyValuePair.Create(told.Host, e.IsRollback ? Undone(s.Hosts, told) : told))),
    }) with
    { Run = session.Run! with { LastStreamSeq = e.StreamSeq } };

    /// <summary>
    /// Returns the host progress for a retry, which skips the hosts that succeeded. If all hosts succeeded, as for a repeated preview or a
    /// late result, the step runs on all of them again.
    /// </summary>
    public static ImmutableSortedDictionary<string, HostProgress> Again(PlannedStep step, StepProgress progress)
    {
        var done = progress.Hosts.Values.Where(h => h.State == StepState.Succeeded).Select(h => h.Host).ToHashSet(StringComparer.Ordinal);
        var isWhole = !step.Hosts.IsDefault && step.Hosts.All(h => done.Contains(h.Name));
        return isWhole ? None : progress.Hosts.RemoveRange(progress.Hosts.Keys.Where(name => !done.Contains(name)));
    }

    /// <summary>Marks hosts that were still running when the step ended as failed with an unknown outcome.</summary>
    public static ImmutableSortedDictionary<string, HostProgress> Over(ImmutableSortedDictionary<string, HostProgress> hosts, StepReason? reason) =>
        hosts.SetItems(hosts.Values.Where(h => h.State == StepState.Running).Select(h =>
            KeyValuePair.Create(h.Host, h with { State = StepState.Failed, Outcome = StepOutcome.Unknown, Reason = reason })));

    /// <summary>
    /// Marks unfinished hosts as unknown after a worker loss. Hosts that were running or next in line also become failed. The rest stay
    /// pending but are included in a rollback, because a disconnected worker may have reached them.
    /// </summary>
    public static ImmutableSortedDictionary<string, HostProgress> Lost(
        ImmutableSortedDictionary<string, HostProgress> hosts, PlannedStep step, StepReason? reason)
    {
        if (step.Hosts.IsDefaultOrEmpty) return hosts;
        var room = Room(hosts, step.Rollout ?? new(1, 1, 0));
        return hosts.SetItems(step.Hosts.Select(h => hosts.GetValueOrDefault(h.Name) ?? new HostProgress { Host = h.Name })
            .Where(h => h.State == StepState.Running || h is { State: StepState.Pending, Outcome: null })
            .Select(h => h with { Outcome = StepOutcome.Unknown })
            .Select(h => KeyValuePair.Create(h.Host, h.State == StepState.Running || room-- > 0
                ? h with { State = StepState.Failed, Reason = reason, Detail = LossWords.Host }
                : h)));
    }

    /// <summary>Applies a reconnected worker's results to the hosts whose outcome was unknown.</summary>
    public static ImmutableSortedDictionary<string, HostProgress> Recovered(
        ImmutableSortedDictionary<string, HostProgress> hosts, ImmutableArray<HostProgress> told) => told.IsDefaultOrEmpty
        ? hosts
        : hosts.SetItems(told
            .Where(h => hosts.GetValueOrDefault(h.Host) is { State: StepState.Pending or StepState.Failed, Outcome: StepOutcome.Unknown })
            .Select(h => KeyValuePair.Create(h.Host, h)));

    /// <summary>
    /// A stopped worker reports unstarted hosts as failed. Converts them to pending, like the hosts that a pause leaves unstarted.
    /// </summary>
    public static HostProgress AsTold(HostProgress told) =>
        told is { State: StepState.Failed, Outcome: StepOutcome.NotRun, Reason: StepReason.WorkerLost }
            ? told with { State = StepState.Pending, Reason = null }
            : told;

    public static List<string> Ahead(PlannedStep step, ImmutableSortedDictionary<string, HostProgress> hosts) => step.Hosts.IsDefaultOrEmpty
        ? []
        : [.. step.Hosts.Select(h => h.Name).Where(name => hosts.GetValueOrDefault(name) is null or { State: StepState.Pending })];

    /// <summary>Lists the hosts on which the step has not started, or returns null if there are none.</summary>
    public static string? NotBegun(PlannedStep step, ImmutableSortedDictionary<string, HostProgress> hosts) =>
        Ahead(step, hosts) is { Count: > 0 } left ? $"not started on {PauseWords.Named(left)}" : null;

    /// <summary>
    /// Returns the hosts for the next command, in order. For a rollback, these are the hosts that the step may have changed, in reverse
    /// order. Returns a default array if the step has no hosts.
    /// </summary>
    public static ImmutableArray<string> Of(Session session, PlannedStep step, bool isRollback)
    {
        if (step.Hosts.IsDefaultOrEmpty) return default;
        var hosts = session.Steps[step.Number - 1].Hosts;
        var lost = Waves.Lost(session, step);
        return isRollback
            ? [.. step.Hosts.Select(h => h.Name).Where(name => hosts.GetValueOrDefault(name) is { MayHaveActed: true }).Reverse()]
            : [.. step.Hosts.Select(h => h.Name)
                .Where(name => hosts.GetValueOrDefault(name) is not { State: StepState.Succeeded } && !lost.Contains(name))];
    }

    /// <summary>Returns the progress of every host of the step, or a default array if it has no hosts.</summary>
    public static ImmutableArray<HostProgress> View(PlannedStep step, ImmutableSortedDictionary<string, HostProgress> hosts) =>
        step.Hosts.IsDefaultOrEmpty ? default : [.. step.Hosts.Select(h => hosts.GetValueOrDefault(h.Name) ?? new HostProgress { Host = h.Name })];

    /// <summary>Returns a host that the worker reported but that does not belong to the step, or null if there is none.</summary>
    public static string? Stranger(PlannedStep step, StepOutputFrame frame)
    {
        var isKnown = frame.Host is null || (!step.Hosts.IsDefaultOrEmpty && step.Hosts.Any(h => h.Name == frame.Host));
        return isKnown ? Stranger(step, frame.Hosts) : frame.Host;
    }

    /// <inheritdoc cref="Stranger(PlannedStep, StepOutputFrame)"/>
    public static string? Stranger(PlannedStep step, ImmutableArray<HostProgress> told)
    {
        if (told.IsDefaultOrEmpty) return null;
        var known = step.Hosts.IsDefaultOrEmpty ? [] : step.Hosts.Select(h => h.Name).ToHashSet(StringComparer.Ordinal);
        return told.FirstOrDefault(h => !known.Contains(h.Host))?.Host;
    }

    /// <summary>Returns how many more hosts the worker may have started without reporting them.</summary>
    private static int Room(ImmutableSortedDictionary<string, HostProgress> hosts, Rollout rollout)
    {
        var room = rollout.AtOnce - hosts.Values.Count(h => h.State == StepState.Running);
        var areCanariesWell = hosts.Values.Count(h => h.State == StepState.Succeeded) >= rollout.Canary;
        return areCanariesWell ? room : Math.Min(room, rollout.Canary - hosts.Count);
    }

    /// <summary>
    /// Merges a host's rollback result. Only a successful rollback changes the state; otherwise the step's original state is preserved.
    /// </summary>
    private static HostProgress Undone(ImmutableSortedDictionary<string, HostProgress> hosts, HostProgress told)
    {
        var before = hosts.GetValueOrDefault(told.Host) ?? told;
        var explainsFailure = before.State == StepState.Failed && before.Detail?.StartsWith(RollbackFailed, StringComparison.Ordinal) == false;
        return told.State switch
        {
            StepState.Succeeded => before with { State = StepState.RolledBack, Detail = explainsFailure ? before.Detail : null },
            StepState.Failed => before with { Detail = $"{RollbackFailed} {told.Detail ?? "see its output"}" },
            _ => before,
        };
    }
}
