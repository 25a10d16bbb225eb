using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Journal;

/// <summary>The last recorded stage of a step execution.</summary>
internal enum StepProgress
{
    /// <summary>The command was accepted but has not run.</summary>
    Intended,

    /// <summary>The command may have run.</summary>
    Started,

    /// <summary>The command has finished and its result is recorded.</summary>
    Ended,

    /// <summary>The orchestrator has acknowledged the result.</summary>
    Reported,
}

/// <summary>The state of one step execution according to the journal.</summary>
internal sealed record JournalStep(StepKey Key, SessionId Session, string Digest, StepProgress Progress, StepResultFrame? Result)
{
    /// <summary>The target hosts in order. Empty if there are none or if an earlier version did not record them.</summary>
    internal ImmutableArray<string> Hosts { get; init; } = [];

    /// <summary>The latest progress of each host that has started.</summary>
    internal ImmutableDictionary<string, HostProgress> Begun { get; init; } = ImmutableDictionary<string, HostProgress>.Empty;
}

/// <summary>The in-memory state built from the journal's records. Deterministic: the same records always produce the same state.</summary>
internal sealed class JournalState
{
    /// <summary>The number of released assignments to remember, so that a late duplicate is not mistaken for a new assignment.</summary>
    internal const int ReleasedRemembered = 8192;

    /// <summary>The number of unused plans to cache, so that the next session of the same runbook does not need another copy.</summary>
    internal const int IdlePlansKept = 32;

    private readonly Dictionary<StepKey, JournalStep> _steps = [];
    private readonly Dictionary<AssignmentId, AssignFrame> _assignments = [];
    private readonly Dictionary<string, ImmutableArray<PlannedStep>> _plans = new(StringComparer.Ordinal);
    private readonly Queue<string> _planOrder = new();
    private readonly HashSet<AssignmentId> _released = [];
    private readonly Queue<AssignmentId> _releasedOrder = new();

    internal IReadOnlyDictionary<StepKey, JournalStep> Steps => _steps;

    /// <summary>The active assignments, without their steps.</summary>
    internal IReadOnlyDictionary<AssignmentId, AssignFrame> Assignments => _assignments;

    internal bool IsReleased(AssignmentId assignment) => _released.Contains(assignment);

    internal ImmutableArray<PlannedStep>? Plan(string digest) => _plans.TryGetValue(digest, out var steps) ? steps : null;

    internal void Apply(JournalRecord record)
    {
        switch (record)
        {
            case PlanRecord plan:
                if (_plans.TryAdd(plan.Digest, plan.Steps))
                    _planOrder.Enqueue(plan.Digest);
                break;
            case AssignedRecord assigned when !IsReleased(assigned.Frame.AssignmentId):
                _assignments[assigned.Frame.AssignmentId] = assigned.Frame;
                break;
            case ReleasedRecord released:
                Release(released.Assignment);
                break;
            case IntentRecord intent when !IsReleased(intent.Key.Assignment):
                _steps[intent.Key] = new JournalStep(intent.Key, intent.Session, intent.Digest, StepProgress.Intended, null)
                {
                    Hosts = intent.Hosts ?? [],
                };
                break;
            case AssignedRecord or IntentRecord:
                // The record was written before the assignment's release but applied after it. Ignore it so that it does not undo the
                // release.
                break;
            case StartedRecord started:
                Move(started.Key, StepProgress.Started, null);
                break;
            case HostsRecord told when _steps.TryGetValue(told.Key, out var step):
                _steps[told.Key] = step with { Begun = step.Begun.SetItems(told.Hosts.Select(host => KeyValuePair.Create(host.Host, host))) };
                break;
            case HostsRecord:
                // The step execution is no longer tracked, so ignore its host progress.
                break;
            case EndedRecord ended:
                Move(ended.Key, StepProgress.Ended, ended.Result);
                break;
            case ReportedRecord reported:
                Move(reported.Key, StepProgress.Reported, null);
                break;
            default:
                throw new InvalidOperationException($"unknown journal record {record.GetType().Name}");
        }
    }

    /// <summary>Returns the minimal set of records that reproduces the current state.</summary>
    internal IEnumerable<JournalRecord> Snapshot()
    {
        foreach (var released in _releasedOrder)
            yield return new ReleasedRecord(released);
        TrimPlans();
        foreach (var digest in _planOrder)
            yield return new PlanRecord(digest, _plans[digest]);
        foreach (var assignment in _assignments.Values)
            yield return new AssignedRecord(assignment);
        foreach (var step in _steps.Values)
            foreach (var record in Records(step))
                yield return record;
    }

    private static IEnumerable<JournalRecord> Records(JournalStep step)
    {
        yield return new IntentRecord(step.Key, step.Session, step.Digest) { Hosts = step.Hosts.IsEmpty ? null : step.Hosts };
        if (step.Progress >= StepProgress.Started)
            yield return new StartedRecord(step.Key);
        if (!step.Begun.IsEmpty)
            yield return new HostsRecord(step.Key, [.. step.Begun.Values]);
        if (step.Progress >= StepProgress.Ended && step.Result is { } result)
            yield return new EndedRecord(step.Key, result);
        if (step.Progress == StepProgress.Reported)
            yield return new ReportedRecord(step.Key);
    }

    private void Move(StepKey key, StepProgress progress, StepResultFrame? result)
    {
        if (!_steps.TryGetValue(key, out var step))
            return;
        // Never move progress backward when an earlier record is applied late.
        if (progress > step.Progress || result is not null)
            _steps[key] = step with { Progress = progress > step.Progress ? progress : step.Progress, Result = result ?? step.Result };
    }

    private void Release(AssignmentId assignment)
    {
        _assignments.Remove(assignment);
        foreach (var key in _steps.Keys.Where(key => key.Assignment == assignment).ToList())
            _steps.Remove(key);
        if (!_released.Add(assignment))
            return;
        _releasedOrder.Enqueue(assignment);
        if (_releasedOrder.Count > ReleasedRemembered)
            _released.Remove(_releasedOrder.Dequeue());
    }

    private void TrimPlans()
    {
        var used = _assignments.Values.Select(frame => frame.PlanDigest).ToHashSet(StringComparer.Ordinal);
        for (var looked = _planOrder.Count; looked > 0 && _planOrder.Count > IdlePlansKept; looked--)
        {
            var digest = _planOrder.Dequeue();
            if (used.Contains(digest))
                _planOrder.Enqueue(digest);
            else
                _plans.Remove(digest);
        }
    }
}
