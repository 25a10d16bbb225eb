using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <param name="Cursor">The step at which the run stopped.</param>
internal sealed record CleanupProgress(CleanupStarted Started, int Cursor);

/// <summary>Rules for steps with <c>always: true</c>: which of them are due, where they run, and what a retry must repeat after them.</summary>
internal static class CleanupRules
{
    /// <summary>Lists the cleanups that are owed, and have not been sent to a worker.</summary>
    public static ImmutableArray<int> ListDue(Session session) =>
        [.. session.Steps.Where(step => step.IsAhead && IsOwed(session, step.Number)).Select(step => step.Number)];

    /// <summary>
    /// Returns whether the step is a cleanup that follows a change that has started. Like a rollback, it was approved with that change, so it
    /// outlives a grant. After a takeover, the hosts are another run's.
    /// </summary>
    public static bool IsOwed(Session session, int number) =>
        session.Plan.Steps[number - 1] is { IsCleanup: true, Omitted: null } cleanup
        && session is { YieldedTargets.IsEmpty: true, Plan.RequestedGrant: null }
        && ListChanges(session, cleanup).Any(change => HasStarted(session, change));

    /// <summary>Returns whether something of the failed step may still be running, which a cleanup could race with.</summary>
    public static bool MustWait(Session session) =>
        !session.Orphans.IsEmpty
        || (session.Steps.ElementAtOrDefault(session.Cursor - 1) is { } step && UnattendedRunRules.HasUnknownOutcome(step));

    /// <summary>Returns whether the earlier changes were meant for the host, but none has reached it.</summary>
    public static Func<string, bool> CreateUnreachedTest(Session session, PlannedStep cleanup)
    {
        if (!cleanup.IsCleanup || (session.Cleanup is null && cleanup.Wave is null))
            return _ => false;

        var changes = ListChanges(session, cleanup).ToList();
        var unreached = changes.SelectMany(change => change.HostNames).ToHashSet(StringComparer.Ordinal);
        foreach (var progress in changes.Select(change => session.Steps[change.Number - 1]))
        {
            unreached.ExceptWith(progress.HostsChangedBefore);
            unreached.ExceptWith(progress.Hosts.Values.Where(host => host.Outcome is not (null or StepOutcome.NotRun)).Select(host => host.Host));
        }

        return unreached.Contains;
    }

    /// <summary>Lists the cleanups that have had their turn early. They run again when the run gets to them.</summary>
    public static IEnumerable<int> ListFinishedEarly(Session session) =>
        session.Steps.Where(step => step is { IsEarlyCleanup: true, IsAhead: false }).Select(step => step.Number);

    /// <summary>Lists the steps that a retry repeats on all hosts. Only the author knows what a cleanup reverses, so that is every change.</summary>
    public static IEnumerable<int> ListReversed(Session session)
    {
        var reversed = new SortedSet<int>();
        foreach (var cleanup in session.Plan.Steps.Where(step => step.IsCleanup))
        {
            var progress = session.Steps[cleanup.Number - 1];
            if (progress is not { Dispatched: true, IsAhead: false } || ListChanges(session, cleanup).FirstOrDefault() is not { } first)
                continue;
            var last = progress.IsEarlyCleanup ? Math.Min(session.Cursor, cleanup.Number - 1) : cleanup.Number;
            var steps = session.Plan.Steps.Take((first.Number - 1)..last).Select(step => (Step: step, session.Steps[step.Number - 1].State)).ToList();
            // A rolling update that continues without a host has run that host's cleanup in its turn.
            var hasLostHost = cleanup.Wave is not null
                && steps.Exists(entry => entry is { State: StepState.Failed, Step: { IsCleanup: false, OnFailure: not OnFailure.Continue } });
            if (progress.IsEarlyCleanup || hasLostHost)
                reversed.UnionWith(steps.Where(entry => entry.State is StepState.Succeeded or StepState.Failed).Select(entry => entry.Step.Number));
        }

        return reversed;
    }

    public static string DescribeResult(Session session, CleanupStarted started)
    {
        var failed = started.StepNumbers.RemoveAll(number => session.Steps[number - 1].State != StepState.Failed);
        if (!failed.IsEmpty)
            return $"{started.CauseDetail}; the cleanup failed at {session.Labels.Mention(failed)}";
        var hasRun = started.StepNumbers.Any(number => session.Steps[number - 1].State == StepState.Succeeded);
        return hasRun ? $"{started.CauseDetail}; the cleanup ran" : started.CauseDetail ?? "";
    }

    public static Session ApplyStarted(Session session, CleanupStarted e) =>
        session.WithSteps(e.StepNumbers.AsSpan(), step => step with { IsEarlyCleanup = true }) with
        {
            Cleanup = new(e, session.Cursor),
            Rollback = null,
            PauseRequested = null,
        };

    /// <summary>Returns to the step at which the run stopped.</summary>
    public static Session End(Session session) =>
        session.Cleanup is { } cleanup ? session with { Cleanup = null, Cursor = cleanup.Cursor } : session;

    /// <summary>Lists the changes before a cleanup. In a rolling update, those are the changes of its own wave.</summary>
    private static IEnumerable<PlannedStep> ListChanges(Session session, PlannedStep cleanup)
    {
        var first = session.Plan.FindRoundForStep(cleanup.Number)?.First ?? 1;
        return session.Plan.Steps.Take((first - 1)..(cleanup.Number - 1))
            .Where(step => step is { IsChange: true, EnforceReadOnly: false, IsCleanup: false, Omitted: null });
    }

    private static bool HasStarted(Session session, PlannedStep change) => session.Steps[change.Number - 1] switch
    {
        { ActedBefore: true } or { State: StepState.Succeeded or StepState.RolledBack } => true,
        var progress => progress is { Dispatched: true, Outcome: not StepOutcome.NotRun },
    };
}
