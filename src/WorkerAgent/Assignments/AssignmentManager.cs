using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// Tracks the sessions assigned to this worker and handles the server's frames for them. Frames are handled one at a time. Commands run
/// concurrently, at most one per session.
/// </summary>
internal sealed partial class AssignmentManager(
    StepJournal journal,
    Outbox outbox,
    StepRunner runner,
    Preflight preflight,
    WorkFolders folders,
    int mostHeld,
    TimeProvider time,
    ILogger<AssignmentManager> log
)
{
    private static readonly TimeSpan RewindPause = TimeSpan.FromMilliseconds(250);
    private readonly Lock _lock = new();
    private readonly Dictionary<AssignmentId, Assignment> _held = [];
    private readonly Backoff _rewindPause = new(Random.Shared);
    private TaskCompletionSource _empty = new();
    private int _rewinding;

    /// <summary>Whether new assignments are rejected. Existing assignments run to completion.</summary>
    internal bool IsDraining { get; set; }

    /// <summary>Returns the worker state and held sessions for a heartbeat, and marks waiting commands as reported.</summary>
    internal (WorkerState State, ImmutableArray<HeldSession> Sessions) Load()
    {
        lock (_lock)
        {
            var sessions = _held
                .Values.Select(held => new HeldSession(held.Frame.SessionId, held.Frame.AssignmentId, held.Current is { IsWaiting: true }))
                .ToImmutableArray();
            foreach (var held in _held.Values)
                if (held.Current is { IsWaiting: true } run)
                    run.IsWaitReported = true;
            var state = IsDraining ? WorkerState.Draining
                : sessions.IsEmpty ? WorkerState.Idle
                : _held.Values.Any(held => held.Current is not null) ? WorkerState.Executing
                : WorkerState.Assigned;
            return (state, sessions);
        }
    }

    /// <summary>Returns whether a step is waiting for a concurrency slot and no heartbeat has reported that yet.</summary>
    internal bool HasUnreportedWait()
    {
        lock (_lock)
            return _held.Values.Any(held => held.Current is { IsWaiting: true, IsWaitReported: false });
    }

    /// <summary>Returns whether any command, preflight or release is in progress.</summary>
    internal bool IsBusy()
    {
        lock (_lock)
            return _held.Values.Any(held => held.Current is not null || held.IsClosing || (held.IsChecking && held.Preflight is null));
    }

    /// <summary>Returns a task that completes when the worker holds no assignments.</summary>
    internal Task WhenEmpty()
    {
        lock (_lock)
        {
            if (_held.Count == 0)
                return Task.CompletedTask;
            if (_empty.Task.IsCompleted)
                _empty = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _empty.Task;
        }
    }

    /// <summary>
    /// Restores the assignments and unreported results of the previous worker process from the journal. Call before opening a channel.
    /// </summary>
    /// <param name="processesStopped">Whether all processes started by the previous worker are known to have exited.</param>
    internal void Recover(bool processesStopped)
    {
        foreach (var frame in journal.Assignments())
            if (Steps(frame) is { } steps)
                _held[frame.AssignmentId] = new Assignment(frame, steps) { IsRecovered = true };
        folders.Sweep(_held.Keys.ToHashSet());
        foreach (var step in journal.Steps())
        {
            _held.GetValueOrDefault(step.Key.Assignment)?.Admit(step.Key);
            if (step.Progress is not (StepProgress.Started or StepProgress.Ended))
                continue;
            var result = step.Result is { } known
                ? StepReports.AfterRestart(step, known)
                : StepReports.Unknown(step) with { ProcessesStopped = processesStopped };
            LogRecovered(log, step.Session.Value, step.Key.Step, step.Key.Attempt, result.Status);
            if (step.Result is null)
                Note(new EndedRecord(step.Key, result));
            outbox.Add(result);
        }
    }

    internal void Handle(AgentFrame frame)
    {
        using var fields = frame is SessionFrame about ? Fields(about) : null;
        switch (frame)
        {
            case AssignFrame assign:
                OnAssign(assign);
                break;
            case CommandFrame command:
                OnCommand(command);
                break;
            case CancelFrame cancel:
                OnCancel(cancel);
                break;
            case AckFrame ack:
                OnAck(ack);
                break;
            case OutputAckFrame ack:
                outbox.AcknowledgeOutput(ack);
                break;
            default:
                LogUnexpected(log, frame.GetType().Name);
                break;
        }
    }

    /// <summary>Stops and releases assignments that the server has reassigned or ended.</summary>
    internal void Revoke(IEnumerable<AssignmentId> assignments)
    {
        foreach (var id in assignments)
        {
            lock (_lock)
            {
                if (!_held.TryGetValue(id, out var held) || held.IsClosing)
                    continue;
                using var fields = log.BeginScope(new SessionFields(held.Frame, held.Frame.TenantId));
                LogRevoked(log, held.Frame.SessionId.Value, id.Value);
                if (held.Current is { } run)
                    run.IsRevoked = true;
                Stop(held);
                Close(held);
            }
        }
    }

    /// <summary>Kills all running commands. The next worker process recovers unreported results from the journal.</summary>
    internal Task StopAll()
    {
        lock (_lock)
        {
            foreach (var held in _held.Values)
            {
                if (held.Current is { } run)
                    run.IsAbandoned = true;
                Stop(held);
            }

            return Task.WhenAll(_held.Values.Select(EndWithItsRuns));
        }
    }

    private async Task EndWithItsRuns(Assignment held)
    {
        await held.Tail;
        await runner.End(held.Frame.AssignmentId);
    }

    private IDisposable? Fields(SessionFrame frame)
    {
        lock (_lock)
            return log.BeginScope(new SessionFields(frame, (frame as AssignFrame ?? _held.GetValueOrDefault(frame.AssignmentId)?.Frame)?.TenantId));
    }

    private void OnAssign(AssignFrame frame)
    {
        lock (_lock)
        {
            if (_held.TryGetValue(frame.AssignmentId, out var held))
            {
                Answer(frame, null);
                if (held.Preflight is { } known)
                    outbox.Add(known);
                else if (!held.IsChecking && !held.IsClosing && Steps(frame) is { } steps)
                    Check(held, frame, steps);
                return;
            }

            if (Refusal(frame) is { } refusal)
            {
                LogRefused(log, frame.SessionId.Value, frame.AssignmentId.Value, refusal);
                Answer(frame, refusal);
                return;
            }

            Take(frame);
        }
    }

    private string? Refusal(AssignFrame frame)
    {
        if (
            frame.AssignmentId.Value.Length is 0 or > 128
            || frame.AssignmentId.Value.AsSpan().ContainsAnyExcept(WorkFolders.Safe)
            || frame.AssignmentId.Value[0] == '.'
        )
            return "bad_assignment_id";
        if (journal.IsReleased(frame.AssignmentId))
            return ApiError.StaleAssignment;
        if (IsDraining)
            return "draining";
        // The server enforces the limit. Allow twice as many here, because the server may have freed a slot before this worker learns of
        // it.
        if (_held.Count >= 2 * mostHeld)
            return "full";
        return Steps(frame) is null ? "unknown_plan" : null;
    }

    private void Take(AssignFrame frame)
    {
        var steps = Steps(frame)!.Value;
        var kept = frame;
        if (frame.PlanDigest is { } digest && !frame.RunbookSteps.IsDefaultOrEmpty)
        {
            if (journal.Plan(digest) is null)
                Note(new PlanRecord(digest, steps));
            kept = frame with { RunbookSteps = [] };
        }

        // Journal writes are ordered and a step's start is awaited, which normally makes the assignment durable too. A first step that
        // requires approval may start hours later, so await the assignment write itself: the assignment must survive a worker crash in the
        // meantime.
        var isAsked = steps is [{ Decision.Verdict: Verdict.RequireApproval }, ..];
        var noted = Write(new AssignedRecord(kept), isAsked);
        var held = new Assignment(kept, steps) { Noted = isAsked ? noted : Task.CompletedTask };
        _held[frame.AssignmentId] = held;
        TakeUpFolder(frame);
        // The acknowledgement is sent together with the preflight result below.
        outbox.AddSoon(AckOf(frame, null));
        Check(held, frame, steps);
    }

    private void Check(Assignment held, AssignFrame frame, ImmutableArray<PlannedStep> steps)
    {
        held.IsChecking = true;
        var unproven = preflight.Unproven(frame, steps);
        if (unproven.IsEmpty && held.Noted.IsCompleted)
            Report(held, frame, preflight.Run(frame, steps));
        else
            _ = ProveFirst(held, frame, steps, unproven);
    }

    /// <summary>
    /// Reports the preflight result after the assignment is durable and the sandbox controls are verified. This takes under a second and
    /// does not block other assignments.
    /// </summary>
    private async Task ProveFirst(Assignment held, AssignFrame frame, ImmutableArray<PlannedStep> steps, ImmutableArray<SandboxProfile> unproven)
    {
        ImmutableArray<ControlProof> taken;
        try
        {
            await held.Noted;
            await Task.Yield();
            taken = await preflight.Prove(unproven);
        }
        catch (Exception error)
        {
            LogFault(log, frame.SessionId.Value, 0, error);
            taken = [new ControlProof([new ProbeResult("start", SandboxControls.Namespaces, error.Message)], 0, "")];
        }

        lock (_lock)
        {
            if (!held.IsClosing)
                Report(held, frame, preflight.Run(frame, steps, taken));
        }
    }

    private void Report(Assignment held, AssignFrame frame, ImmutableArray<PreflightCheck> checks)
    {
        var ok = checks.All(check => check.Ok);
        LogAssigned(log, frame.SessionId.Value, frame.AssignmentId.Value, frame.SandboxProfile, ok);
        held.Preflight = new PreflightFrame
        {
            SessionId = frame.SessionId,
            AssignmentId = frame.AssignmentId,
            IdempotencyKey = $"{frame.AssignmentId}/preflight",
            Traceparent = frame.Traceparent,
            Ok = ok,
            Checks = checks,
        };
        outbox.Add(held.Preflight);
        if (!ok)
            Close(held);
    }

    private void Answer(AssignFrame frame, string? refusal) => outbox.Add(AckOf(frame, refusal));

    private static AssignmentAckFrame AckOf(AssignFrame frame, string? refusal) => new()
    {
        SessionId = frame.SessionId,
        AssignmentId = frame.AssignmentId,
        IdempotencyKey = $"{frame.AssignmentId}/ack",
        Traceparent = frame.Traceparent,
        Accepted = refusal is null,
        Reason = refusal,
    };

    private ImmutableArray<PlannedStep>? Steps(AssignFrame frame)
    {
        if (!frame.RunbookSteps.IsDefaultOrEmpty)
            return frame.RunbookSteps;
        return frame.PlanDigest is { } digest ? journal.Plan(digest) : null;
    }

    /// <summary>Appends a journal record without waiting for it to become durable.</summary>
    private void Note(JournalRecord record) => _ = Write(record, isAwaited: false);

    /// <summary>Appends a journal record. A failure is only logged here; it surfaces at the next write that a step start awaits.</summary>
    private Task Write(JournalRecord record, bool isAwaited) =>
        journal.Append(record, isAwaited).ContinueWith(
            written =>
            {
                if (written.Exception is { } failed)
                    LogJournal(log, failed.GetBaseException().Message);
            },
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
}
