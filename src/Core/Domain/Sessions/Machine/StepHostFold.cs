using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Tracks a step's per-host progress from its events and selects the hosts for its next command.</summary>
internal static class StepHostFold
{
    /// <summary>The progress of a step that has not started on any host.</summary>
    public static ImmutableSortedDictionary<string, HostProgress> EmptyProgress { get; } =
        ImmutableSortedDictionary.Create<string, HostProgress>(StringComparer.Ordinal);

    /// <summary>Applies the host progress that a worker reported, or the hosts that the step skips.</summary>
    public static Session ApplyHostProgress(Session session, StepHosts e) => session.WithStep(e.Step!.Value, s => s with
    {
        Hosts = s.Hosts.SetItems(
            e.Hosts.Select(reported => KeyValuePair.Create(reported.Host, e.IsRollback ? MergeRollbackProgress(s.Hosts, reported) : reported))),
        KeptFiles = e.IsRollback ? FetchedFileFold.AddRollbackFiles(s, e.Hosts) : s.KeptFiles,
    }) with
    { Run = session.Run is { } run ? run with { LastStreamSeq = e.StreamSeq } : null };

    /// <summary>Returns whether the step has nothing left to do on the host.</summary>
    public static bool IsDone(HostProgress? host) => host is { State: StepState.Succeeded or StepState.Skipped };

    /// <summary>
    /// Returns the host progress for a retry, which skips the hosts that succeeded. If all hosts succeeded, as for a repeated preview or a
    /// late result, the step runs on all of them again.
    /// </summary>
    public static ImmutableSortedDictionary<string, HostProgress> ResetHostsForRetry(PlannedStep step, StepProgress progress)
    {
        var succeeded = progress.Hosts.Values.Where(h => h.State == StepState.Succeeded).Select(h => h.Host).ToHashSet(StringComparer.Ordinal);
        var allSucceeded = step.HostNames.All(name => IsDone(progress.Hosts.GetValueOrDefault(name)));
        return allSucceeded ? EmptyProgress : progress.Hosts.RemoveRange(progress.Hosts.Keys.Where(name => !succeeded.Contains(name)));
    }

    /// <summary>Marks hosts that were still running when the step ended as failed with an unknown outcome.</summary>
    public static ImmutableSortedDictionary<string, HostProgress> FailRunningHosts(
        ImmutableSortedDictionary<string, HostProgress> hosts, StepReason? reason) =>
        hosts.SetItems(hosts.Values.Where(h => h.State == StepState.Running).Select(h =>
            KeyValuePair.Create(h.Host, h with { State = StepState.Failed, Outcome = StepOutcome.Unknown, Reason = reason })));

    /// <summary>
    /// Marks unfinished hosts as unknown after a worker loss. Hosts that were running or next in line also become failed. The rest stay
    /// pending but are included in a rollback, because a disconnected worker may have reached them.
    /// </summary>
    public static ImmutableSortedDictionary<string, HostProgress> MarkHostsUnknown(
        ImmutableSortedDictionary<string, HostProgress> hosts, PlannedStep step, StepReason? reason)
    {
        var mayHaveStarted = GetMaxUnreportedStarts(hosts, step.Rollout ?? new(1, 1, 0));
        return hosts.SetItems(step.AllHosts.Select(h => hosts.GetValueOrDefault(h.Name) ?? new HostProgress { Host = h.Name })
            .Where(h => h.State == StepState.Running || h is { State: StepState.Pending, Outcome: null })
            .Select(h => h with { Outcome = StepOutcome.Unknown })
            .Select(h => KeyValuePair.Create(h.Host, h.State == StepState.Running || mayHaveStarted-- > 0
                ? h with { State = StepState.Failed, Reason = reason, Detail = WorkerLossMessages.HostOutcomeUnknown }
                : h)));
    }

    /// <summary>Applies a reconnected worker's results to the hosts whose outcome was unknown.</summary>
    public static ImmutableSortedDictionary<string, HostProgress> ApplyRecoveredHosts(
        ImmutableSortedDictionary<string, HostProgress> hosts, ImmutableArray<HostProgress> reported) => reported.IsDefaultOrEmpty
        ? hosts
        : hosts.SetItems(reported
            .Where(h => hosts.GetValueOrDefault(h.Host) is { State: StepState.Pending or StepState.Failed, Outcome: StepOutcome.Unknown })
            .Select(h => KeyValuePair.Create(h.Host, h)));

    /// <summary>
    /// A stopped worker reports unstarted hosts as failed. Converts them to pending, like the hosts that a pause leaves unstarted.
    /// </summary>
    public static HostProgress NormalizeReportedProgress(HostProgress reported) =>
        reported is { State: StepState.Failed, Outcome: StepOutcome.NotRun, Reason: StepReason.WorkerLost }
            ? reported with { State = StepState.Pending, Reason = null }
            : reported;

    /// <summary>Returns whether the command ran on at least one host and changed none.</summary>
    public static bool AreAllUnchanged(ImmutableSortedDictionary<string, HostProgress> hosts) =>
        hosts.Values.Any(h => h.IsUnchanged) && hosts.Values.All(h => h.IsUnchanged || h.Outcome == StepOutcome.NotRun);

    /// <summary>Keeps a report that a host is unchanged only if its command has failed.</summary>
    public static ImmutableArray<HostProgress> FilterUnchangedReports(ImmutableArray<HostProgress> hosts)
    {
        if (hosts.IsDefault || !hosts.Any(h => h.IsUnchanged))
            return hosts;
        return [.. hosts.Select(h => h with { IsUnchanged = h is { IsUnchanged: true, State: StepState.Failed, Outcome: StepOutcome.Failed } })];
    }

    public static List<string> GetUnstartedHosts(PlannedStep step, ImmutableSortedDictionary<string, HostProgress> hosts) =>
        [.. step.HostNames.Where(name => hosts.GetValueOrDefault(name) is null or { State: StepState.Pending })];

    /// <summary>Lists the hosts on which the step has not started, or returns null if there are none.</summary>
    public static string? DescribeUnstartedHosts(PlannedStep step, ImmutableSortedDictionary<string, HostProgress> hosts) =>
        GetUnstartedHosts(step, hosts) is { Count: > 0 } unstarted ? $"not started on {PauseMessages.FormatNameList(unstarted)}" : null;

    /// <summary>
    /// Returns the hosts for the next command, in order. For a rollback, these are the hosts that the step may have changed, in reverse
    /// order. Returns a default array if the step has no hosts.
    /// </summary>
    public static ImmutableArray<string> SelectHostsForCommand(Session session, PlannedStep step, bool isRollback)
    {
        if (step.Hosts.IsDefaultOrEmpty) return default;
        if (isRollback)
        {
            var changed = ListChangedHosts(step, session.Steps[step.Number - 1]).Reverse();
            return [.. changed.Where(host => !HealthRules.IsKept(session.Rollback?.Kept ?? [], step.Number, host))];
        }

        var hosts = session.Steps[step.Number - 1].Hosts;
        var failedHosts = WaveRules.GetFailedHosts(session, step);
        var names = WorkerMoveRules.SelectHosts(session, step) ?? step.HostNames.Where(name => !IsDone(hosts.GetValueOrDefault(name)));
        return [.. names.Where(name => !failedHosts.Contains(name))];
    }

    /// <summary>Lists the hosts that any attempt may have changed and that were not rolled back.</summary>
    public static IEnumerable<string> ListChangedHosts(PlannedStep step, StepProgress progress)
    {
        var changedBefore = progress.HostsChangedBefore.ToHashSet(StringComparer.Ordinal);
        return step.HostNames.Where(name => progress.Hosts.GetValueOrDefault(name) switch
        {
            { MayHaveActed: true } => true,
            { State: StepState.RolledBack } => false,
            _ => changedBefore.Contains(name),
        });
    }

    /// <summary>Returns the progress of every host of the step, or a default array if it has no hosts.</summary>
    public static ImmutableArray<HostProgress> GetAllHostProgress(PlannedStep step, ImmutableSortedDictionary<string, HostProgress> hosts) =>
        step.Hosts.IsDefaultOrEmpty ? default : [.. step.Hosts.Select(h => hosts.GetValueOrDefault(h.Name) ?? new HostProgress { Host = h.Name })];

    /// <summary>Returns a host that the worker reported but that does not belong to the step, or null if there is none.</summary>
    public static string? FindUnknownHost(PlannedStep step, StepOutputFrame frame)
    {
        var isKnown = frame.Host is null || step.HostNames.Contains(frame.Host);
        return isKnown ? FindUnknownHost(step, frame.Hosts) : frame.Host;
    }

    /// <inheritdoc cref="FindUnknownHost(PlannedStep, StepOutputFrame)"/>
    public static string? FindUnknownHost(PlannedStep step, ImmutableArray<HostProgress> reported)
    {
        if (reported.IsDefaultOrEmpty) return null;
        var known = step.HostNames.ToHashSet(StringComparer.Ordinal);
        return reported.FirstOrDefault(h => !known.Contains(h.Host))?.Host;
    }

    /// <summary>Returns how many more hosts the worker may have started without reporting them.</summary>
    private static int GetMaxUnreportedStarts(ImmutableSortedDictionary<string, HostProgress> hosts, Rollout rollout)
    {
        var freeSlots = rollout.AtOnce - hosts.Values.Count(h => h.State == StepState.Running);
        var canariesPassed = hosts.Values.Count(h => h.State == StepState.Succeeded) >= rollout.Canary;
        return canariesPassed ? freeSlots : Math.Min(freeSlots, rollout.Canary - hosts.Values.Count(h => h.State != StepState.Skipped));
    }

    /// <summary>
    /// Merges a host's rollback result. Only a successful rollback changes the state; otherwise the step's original state is preserved.
    /// </summary>
    private static HostProgress MergeRollbackProgress(ImmutableSortedDictionary<string, HostProgress> hosts, HostProgress reported)
    {
        var before = hosts.GetValueOrDefault(reported.Host) ?? new HostProgress { Host = reported.Host };
        var explainsFailure = before is { State: StepState.Failed, RollbackFailed: false };
        return reported.State switch
        {
            StepState.Succeeded =>
                before with { State = StepState.RolledBack, RollbackFailed = false, Detail = explainsFailure ? before.Detail : null },
            StepState.Failed => before with { RollbackFailed = true, Detail = $"{PhraseFallback.RollbackFailed} {reported.Detail ?? "see its output"}" },
            _ => before,
        };
    }
}
