using Cavra.Actors.Approvals;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Decides which worker serves a target that the assigned one cannot reach (ADR 50). Reads collect their hosts from several workers. A run
/// with a change moves as a whole, and only before anything has run.
/// </summary>
internal static class WorkerMoveRules
{
    /// <summary>Each try of a dead target can cost a connection timeout.</summary>
    private const int MaxWorkersPerTarget = 3;

    private const int MaxMoves = 64;
    private const int MaxSampledTargets = 64;

    /// <summary>Returns whether an assignment's alternatives are worth recording.</summary>
    public static bool CanMatter(Session session, WorkerChoice? choice) => choice is not null
        && (!choice.Others.IsEmpty || !session.Moves.IsEmpty || Destination.List(session.Plan.Steps).Any(target => target.Segment is not null));

    /// <summary>Returns the targets by which the dispatcher remembers and finds a worker.</summary>
    public static ImmutableArray<string> ListTargets(Session session) => session.Placement.Move switch
    {
        { Candidates.IsEmpty: false } move => move.Expected.IsEmpty ? move.Unreached : move.Expected,
        _ => [.. Destination.List(session.Plan.Steps).Take(MaxSampledTargets).Select(target => target.Name)],
    };

    /// <summary>Returns the hosts of a read that are left for the assigned worker, or null if the step needs no selection.</summary>
    public static IEnumerable<string>? SelectHosts(Session session, PlannedStep step)
    {
        if (session.Placement is not { Choice: { } choice, Worker: { } worker } || SegmentRules.NeedsOneWorker(session.Plan.Steps))
            return null;
        var served = ListRemaining(session, step).FindAll(target => target.IsServedBy(choice.Segment));
        var untried = served.FindAll(target => IsUnstarted(session, step, target) || !HasFailed(session, worker, target.Name));
        var likely = untried.FindAll(target => FindKnownWorker(session, step, target) is null);
        return (Array.Find([likely, untried], targets => targets.Count > 0) ?? served).Select(target => target.Name);
    }

    public static WorkerMove? FindMoveBeforeStep(Session session, PlannedStep step)
    {
        if (session.Placement is not { Ready: true, Choice: { } choice })
            return null;
        var remaining = ListRemaining(session, step);
        return remaining.Count == 0 || remaining.Exists(target => target.IsServedBy(choice.Segment)) ? null : MoveToSegment(session, remaining, []);
    }

    /// <summary>Returns a move, or why no worker can run the gate's change, or neither.</summary>
    public static (WorkerMove? Move, string? Refusal) DecideAfterInspections(Session session, PlannedGate gate)
    {
        if (session.Placement is not { Ready: true, Choice: not null } || !CanLeave(session))
            return default;
        var inspected = gate.StepNumbers.Select(number => session.Steps[number - 1])
            .Where(step => step.Inspection is not null && step.InspectedAttempt == step.Attempt).ToList();
        var unreached = inspected.SelectMany(step => ListUnreached(session.Plan.Steps[step.Number - 1], step.Inspection!, step.Inspection!.Reason))
            .Distinct().ToList();
        if (SegmentRules.NeedsOneWorker(session.Plan.Steps))
            return DecideForChange(session, unreached, isApproved: false);

        // A read that reaches some of its hosts runs there first.
        var reachesAny = inspected.Exists(step => step.Inspection!.Hosts.Values.Any(host => !IsUnreached(host)));
        return (reachesAny ? null : MoveToUntriedWorker(session, unreached, session.Placement.Choice.Others), null);
    }

    /// <inheritdoc cref="DecideAfterInspections"/>
    public static (WorkerMove? Move, string? Refusal) DecideAfterStep(Session session, PlannedStep step, StepExecutionVerdict verdict)
    {
        if (session.Placement.Choice is not { } choice || session.Cleanup is not null)
            return default;
        var progress = session.Steps[step.Number - 1];
        var unreached = ListUnreached(step, progress, verdict.Outcome == StepOutcome.NotRun ? verdict.Reason : null);
        var isApproved = IsApproved(session);
        if (SegmentRules.NeedsOneWorker(session.Plan.Steps))
        {
            var isHarmless = step.IsChange ? verdict.Outcome == StepOutcome.NotRun && !progress.ActedBefore : unreached.Count > 0;
            return isHarmless && CanLeave(session) ? DecideForChange(session, unreached, isApproved) : default;
        }

        var failures = progress.Hosts.Values.Count(host => host.State == StepState.Failed && !IsUnreached(host));
        var isHalted = verdict.Reason is not (null or StepReason.Unreachable or StepReason.HostKeyChanged) && ListRemaining(session, step)
            .Where(target => IsUnstarted(session, step, target) && target.IsServedBy(choice.Segment))
            .Any(target => FindKnownWorker(session, step, target) is null);

        // A worker leaves its own hosts out if it refuses the step, or if a canary fails.
        if (isHalted || failures >= step.Rollout?.StopAfter)
            return default;
        var elsewhere = ListRemaining(session, step).FindAll(target => !target.IsServedBy(choice.Segment) && IsUnstarted(session, step, target));
        if (elsewhere.Exists(target => target.HasOwnResult))
            return (MoveToSegment(session, elsewhere, [.. unreached.Select(target => target.Name)]), null);
        var known = ListRemaining(session, step).GroupBy(target => FindKnownWorker(session, step, target), target => target.Name)
            .FirstOrDefault(group => group.Key is not null);
        if (known?.Key is { } next)
            return (new(session.Placement.Worker!.Value, [.. unreached.Select(target => target.Name)], [next], null) { Expected = [.. known] }, null);
        return (CanLeave(session) ? MoveToUntriedWorker(session, unreached, ListOthers(choice, isApproved)) : null, null);
    }

    /// <summary>Returns a host on which the step has failed with another worker, or null.</summary>
    public static HostProgress? FindEarlierFailure(Session session, PlannedStep step) =>
        session.Placement.Choice is null || session.Steps[step.Number - 1].Attempt == 1 || SegmentRules.NeedsOneWorker(session.Plan.Steps)
            ? null
            : session.Steps[step.Number - 1].Hosts.Values.FirstOrDefault(host => host.State == StepState.Failed);

    public static HostProgress NameWorkers(Session session, HostProgress host) =>
        host is { State: StepState.Failed, Reason: StepReason.Unreachable }
            ? host with { Detail = NameWorkers(session, host.Detail, host.Host) }
            : host;

    /// <summary>Adds the workers that have tried a target to the reason why it is unreachable.</summary>
    public static string NameWorkers(Session session, string? detail, string? target = null)
    {
        var earlier = session.Moves.Where(move => target is null ? !move.Unreached.IsEmpty : move.Unreached.Contains(target));
        var names = earlier.Select(move => move.From.Value).Append(session.Placement.Worker!.Value.Value).Distinct(StringComparer.Ordinal).ToList();
        return $"{detail} (from {(names.Count == 1 ? "worker" : "workers")} {string.Join(", ", names)})".TrimStart();
    }

    private static (WorkerMove? Move, string? Refusal) DecideForChange(Session session, List<Destination> unreached, bool isApproved)
    {
        var (worker, choice) = (session.Placement.Worker!.Value, session.Placement.Choice!);
        if (unreached.Count == 0)
            return default;
        var targets = Destination.List(session.Plan.Steps).ToList();
        var current = new WorkerMove(worker, [.. unreached.Select(target => target.Name)], [], null) { Reached = ListReached(session) };
        var untried = ListOthers(choice, isApproved)
            .Where(other => targets.TrueForAll(target => target.IsServedBy(other.Segment)) && session.Moves.All(move => move.From != other.WorkerId));
        var hasReturned = session.Moves.Any(move => move.From == worker);
        if (!hasReturned && session.Moves.Length + 1 < MaxWorkersPerTarget && MoveToUntriedWorker(session, unreached, untried) is { } next)
            return (next with { Reached = current.Reached }, null);
        if (isApproved || hasReturned)
            return default;

        // A target that no worker reaches is down, which the change reports as usual.
        var alive = session.Moves.Add(current).SelectMany(move => move.Reached).ToHashSet(StringComparer.Ordinal);
        if (!alive.Overlaps(current.Unreached))
            return default;
        return session.Moves.FirstOrDefault(move => !alive.Overlaps(move.Unreached)) is { } best
            ? (current with { Candidates = [best.From], Segment = FindFixedSegment(session) }, null)
            : (null, DescribeSplit(targets, session.Moves.Add(current)));
    }

    private static bool IsApproved(Session session) =>
        session.Approvals.Any(approval => approval is { State: ApprovalState.Approved, Request.Automatic: false });

    /// <summary>Returns the other worker that a read's host has needed before, so that this one need not wait for a timeout.</summary>
    private static WorkerId? FindKnownWorker(Session session, PlannedStep step, Destination target)
    {
        var known = session.Placement.Choice!.Others.FirstOrDefault(other => other.Targets.Contains(target.Name) && target.IsServedBy(other.Segment));
        var canMove = known is not null && target.HasOwnResult && IsUnstarted(session, step, target) && session.Moves.Length < MaxMoves
            && !IsApproved(session) && CanLeave(session) && FindFixedSegment(session) is null && !SegmentRules.IsEndless(step);
        return canMove ? known!.WorkerId : null;
    }

    /// <summary>A move needs a new approval. Within one segment, a dead target is the likelier cause.</summary>
    private static IEnumerable<OtherWorker> ListOthers(WorkerChoice choice, bool isApproved) =>
        choice.Others.Where(other => !isApproved || other.Segment != choice.Segment);

    /// <summary>Lists the targets that have answered in the current attempts of the steps and their inspections.</summary>
    private static ImmutableArray<string> ListReached(Session session) =>
    [
        .. session.Plan.Steps.SelectMany(step =>
        {
            var progress = session.Steps[step.Number - 1];
            var inspection = progress.InspectedAttempt == progress.Attempt ? progress.Inspection : null;
            var latest = progress.Dispatched ? progress : inspection;
            var answered = TargetKinds.DescribeAccess(step).Destinations.Where(target => target.HasOwnResult
                ? latest?.Hosts.GetValueOrDefault(target.Name) is { State: StepState.Succeeded or StepState.Failed }
                : latest is { State: StepState.Succeeded or StepState.Failed });
            return latest is null ? [] : answered.Except(ListUnreached(step, latest, latest.Reason));
        }).Select(target => target.Name).Distinct(StringComparer.Ordinal),
    ];

    private static string DescribeSplit(List<Destination> targets, ImmutableArray<WorkerMove> tries)
    {
        var groups = targets.GroupBy(target => tries.FirstOrDefault(move => move.Reached.Contains(target.Name))?.From, target => target.Name);
        return SegmentRules.FormatSplit(groups.Select(group => (group.Key is { } worker ? $"worker {worker}" : "not reached", group.ToList())));
    }

    private static WorkerMove? MoveToUntriedWorker(Session session, List<Destination> unreached, IEnumerable<OtherWorker> others)
    {
        var worker = session.Placement.Worker!.Value;
        var open = unreached.FindAll(target => CountTries(session, worker, target.Name) < MaxWorkersPerTarget);
        var segment = FindFixedSegment(session);
        if (segment == WorkerRequirements.AnySegment)
            return null;
        var candidates = others.Where(other => (segment is null || other.Segment == segment)
            && open.Exists(target => target.IsServedBy(other.Segment) && !HasFailed(session, other.WorkerId, target.Name))).ToList();

        // Another network is likelier to help than another worker in the same one.
        if (candidates.FindAll(other => other.Segment != session.Placement.Choice!.Segment) is [_, ..] elsewhere)
            candidates = elsewhere;
        return candidates.Count == 0 || session.Moves.Length >= MaxMoves
            ? null
            : new(worker, [.. unreached.Select(target => target.Name)], [.. candidates.Select(other => other.WorkerId)], segment);
    }

    /// <summary>Segments that have a worker now come first, because the run waits for the others.</summary>
    private static WorkerMove MoveToSegment(Session session, List<Destination> targets, ImmutableArray<string> unreached)
    {
        var others = session.Placement.Choice!.Others;
        var next = targets.Find(target => others.Any(other => target.IsServedBy(other.Segment))) ?? targets[0];
        return new(session.Placement.Worker!.Value, unreached, [], next.Segment);
    }

    /// <summary>Private addresses repeat, so a run stays in its segment unless everything that it connects to proves its identity.</summary>
    private static string? FindFixedSegment(Session session)
    {
        var isIdentified = session.Plan.Steps.All(step => step.Network.IsEmpty || step.HasTargets)
            && Destination.List(session.Plan.Steps).All(target => target.IsIdentified || target.Segment is not null);
        return isIdentified ? null : session.Placement.Choice!.Segment;
    }

    /// <summary>Returns whether no step has changed anything, or left files on the worker.</summary>
    private static bool CanLeave(Session session) => session.Plan.Steps.All(step =>
        !session.Steps[step.Number - 1].MayHaveActed || (!step.IsChange && step.HasTargets));

    private static List<Destination> ListRemaining(Session session, PlannedStep step)
    {
        var hosts = session.Steps[step.Number - 1].Hosts;
        var failed = WaveRules.GetFailedHosts(session, step);
        return [.. TargetKinds.DescribeAccess(step).Destinations.Where(target => !failed.Contains(target.Name) || hosts.ContainsKey(target.Name))
            .Where(target => IsUnstarted(session, step, target) || IsUnreached(hosts[target.Name]))];
    }

    /// <param name="reason">Why the step did not run, for a target that is no host.</param>
    private static List<Destination> ListUnreached(PlannedStep step, StepProgress progress, StepReason? reason) =>
    [
        .. TargetKinds.DescribeAccess(step).Destinations.Where(target => target.HasOwnResult
            ? IsUnreached(progress.Hosts.GetValueOrDefault(target.Name))
            : reason == StepReason.Unreachable),
    ];

    /// <summary>Another host key means that another machine has the address in this network.</summary>
    private static bool IsUnreached(HostProgress? host) =>
        host is { Reason: StepReason.Unreachable or StepReason.HostKeyChanged, Outcome: StepOutcome.NotRun or StepOutcome.Succeeded };

    private static bool IsUnstarted(Session session, PlannedStep step, Destination target) =>
        session.Steps[step.Number - 1].Hosts.GetValueOrDefault(target.Name) is null or { State: StepState.Pending or StepState.Running };

    private static bool HasFailed(Session session, WorkerId worker, string target) =>
        session.Moves.Any(move => move.From == worker && move.Unreached.Contains(target));

    private static int CountTries(Session session, WorkerId current, string target) =>
        session.Moves.Where(move => move.Unreached.Contains(target)).Select(move => move.From).Append(current).Distinct().Count();
}
