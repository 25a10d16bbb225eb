using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>What a step's events say of its hosts, and on which of them it runs next.</summary>
internal static class StepHostFold
{
    private const string RollbackFailed = "its rollback failed:";

    /// <summary>No host has begun.</summary>
    public static ImmutableSortedDictionary<string, HostProgress> None { get; } =
        ImmutableSortedDictionary.Create<string, HostProgress>(StringComparer.Ordinal);

    /// <summary>Takes over what a worker told.</summary>
    public static Session Told(Session session, StepHosts e) => session.WithStep(e.Step!.Value, s => s with
    {
        Hosts = s.Hosts.SetItems(e.Hosts.Select(told => KeyValuePair.Create(told.Host, e.IsRollback ? Undone(s.Hosts, told) : told))),
    }) with
    { Run = session.Run! with { LastStreamSeq = e.StreamSeq } };

    /// <summary>
    /// The step runs again: not where it has succeeded, unless that is everywhere, as of a preview that people see anew, or of a step whose worker
    /// told too late how it went.
    /// </summary>
    public static ImmutableSortedDictionary<string, HostProgress> Again(PlannedStep step, StepProgress progress)
    {
        var done = progress.Hosts.Values.Where(h => h.State == StepState.Succeeded).Select(h => h.Host).ToHashSet(StringComparer.Ordinal);
        var isWhole = !step.Hosts.IsDefault && step.Hosts.All(h => done.Contains(h.Name));
        return isWhole ? None : progress.Hosts.RemoveRange(progress.Hosts.Keys.Where(name => !done.Contains(name)));
    }

    /// <summary>The step is over: a host of which no end was told was stopped on the way.</summary>
    public static ImmutableSortedDictionary<string, HostProgress> Over(ImmutableSortedDictionary<string, HostProgress> hosts, StepReason? reason) =>
        hosts.SetItems(hosts.Values.Where(h => h.State == StepState.Running).Select(h =>
            KeyValuePair.Create(h.Host, h with { State = StepState.Failed, Outcome = StepOutcome.Unknown, Reason = reason })));

    /// <summary>
    /// Nobody told how the run ended: so it is with the hosts where it was under way, or may have been a moment later. The others stay ahead, though
    /// a worker that was cut off may have come that far: a rollback goes there too.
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

    /// <summary>Takes over what a lost worker told when it was back, for the hosts of which nobody knew.</summary>
    public static ImmutableSortedDictionary<string, HostProgress> Recovered(
        ImmutableSortedDictionary<string, HostProgress> hosts, ImmutableArray<HostProgress> told) => told.IsDefaultOrEmpty
        ? hosts
        : hosts.SetItems(told
            .Where(h => hosts.GetValueOrDefault(h.Host) is { State: StepState.Pending or StepState.Failed, Outcome: StepOutcome.Unknown })
            .Select(h => KeyValuePair.Create(h.Host, h)));

    /// <summary>A worker that stopped names hosts that it had not begun as failed; they are as far as those that a pause leaves.</summary>
    public static HostProgress AsTold(HostProgress told) =>
        told is { State: StepState.Failed, Outcome: StepOutcome.NotRun, Reason: StepReason.WorkerLost }
            ? told with { State = StepState.Pending, Reason = null }
            : told;

    /// <summary>Hosts on which the step has not begun.</summary>
    public static List<string> Ahead(PlannedStep step, ImmutableSortedDictionary<string, HostProgress> hosts) => step.Hosts.IsDefaultOrEmpty
        ? []
        : [.. step.Hosts.Select(h => h.Name).Where(name => hosts.GetValueOrDefault(name) is null or { State: StepState.Pending })];

    /// <summary>The same in plain words; null when there are none.</summary>
    public static string? NotBegun(PlannedStep step, ImmutableSortedDictionary<string, HostProgress> hosts) =>
        Ahead(step, hosts) is { Count: > 0 } left ? $"not started on {PauseWords.Named(left)}" : null;

    /// <summary>
    /// The hosts for the next command, in order: for a rollback those where the step may have acted, last first. Default: the step has none.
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

    /// <summary>Every host of a step as it stands; default when it has none.</summary>
    public static ImmutableArray<HostProgress> View(PlannedStep step, ImmutableSortedDictionary<string, HostProgress> hosts) =>
        step.Hosts.IsDefaultOrEmpty ? default : [.. step.Hosts.Select(h => hosts.GetValueOrDefault(h.Name) ?? new HostProgress { Host = h.Name })];

    /// <summary>A host that a worker names and the step does not have; null when there is none.</summary>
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

    /// <summary>How many hosts the worker may have begun next, had it no time to tell.</summary>
    private static int Room(ImmutableSortedDictionary<string, HostProgress> hosts, Rollout rollout)
    {
        var room = rollout.AtOnce - hosts.Values.Count(h => h.State == StepState.Running);
        var areCanariesWell = hosts.Values.Count(h => h.State == StepState.Succeeded) >= rollout.Canary;
        return areCanariesWell ? room : Math.Min(room, rollout.Canary - hosts.Count);
    }

    /// <summary>A rollback changes a host's state only when it went well; what it was before stays known otherwise.</summary>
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
