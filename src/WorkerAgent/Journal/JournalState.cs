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
internal sealed record JournaledStepExecution(StepKey Key, SessionId Session, string Digest, StepProgress Progress, StepResultFrame? Result)
{
    /// <summary>The target hosts in order. Empty if there are none or if an earlier version did not record them.</summary>
    internal ImmutableArray<string> Hosts { get; init; } = [];

    /// <summary>The latest progress of each host that has started.</summary>
    internal ImmutableDictionary<string, HostProgress> StartedHosts { get; init; } = ImmutableDictionary<string, HostProgress>.Empty;
}

/// <summary>The in-memory state built from the journal's records. Deterministic: the same records always produce the same state.</summary>
internal sealed class JournalState
{
    /// <summary>The number of released assignments to remember, so that a late duplicate is not mistaken for a new assignment.</summary>
    internal const int MaxReleasedAssignments = 8192;

    /// <summary>The number of unused plans to cache, so that the next session of the same runbook does not need another copy.</summary>
    internal const int MaxIdlePlans = 32;

    private readonly Dictionary<StepKey, JournaledStepExecution> _steps = [];
    private readonly Dictionary<AssignmentId, AssignFrame> _assignments = [];
    private readonly Dictionary<string, ImmutableArray<PlannedStep>> _plans = new(StringComparer.Ordinal);
    private readonly Queue<string> _planOrder = new();
    private readonly HashSet<AssignmentId> _released = [];
    private readonly Queue<AssignmentId> _releasedOrder = new();

    internal IReadOnlyDictionary<StepKey, JournaledStepExecution> Steps => _steps;

    /// <summary>The active assignments, without their steps.</summary>
    internal IReadOnlyDictionary<AssignmentId, AssignFrame> Assignments => _assignments;

    internal bool IsReleased(AssignmentId assignment) => _released.Contains(assignment);

    internal ImmutableArray<PlannedStep>? FindPlanSteps(string digest) => _plans.TryGetValue(digest, out var steps) ? steps : null;

    internal void ApplyRecord(JournalRecord record)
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
                ReleaseAssignment(released.Assignment);
                break;
            case IntentRecord intent when !IsReleased(intent.Key.Assignment):
                _steps[intent.Key] = new JournaledStepExecution(intent.Key, intent.Session, intent.Digest, StepProgress.Intended, null)
                {
                    Hosts = intent.Hosts ?? [],
                };
                break;
            case AssignedRecord or IntentRecord:
                // The record was written before the assignment's release but applied after it. Ignore it so that it does not undo the
                // release.
                break;
            case StartedRecord started:
                AdvanceStep(started.Key, StepProgress.Started, null);
                break;
            case HostsRecord hostsRecord when _steps.TryGetValue(hostsRecord.Key, out var step):
                _steps[hostsRecord.Key] =
                    step with { StartedHosts = step.StartedHosts.SetItems(hostsRecord.Hosts.Select(host => KeyValuePair.Create(host.Host, host))) };
                break;
            case HostsRecord:
                // The step execution is no longer tracked, so ignore its host progress.
                break;
            case EndedRecord ended:
                AdvanceStep(ended.Key, StepProgress.Ended, ended.Result);
                break;
            case ReportedRecord reported:
                AdvanceStep(reported.Key, StepProgress.Reported, null);
                break;
            default:
                throw new InvalidOperationException($"unknown journal record {record.GetType().Name}");
        }
    }

    /// <summary>Returns the minimal set of records that reproduces the current state.</summary>
    internal IEnumerable<JournalRecord> CreateSnapshot()
    {
        foreach (var released in _releasedOrder)
            yield return new ReleasedRecord(released);
        EvictIdlePlans();
        foreach (var digest in _planOrder)
            yield return new PlanRecord(digest, _plans[digest]);
        foreach (var assignment in _assignments.Values)
            yield return new AssignedRecord(assignment);
        foreach (var step in _steps.Values)
            foreach (var record in ToRecords(step))
                yield return record;
    }

    private static IEnumerable<JournalRecord> ToRecords(JournaledStepExecution step)
    {
        yield return new IntentRecord(step.Key, step.Session, step.Digest) { Hosts = step.Hosts.IsEmpty ? null : step.Hosts };
        if (step.Progress >= StepProgress.Started)
            yield return new StartedRecord(step.Key);
        if (!step.StartedHosts.IsEmpty)
            yield return new HostsRecord(step.Key, [.. step.StartedHosts.Values]);
        if (step.Progress >= StepProgress.Ended && step.Result is { } result)
            yield return new EndedRecord(step.Key, result);
        if (step.Progress == StepProgress.Reported)
            yield return new ReportedRecord(step.Key);
    }

    private void AdvanceStep(StepKey key, StepProgress progress, StepResultFrame? result)
    {
        if (!_steps.TryGetValue(key, out var step))
            return;
        // Never move progress backward when an earlier record is applied late.
        if (progress > step.Progress || result is not null)
            _steps[key] = step with { Progress = progress > step.Progress ? progress : step.Progress, Result = result ?? step.Result };
    }

    private void ReleaseAssignment(AssignmentId assignment)
    {
        _assignments.Remove(assignment);
        foreach (var key in _steps.Keys.Where(key => key.Assignment == assignment).ToList())
            _steps.Remove(key);
        if (!_released.Add(assignment))
            return;
        _releasedOrder.Enqueue(assignment);
        if (_releasedOrder.Count > MaxReleasedAssignments)
            _released.Remove(_releasedOrder.Dequeue());
    }

    private void EvictIdlePlans()
    {
        var used = _assignments.Values.Select(frame => frame.PlanDigest).ToHashSet(StringComparer.Ordinal);
        for (var remaining = _planOrder.Count; remaining > 0 && _planOrder.Count > MaxIdlePlans; remaining--)
        {
            var digest = _planOrder.Dequeue();
            if (used.Contains(digest))
                _planOrder.Enqueue(digest);
            else
                _plans.Remove(digest);
        }
    }
}
